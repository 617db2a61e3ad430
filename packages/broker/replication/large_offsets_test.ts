// Logs whose offsets cross the limits of 32 bits, written as a follower writes them.

import type { PartitionLog } from "@odradek/log";
import { textBatch, textsIn } from "@odradek/log/testing/batches";
import { SimulatedLog } from "@odradek/log/testing/simulated_log";
import { findByTimestamp } from "@odradek/log/timestamps";
import { suite } from "uvu";
import { appendAll } from "../replica/writing/copied_batches.ts";
import * as assert from "uvu/assert";

const test = suite("large offsets");

const range = (from: number): number[] => Array.from({ length: 60 }, (_, i) => from + i);

const CASES: readonly [name: string, offsets: number[]][] = [
  ["across 2^31", range(2 ** 31 - 25)],
  ["across 2^32", range(2 ** 32 - 25)],
  ["just below 2^53", range(2 ** 53 - 100)],
  ["with a gap that fills the relative offsets", [...range(0), ...range(2 ** 31 - 10)]],
  ["with a gap of more than 2^32", [...range(0), ...range(2 ** 33)]],
];

/** The record at `offsets[i]` has the timestamp `1000 + i`. */
async function assertReadable(world: SimulatedLog, log: PartitionLog, offsets: number[]) {
  assert.is(log.endOffset, (offsets.at(-1) as number) + 1);
  for (const [i, offset] of offsets.entries()) {
    assert.equal(textsIn(await world.read(log, offset))[0], [offset, `${offset}`]);
    const found = await world.settle(Promise.resolve(findByTimestamp(log, 1000 + i)));
    assert.is(found?.offset, offset);
  }
}

for (const [name, offsets] of CASES) {
  test(`a log ${name} can be read, recovered and truncated`, async () => {
    const world = new SimulatedLog();
    await world.format();
    const written = await world.open();
    const logStartOffset = offsets[0] as number;
    await world.settle(written.truncateFully(logStartOffset));
    const batches = offsets.map((baseOffset, i) =>
      textBatch([`${baseOffset}`], { baseOffset, timestamp: 1000 + i }),
    );
    await world.settle(appendAll(written, batches, () => true));
    await assertReadable(world, written, offsets);
    await world.settle(written.flush());
    world.crash();
    const recovered = await world.open({ logStartOffset, recoveryPoint: written.recoveryPoint });
    await assertReadable(world, recovered, offsets);
    await world.settle(recovered.truncateTo(offsets.at(-45) as number));
    await assertReadable(world, recovered, offsets.slice(0, -45));
  });
}

test.run();
