// A batch that is written record by record has the same bytes as one that is built at once.

import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { encodeText } from "../../wire/writer.ts";
import { Batch } from "../batch.ts";
import { buildBatch } from "../builder.ts";
import { recordBytes } from "../record.ts";
import { BatchWriter } from "./batch_writer.ts";
import { type FormParts, RecordForm } from "./record_form.ts";

const test = suite("protocol/records/writing/batch_writer");

const FIXED = { seed: 7, numRuns: 300 };
const bytesOf = (content: string | Uint8Array | null) =>
  typeof content === "string" ? encodeText(content) : content;

// "binary" has halves of surrogate pairs as well, which are no characters.
const text = fc.string({ unit: "binary", maxLength: 40 });
const content = fc.oneof(
  fc.constant(null),
  text,
  fc.string({ minLength: 60, maxLength: 300 }),
  fc.uint8Array({ maxLength: 200 }),
);
const record: fc.Arbitrary<FormParts> = fc.record({
  key: content,
  value: content,
  headers: fc.array(fc.record({ key: text, value: content }), { maxLength: 3 }),
  timestamp: fc.oneof(fc.nat(5), fc.maxSafeNat()),
});

test("BatchWriter writes what buildBatch does, whatever the records are", async () => {
  const form = new RecordForm();
  await fc.assert(
    fc.property(
      fc.array(record, { minLength: 1, maxLength: 20 }),
      fc.integer({ min: 0, max: 2000 }),
      (records, expectedBytes) => {
        const writer = new BatchWriter(expectedBytes);
        for (const one of records) {
          form.fill(one);
          const before = writer.sizeBytes;
          writer.add(form);
          assert.ok(writer.sizeBytes - before <= form.bytesMax);
        }
        const all = records.map(({ key, value, headers, timestamp }) => ({
          key: bytesOf(key),
          value: bytesOf(value),
          headers: headers.map((one) => ({ key: one.key, value: bytesOf(one.value) })),
          timestamp,
        }));
        const options = { producerId: 7, producerEpoch: 1, baseSequence: 3 };
        const written = new Uint8Array(writer.finish(options));
        assert.equal(written, new Uint8Array(buildBatch(all, options)));
      },
    ),
    FIXED,
  );
});

test("BatchWriter.finish leaves what it has given before as it is", () => {
  const writer = new BatchWriter(0);
  const form = new RecordForm();
  form.fill({ key: "k", value: "v".repeat(1000), headers: [], timestamp: 5 });
  writer.add(form);
  const first = writer.finish({ producerId: 7, producerEpoch: 0, baseSequence: 0 });
  const kept = new Uint8Array(first);
  const second = writer.finish({ producerId: 8, producerEpoch: 1, baseSequence: 0 });
  assert.equal(new Uint8Array(first), kept);
  assert.ok(new Batch(second).isCrcValid());
  const zipped = new Batch(writer.finish({ codec: 1 }));
  assert.ok(zipped.isCrcValid() && zipped.bytes.length < first.length);
  assert.equal(new Uint8Array(recordBytes(zipped)), new Uint8Array(writer.records));
});

test.run();
