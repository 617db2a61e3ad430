// Records come out of the queue as they went in, whatever happens to the originals.

import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { Content } from "../../serdes/content.ts";
import { HeldRecords } from "./held_records.ts";
import { OutgoingRecord } from "./outgoing_record.ts";

const test = suite("producer/held_records");

const bytes = fc
  .tuple(fc.constantFrom(0, 1, 100, 2048, 5000), fc.integer({ min: 1, max: 255 }))
  .map(([length, byte]) => new Uint8Array(length).fill(byte));
const content: fc.Arbitrary<Content> = fc.oneof(fc.constant(null), fc.string(), bytes);
const fields = fc.record({
  timestamp: fc.nat(),
  partition: fc.option(fc.nat(9), { nil: undefined }),
  key: content,
  value: content,
  headers: fc.array(fc.record({ key: fc.string(), value: content }), { maxLength: 3 }),
});

function textOf({ index, timestamp, partition, key, value, headers }: OutgoingRecord): string {
  const contents = [key, value, ...headers.flatMap((one) => [one.key, one.value])];
  const shown = contents.map((one) => (one instanceof Uint8Array ? [btoa(one.join())] : one));
  return JSON.stringify([index, timestamp, partition, shown]);
}

test("HeldRecords returns packed and kept records in order", async () => {
  const property = fc.property(fc.array(fc.tuple(fields, fc.boolean())), (all) => {
    const held = new HeldRecords();
    const expected = all.map(([one, isKept], index) => {
      const record = Object.assign(new OutgoingRecord(), structuredClone(one), { index });
      const text = textOf(record);
      if (isKept) held.keep(record);
      else held.pack(record);
      if (!isKept && record.value instanceof Uint8Array) record.value.fill(0);
      return text;
    });
    assert.equal(
      all.map(() => textOf(held.shift() as OutgoingRecord)),
      expected,
    );
    assert.is(held.shift(), undefined);
  });
  await fc.assert(property, { seed: 46, numRuns: 50 });
});

test("HeldRecords holds more records than a segment, and one that is larger", () => {
  const held = new HeldRecords();
  const record = new OutgoingRecord();
  for (let i = 0; i < 5000; i++) {
    held.pack(Object.assign(record, { index: i, value: i === 7 ? new Uint8Array(300_000) : "v" }));
  }
  for (let i = 0; i < 5000; i++) {
    const { index, value } = held.shift() as OutgoingRecord;
    assert.equal([index, value?.length], [i, i === 7 ? 300_000 : 1]);
  }
});

test.run();
