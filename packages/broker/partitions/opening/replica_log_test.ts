// A replica's log lowers its checkpoints whenever it becomes shorter.

import { seededRandom } from "@odradek/base";
import { type Checkpoints, type PartitionLog, writeTopicId } from "@odradek/log";
import { SMALL_LOG } from "@odradek/log/testing/simulated_log";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { CheckpointEntry } from "../../directories/checkpoint_files.ts";
import { logDirectory } from "../../testing/directories.ts";
import { clusterImage, testUuid } from "../../testing/images.ts";
import { batchOf, openTestLog, simulatedWorld } from "../../testing/world.ts";
import { openReplicaLog } from "./replica_log.ts";

const test = suite("partitions/opening/replica_log");

function append(log: PartitionLog): void {
  const batch = batchOf(["value"]);
  batch.setBaseOffset(log.endOffset);
  batch.setLeaderEpoch(0);
  log.append([batch]);
}

/** Opens a log that ends at offset 3. */
async function opened(checkpoints: Partial<Checkpoints>, failure?: Error) {
  const world = simulatedWorld();
  const before = await openTestLog(world);
  for (let i = 0; i < 3; i++) append(before);
  await world.settle(writeTopicId(world.context.files, "/data/t-0", testUuid(1)));
  const lowered: (number | undefined)[] = [];
  const forget = async ({ above }: CheckpointEntry): Promise<void> => {
    if (failure !== undefined) throw failure;
    lowered.push(above);
  };
  const replica = {
    topic: { name: "t", id: testUuid(1) },
    partition: 0,
    directory: logDirectory("/data", { replicas: ["t-0"], checkpoints }),
    config: SMALL_LOG,
    isOneOfMany: false,
  };
  const { context, settle } = world;
  const untilDropped = () => Promise.resolve();
  const disk = { context, random: seededRandom(1), forget, untilDropped, image: clusterImage };
  return { log: await settle(openReplicaLog(replica, disk)), lowered, settle };
}

test("openReplicaLog returns a log whose truncations lower the checkpoints", async () => {
  const { log, lowered, settle } = await opened({ recoveryPoints: new Map([["t 0", 3]]) });
  assert.equal(lowered, []);
  await settle(log.truncateTo(2));
  await settle(log.truncateFully(1));
  assert.equal(lowered, [2, 1]);
});

for (const name of ["recoveryPoints", "highWatermarks", "compactedTo"] as const) {
  test(`openReplicaLog lowers ${name} that lie above the recovered end`, async () => {
    const { lowered } = await opened({ [name]: new Map([["t 0", 4]]) });
    assert.equal(lowered, [3]);
  });
}

test("openReplicaLog returns a log that rejects appends if lowering has failed", async () => {
  const { log, settle } = await opened({}, new Error("no space left"));
  await settle(log.truncateTo(2).catch(() => undefined));
  assert.throws(() => append(log), /no space left/);
});

test.run();
