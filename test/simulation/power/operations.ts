// The operations on a log that the power interrupts, and the run that tries each point in them.

import type { LogDirectory } from "@odradek/broker/directories/log_directories";
import { clusterImage, type ImageDraft } from "@odradek/broker/testing/images";
import { LAP_MS } from "@odradek/log/journal/journal";
import * as assert from "uvu/assert";
import { Follower, LARGE, SMALL, TOPIC_ID } from "./follower.ts";
import { PowerRig } from "./rig.ts";

interface Operation {
  readonly isCompacted?: true;
  /** Runs on a log with offsets 0 to 11 in three segments, the last of which is not synced. */
  run(follower: Follower, rig: PowerRig): Promise<unknown>;
}

const truncation = (offset: number): Operation => ({
  run: (f) =>
    f.remove(
      (one) => one >= offset,
      () => f.log.truncateTo(offset),
    ),
});

export const OPERATIONS: Readonly<Record<string, Operation>> = {
  "an append": { run: (f) => f.append(SMALL, SMALL) },
  "a large append between small ones": { run: (f) => f.append(SMALL, LARGE, SMALL) },
  "a roll": { run: (f) => f.log.roll() },
  "a roll of a compacted log": { isCompacted: true, run: (f) => f.log.roll() },
  "a truncation in the last segment": truncation(9),
  "a truncation across segments": truncation(2),
  "a truncation of the whole log": {
    run: (f) => f.remove(Number.isFinite, () => f.log.truncateFully(8)),
  },
  "a deletion of records": {
    run: (f) =>
      f.remove(
        (offset) => offset < 10,
        async () => {
          f.log.advanceStart(10);
          await f.log.checkpointStart();
          await f.log.removeExpired(f.log.endOffset);
        },
      ),
  },
  "a deletion of the replica, which then returns": {
    async run(f, { image }) {
      await f.remove(Number.isFinite, () => f.broker.partitions.apply(clusterImage({})));
      await f.broker.partitions.apply(clusterImage(image));
    },
  },
  "a compaction swap": { isCompacted: true, run: (f) => f.compact() },
  "a move to another log directory": {
    async run(f) {
      const replica = f.broker.find(TOPIC_ID);
      const other = f.broker.directories.find((one) => one !== replica.directory) as LogDirectory;
      f.broker.partitions.moves.start(replica, other);
      while (f.broker.partitions.moves.has(replica)) await f.wait(5);
      assert.is(replica.directory, other);
    },
  },
  "the reuse of both journal files, and their removal": {
    async run(f) {
      for (let lap = 0; lap < 5; lap++) {
        await f.wait(LAP_MS / 2 + 1);
        await f.append(SMALL);
      }
      await f.wait(2 * LAP_MS);
    },
  },
};

function imageFor({ isCompacted }: Operation): ImageDraft {
  const configs = isCompacted && { "cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0" };
  const partitions = [{ replicas: [2, 1] }];
  return { topics: [{ name: "t", id: TOPIC_ID, partitions, ...(configs && { configs }) }] };
}

export interface Interruption {
  readonly seed: number;
  /** The file operation at which the power fails first. */
  readonly nth: number;
  /** The file operations at which it fails again, each in one more recovery. */
  readonly recoveries: Iterable<number>;
}

/** Returns false if the operation ended before the power failed. Throws if a record is wrong. */
export async function interrupt(operation: Operation, options: Interruption): Promise<boolean> {
  const { seed, nth, recoveries } = options;
  const rig = new PowerRig(seed * 10_000 + nth);
  const follower = new Follower(rig);
  const start = async (): Promise<void> => void (follower.broker = await rig.start());
  rig.image = imageFor(operation);
  await rig.format();
  await rig.run(async () => {
    await start();
    for (let segment = 0; segment < 3; segment++) {
      await follower.log.roll();
      await follower.append(SMALL);
      await follower.append(SMALL, SMALL, SMALL);
    }
  });
  const outcome = await rig.run(async () => {
    await operation.run(follower, rig);
    // These reuse the positions of removed records, but cover only a part of them.
    await follower.append(SMALL);
    await follower.append(SMALL);
  }, nth);
  if (outcome !== "power loss") rig.losePower();
  for (const again of recoveries) {
    if ((await rig.run(start, again)) !== "power loss") break;
  }
  for (const when of ["after the recovery", "after further appends"]) {
    rig.losePower();
    await rig.run(async () => {
      await start();
      await follower.check(`seed ${seed}, operation ${nth}, ${when}`);
      await follower.append(SMALL);
      await follower.append(SMALL);
    });
  }
  return outcome === "power loss";
}
