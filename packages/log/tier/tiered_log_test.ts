// The local side of a tiered log, on a simulated disk.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { LogConfig, PartitionLog } from "../log.ts";
import { decodeSnapshot } from "../producers/snapshot.ts";
import { segmentFileName } from "../segments/parts.ts";
import type { Segment } from "../segments/segment.ts";
import { batchOfBytes } from "../testing/batches.ts";
import { SimulatedLog, SMALL_LOG } from "../testing/simulated_log.ts";
import { TieredLog } from "./tiered_log.ts";

const test = suite("TieredLog");

const config: LogConfig = {
  ...SMALL_LOG,
  tiering: {
    tieringId: "id",
    retention: undefined,
    localRetentionMs: -1,
    localRetentionBytes: 0,
    copyLagMs: 0,
    copyLagBytes: -1,
    isCopyDisabled: false,
  },
};
const OWNER = { leaderEpoch: 9, highWatermark: 5 };

/** Two batches per segment. Each has its offset as its leader epoch and producer id. */
async function filled(count: number, seed = 1) {
  const world = new SimulatedLog(seed);
  await world.format();
  const log = await world.open({ config });
  for (let i = 0; i < count; i++) {
    const producer = { producerId: i, producerEpoch: 0, baseSequence: 0 };
    await world.append(log, [batchOfBytes(1000, { baseOffset: i, leaderEpoch: i, ...producer })]);
  }
  await world.settle(log.flush());
  return { world, log, tier: log.extend(TieredLog) };
}

function summary({ logStartOffset, localStartOffset, producerCount, epochs }: PartitionLog) {
  return { logStartOffset, localStartOffset, producerCount, epochs: epochs.entries.length };
}

const AT_FOUR = { logStartOffset: 0, localStartOffset: 4, producerCount: 4, epochs: 4 };

test("removeUploaded needs a confirmation in this epoch, even on a full volume", async () => {
  const { world, log, tier } = await filled(5);
  tier.confirm(8, 4);
  assert.not(await world.settle(tier.removeUploaded(OWNER, true)));
  tier.confirm(9, 3);
  await world.settle(tier.removeUploaded(OWNER, true));
  assert.equal([log.logStartOffset, log.localStartOffset], [0, 2]);
});

test("producers and epochs outlast their segments, also if a snapshot was lost", async () => {
  const { world, log, tier } = await filled(5);
  await world.settle(tier.prepareUpload(log.segments[1] as Segment, 2));
  await world.remove(segmentFileName(4, "snapshot"));
  tier.confirm(9, 4);
  await world.settle(tier.removeUploaded(OWNER, false));
  await world.settle(log.truncateTo(4));
  assert.equal(summary(log), AT_FOUR);
  world.crash({ losesPower: true });
  const recovered = await world.open({ config });
  assert.equal(summary(recovered), AT_FOUR);
  await world.settle(recovered.close());
  assert.equal(summary(await world.open({ config, wasClean: true })), AT_FOUR);
});

test("an upload has the producers at its end, and a truncation invalidates it", async () => {
  const { world, log, tier } = await filled(5);
  const source = await world.settle(tier.prepareUpload(log.segments[0] as Segment, 0));
  assert.equal([decodeSnapshot(source.producerSnapshot).length, source.isCurrent()], [2, true]);
  await world.settle(log.truncateTo(1));
  assert.not(source.isCurrent());
});

test("a power loss during a rebuild never leaves the new offset without its state", async () => {
  const leader = await filled(5);
  const preparing = leader.tier.prepareUpload(leader.log.segments[1] as Segment, 2);
  const source = await leader.world.settle(preparing);
  const point = { ...source, logStartOffset: 0, epochs: source.epochs.slice(0, 4) };
  for (let step = 1, isDone = false; !isDone; step++) {
    const { world, tier } = await filled(3, step);
    const crash = new Promise<false>((resolve) => {
      world.clock.schedule(step / 4, () => resolve(false));
    });
    isDone = await world.settle(Promise.race([tier.rebuild(point).then(() => true), crash]));
    world.crash({ losesPower: true });
    const log = await world.open({ config });
    if (isDone || log.endOffset > 3) assert.equal(summary(log), AT_FOUR);
    if (isDone) assert.ok(step > 20, `only ${step} steps`);
  }
});

test.run();
