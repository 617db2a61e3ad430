// A crash during the swap of a rebuilt segment must not make aborted records visible.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { markerBatch, textBatch } from "../testing/batches.ts";
import { SimulatedLog } from "../testing/simulated_log.ts";

const test = suite("rewriting/swap");

const PRODUCER = { producerId: 7, producerEpoch: 0 };
const READ = { offset: 0, upTo: 3, bytesMax: 1 << 20, minOneBatch: true };

/** Crashes after the nth rename. Returns undefined if the swap has fewer. */
async function abortedAfterCrash(seed: number, nth: number, losesPower: boolean) {
  const world = new SimulatedLog(seed);
  await world.format();
  const log = await world.open();
  log.append([textBatch(["aborted"], { ...PRODUCER, baseSequence: 0, isTransactional: true })]);
  log.append([markerBatch({ ...PRODUCER, baseOffset: 1, isCommit: false })]);
  await world.settle(log.roll());
  log.append([textBatch(["later"], { baseOffset: 2 })]);
  await world.settle(log.flush());
  await world.clock.runUntil(world.clock.monotonic() + 100);
  const { tree } = world.disk;
  const rename = tree.rename.bind(tree);
  const crashed = Promise.withResolvers<void>();
  let renames = 0;
  tree.rename = (from, to) => {
    rename(from, to);
    if (++renames !== nth) return;
    world.crash({ losesPower });
    crashed.resolve();
  };
  const rebuilding = log.closedSegment(0)?.rebuildIndexes(["timeindex"], world.taskContext);
  await world.settle(Promise.race([crashed.promise, rebuilding]));
  if (renames < nth) return undefined;
  return (await world.open({ recoveryPoint: 3 })).abortedIn(READ, 1000).length;
}

for (const [crash, seeds] of Object.entries({ kill: 1, "power loss": 12 })) {
  test(`the transaction index survives a ${crash} after any rename`, async () => {
    for (let seed = 1; seed <= seeds; seed++) {
      const counts = [];
      for (let nth = 1; ; nth++) {
        const count = await abortedAfterCrash(seed, nth, crash !== "kill");
        if (count === undefined) break;
        counts.push(count);
      }
      // Each of the four files becomes a swap, replaces an old file, and gets its final name.
      assert.equal(counts, new Array(12).fill(1), `seed ${seed}`);
    }
  });
}

test.run();
