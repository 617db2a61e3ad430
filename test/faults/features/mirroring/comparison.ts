// Compares a mirror that has caught up with its source, without the code of mirroring. Then
// `odradek mirror verify` must agree, and must find a record that is changed on disk.

import { open } from "node:fs/promises";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import type { Cluster } from "@odradek/client";
import { type Batch, readBatches } from "@odradek/protocol/records/batch";
import * as assert from "uvu/assert";
import type { TestCluster } from "../../../harness/cluster.ts";
import { fetchLog } from "../../../harness/wire/partition_log.ts";
import { endOffsets } from "../../checks/offsets.ts";
import type { Run } from "../../run.ts";
import { connectTo } from "../../site.ts";
import { lastRowsOf, readRows } from "../../workloads/batches/table.ts";
import { ID_END } from "../../workloads/batches/values.ts";
import { outputOf } from "../commands.ts";
import type { MigrationSites } from "./migration_sites.ts";
import { CODECS, EVENTS, TABLE } from "./traffic.ts";

/** `rowsWritten` is the number of committed records of the compacted topic. */
export async function compareSites(run: Run<MigrationSites>, rowsWritten: number): Promise<void> {
  const { deployment, verdicts } = run;
  await using source = connectTo(deployment.operator);
  await using mirror = connectTo(deployment.mirror.operator);
  const [original, copy] = [await batchesOf(source), await batchesOf(mirror)];
  const bytesOf = (batches: Batch[]) => Buffer.concat(batches.map(({ bytes }) => bytes));
  const distinct = (field: "codec" | "leaderEpoch") => new Set(copy.map((one) => one[field])).size;
  const seen = `${copy.length} batches, in ${distinct("leaderEpoch")} leader epochs`;
  verdicts.add("the logs have the same bytes", bytesOf(original).equals(bytesOf(copy)), seen);
  verdicts.add("all codecs occur", distinct("codec") === CODECS.length, `${distinct("codec")}`);
  const tables = [await readRows(source, TABLE.name), await readRows(mirror, TABLE.name)];
  const sizes = tables.map(({ length }) => length);
  const isCompacted = Math.max(...sizes) < rowsWritten;
  verdicts.add("both sides have compacted", isCompacted, `${sizes.join(" and ")} records`);
  const [table, copied] = tables.map(lastRowsOf);
  verdicts.add("the tables are equal", isDeepStrictEqual(table, copied), `${copied?.size} keys`);
  await checkVerify(
    run,
    original.reduce((sum, { recordCount }) => sum + recordCount, 0),
  );
}

/** `total` counts the records and markers of `EVENTS`. */
async function checkVerify({ deployment, verdicts }: Run<MigrationSites>, total: number) {
  const { mirror, link } = deployment;
  const expect = async (what: string, pattern: RegExp, ...flags: string[]): Promise<void> => {
    const output = (await outputOf(mirror, `mirror verify --link ${link}`, ...flags)).trim();
    verdicts.add(what, pattern.test(output), output);
  };
  await expect("verify finds no difference", /^(?!.*exit \d).*Equal records/s);
  const all = RegExp(`offsets: ${total}$`, "m");
  await expect("it compares every record", all, "--topic", EVENTS.name);
  const offset = await flipBit(mirror.nodes);
  await expect(
    "it finds a flipped bit",
    RegExp(`${EVENTS.name}-0, offset ${offset}: .*exit 1`, "s"),
  );
  // The final read compares this value too.
  await flipBit(mirror.nodes);
}

async function batchesOf(cluster: Cluster): Promise<Batch[]> {
  const request = { topic: EVENTS.name, from: 0, isolationLevel: "read_uncommitted" } as const;
  const ends = await endOffsets(cluster, [EVENTS]);
  const logs = ends.map((to, partition) => fetchLog(cluster, { ...request, partition, to }));
  return (await Promise.all(logs)).flatMap(({ batches }) => batches);
}

/** Flips a bit of one value on all replicas, with a valid CRC. Returns the record's offset. */
async function flipBit(nodes: TestCluster): Promise<number> {
  let offset = -1;
  for (const id of nodes.ids) {
    const path = join(nodes.folderOf(id), `${EVENTS.name}-0`, `${"0".repeat(20)}.log`);
    await using file = await open(path, "r+");
    const segment = await file.readFile();
    const batch = [...readBatches(segment)].findLast((one) => one.codec === 0 && !one.isControl);
    assert.ok(batch);
    const { length, byteOffset } = batch.bytes;
    const position = byteOffset - segment.byteOffset;
    // The last value's id ends just before this byte.
    const flipped = segment.lastIndexOf(ID_END, position + length - 1) + 1;
    segment.writeUInt8(segment.readUInt8(flipped) ^ 0x80, flipped);
    batch.updateCrc();
    await file.write(batch.bytes, 0, length, position);
    offset = batch.lastOffset;
  }
  return offset;
}
