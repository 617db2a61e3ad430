// Runs successive leaders of one partition, none of which is told that it was replaced, against a
// faulty bucket. After every change, the newest manifest must reach each offset that a leader may
// have deleted locally, and all its objects must exist.

import { type Random, seededRandom, sleep } from "@odradek/base";
import { hasKind, StorageError } from "../failure.ts";
import { range, type TestStorage, TestStore } from "./test_store.ts";

const LEADERS = 3;
const STEPS = 6;

export interface FencingRun {
  readonly violation: string | undefined;
  /** The highest end offset that was confirmed. */
  readonly releasedOffset: number;
}

export async function simulateFencing(seed: number): Promise<FencingRun> {
  const random = seededRandom(seed);
  const store = new TestStore({ seed, pageKeys: 1 + random.below(4) });
  const { bucket, clock } = store;
  const run = { violation: undefined as string | undefined, releasedOffset: 0 };
  const check = (confirmedOffset = 0): void => {
    const { endOffset, missingKeys } = store.inspect();
    run.releasedOffset = Math.max(run.releasedOffset, confirmedOffset);
    if (endOffset < run.releasedOffset) run.violation ??= `offset ${endOffset} is in neither tier`;
    if (missingKeys.length > 0) run.violation ??= `the manifest names the deleted ${missingKeys}`;
  };
  const rates = { errorRate: 0.01, lostResponseRate: 0.01, latePutRate: 0.05 };
  bucket.faults = { ...rates, jitterMs: 4, lateMsMax: 300, isUnordered: seed % 10 === 0 };
  bucket.changed = () => check();
  bucket.intercept = async () => {
    if (random.below(15) === 0) await sleep(clock, random.below(200));
  };
  const gapMs = random.below(300);
  const leaders = range(0, LEADERS).map(async (epoch) => {
    await sleep(clock, epoch * gapMs);
    const broker = store.broker(epoch, { deleteDelayMs: random.below(100) });
    clock.schedule(random.below(1000), () => broker.restart());
    for (let step = 0; step < STEPS; step++) {
      const error = await change(broker, random, check).catch((cause: unknown) => cause);
      if (hasKind(error, "fenced")) return;
      if (error !== undefined && !(error instanceof StorageError)) throw error;
      if (random.below(4) === 0) await sleep(clock, random.below(300));
    }
  });
  await clock.runFor(Promise.all(leaders).then(() => sleep(clock, 1000)));
  return run;
}

async function change(broker: TestStorage, random: Random, release: (offset: number) => void) {
  const { startOffset, endOffset, segmentCount } = await broker.lead();
  release(endOffset);
  if (segmentCount > 1 && random.below(4) === 0) await broker.advanceStart(startOffset + 2);
  else release((await broker.append(endOffset, endOffset + 1 + random.below(2))).endOffset);
}
