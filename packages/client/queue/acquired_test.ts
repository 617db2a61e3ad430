// Every acquired offset becomes a record, a gap or a release.

import { buildBatch } from "@odradek/protocol/records/builder";
import { encodeControlRecord } from "@odradek/protocol/schemas/control/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { acquiredOf } from "./acquired.ts";

const test = suite("queue/acquired");

const RECORD = { value: Uint8Array.of(1) };
const MARKER = encodeControlRecord({ type: "COMMIT", coordinatorEpoch: 0 });
/** Records at 0 to 3, 10 and 11, and a marker at 4. */
const LOG = Buffer.concat([
  buildBatch([RECORD, RECORD, RECORD, RECORD], { baseOffset: 0 }),
  buildBatch([MARKER], { baseOffset: 4, producerId: 1, isControl: true, isTransactional: true }),
  buildBatch([RECORD, RECORD], { baseOffset: 10 }),
]);

async function acquired(...ranges: readonly [number, number, number][]): Promise<string[]> {
  const acquiredRecords = ranges.map(([first, last, deliveryCount]) => ({
    firstOffset: BigInt(first),
    lastOffset: BigInt(last),
    deliveryCount,
  }));
  const all = await acquiredOf({ topic: "t", partition: 0 }, { records: LOG, acquiredRecords });
  return all.map(({ firstOffset, lastOffset, deliveryCount, content }) => {
    const what = typeof content === "string" ? content : `record ${content.offset}`;
    return `${firstOffset}-${lastOffset} ${what} #${deliveryCount}`;
  });
}

test("records of a batch that are not acquired are skipped", async () => {
  assert.equal(await acquired([1, 1, 2], [3, 3, 1]), ["1-1 record 1 #2", "3-3 record 3 #1"]);
});

test("markers and compacted offsets are gaps", async () => {
  assert.equal(await acquired([3, 10, 1]), ["3-3 record 3 #1", "4-9 gap #1", "10-10 record 10 #1"]);
  assert.equal(await acquired([4, 6, 1]), ["4-6 gap #1"]);
});

test("offsets beyond the response are released, because a gap would archive them", async () => {
  assert.equal(await acquired([11, 13, 1]), ["11-11 record 11 #1", "12-13 release #1"]);
});

test.run();
