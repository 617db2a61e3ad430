// Kills leaders, and changes a mirrored record on disk.

import { open } from "node:fs/promises";
import { join } from "node:path";
import { unwrap } from "@odradek/client";
import { readBatches } from "@odradek/protocol/records/batch";
import * as assert from "uvu/assert";
import { eventually } from "../../harness/wait.ts";
import type { MigrationSite } from "./sites.ts";
import { EVENTS } from "./traffic.ts";

/** Restarts the leader of a partition after another one has served `meanwhile`. */
export async function killLeader(
  { nodes, cluster }: MigrationSite,
  meanwhile: () => Promise<unknown>,
): Promise<void> {
  const leader = async (): Promise<number> => {
    const { partitions } = unwrap((await cluster.admin.describeTopics([EVENTS])).get(EVENTS));
    const id = partitions.find(({ partition }) => partition === 0)?.leader ?? -1;
    assert.ok(id >= 0, "The partition has no leader");
    return id;
  };
  const victim = await eventually(leader);
  await nodes.kill(victim);
  await eventually(async () => assert.is.not(await leader(), victim));
  await meanwhile();
  await nodes.start(victim);
  await eventually(async () => {
    const partitions = (await cluster.admin.listTopics()).flatMap((one) => one.partitions);
    assert.equal(
      partitions.filter((one) => one.inSyncReplicas.length < one.replicas.length),
      [],
    );
  });
}

/** Flips a bit of one value on all replicas, with a valid CRC. Returns the record's offset. */
export async function flipBit({ nodes }: MigrationSite): Promise<number> {
  let offset = -1;
  for (const id of nodes.ids) {
    await using file = await open(
      join(nodes.folderOf(id), `${EVENTS}-0`, `${"0".repeat(20)}.log`),
      "r+",
    );
    const segment = await file.readFile();
    const batch = [...readBatches(segment)].findLast((one) => one.codec === 0 && !one.isControl);
    assert.ok(batch);
    const { length, byteOffset } = batch.bytes;
    const position = byteOffset - segment.byteOffset;
    // The last byte is the record's header count.
    const last = position + length - 2;
    segment.writeUInt8(segment.readUInt8(last) ^ 1, last);
    batch.updateCrc();
    await file.write(batch.bytes, 0, length, position);
    offset = batch.lastOffset;
  }
  return offset;
}
