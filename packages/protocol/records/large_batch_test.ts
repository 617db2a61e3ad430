// Batches that are read piece by piece give the same records, whatever their codec and wherever
// pieces end, and the same errors.
// Runs in test:full.

import { seededRandom } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { Refusal } from "../refusal.ts";
import { crc32c } from "../wire/crc32c.ts";
import { Malformed } from "../wire/malformed.ts";
import { buildBatch, type RecordDraft } from "./builder.ts";
import { CODECS, compress } from "./compression.ts";
import { headsOf, readLargeBatch } from "./large_batch.ts";
import { LargeRecord } from "./large_record.ts";
import { type LogRecord, readRecords, readSome } from "./record.ts";
import { Batch, BATCH_HEADER_BYTES, writeHeader } from "./record_batch.ts";

const test = suite("readLargeBatch");

const MEGABYTE = 1 << 20;

/** Small ones, and some that no piece holds. */
function drafts(seed: number): RecordDraft[] {
  const random = seededRandom(seed);
  return Array.from({ length: 1500 }, (_, i) => {
    const isLarge = i % 700 === 7;
    const headers = Array.from({ length: isLarge ? 10_000 : i % 3 }, (_, j) => ({
      key: `${j}`,
      value: j % 2 === 0 ? null : new Uint8Array(j % 5),
    }));
    const value = i % 11 === 0 ? null : random.bytes(isLarge ? MEGABYTE : random.below(900));
    return { key: i % 5 === 0 ? null : random.bytes(3), value, headers, timestamp: 1000 + i };
  });
}

/** Short, and another one for another record. */
function told({ offset, timestamp, key, value, headers }: LogRecord): string {
  const all = [key, value, ...headers.flatMap((header) => [text(header.key), header.value])];
  const sum = crc32c(Buffer.concat(all.map((bytes) => bytes ?? Uint8Array.of(1))));
  const lengths = all.reduce((total, bytes, i) => total + i * (bytes?.length ?? -1), 0);
  return `${offset} ${timestamp} ${key?.toHex()} ${lengths} ${sum}`;
}

const text = (value: string): Uint8Array => new TextEncoder().encode(value);

for (const [codec, name] of CODECS.entries()) {
  test(`readLargeBatch gives all records of a batch (${name})`, async () => {
    const batch = new Batch(buildBatch(drafts(codec), { codec, baseOffset: 100 }));
    const found: string[] = [];
    for await (const some of readLargeBatch(batch)) {
      const records = some instanceof LargeRecord ? await some.whole() : some;
      found.push(...[...readSome(batch, { records })].map(told));
    }
    assert.equal(found, [...readRecords(batch)].map(told));
  });

  test(`readLargeBatch tells heads and keys without the rest (${name})`, async () => {
    const batch = new Batch(buildBatch(drafts(codec), { codec }));
    const found: string[] = [];
    for await (const some of readLargeBatch(batch)) {
      for (const { offsetDelta, timestampDelta, hasKey } of headsOf(some)) {
        found.push(`${offsetDelta} ${timestampDelta + 1000} ${hasKey}`);
      }
      if (some instanceof LargeRecord && codec > 2) {
        assert.is((await some.key())?.length, some.hasKey ? 3 : undefined);
      }
    }
    const expected = [...readRecords(batch)].map(
      ({ offset, timestamp, key }) => `${offset} ${timestamp} ${key !== null}`,
    );
    assert.equal(found, expected);
  });
}

/** What is no batch in any order: the payload, and how many records it is said to have. */
function batchOfBytes(records: Uint8Array, recordCount: number, codec = 1): Batch {
  const payload = compress(codec, records);
  const bytes = new Uint8Array(BATCH_HEADER_BYTES + payload.length);
  bytes.set(payload, BATCH_HEADER_BYTES);
  const { baseOffset, leaderEpoch, timestampType, producerId } = EXAMPLE;
  const { producerEpoch, baseSequence, baseTimestamp, maxTimestamp } = EXAMPLE;
  writeHeader(bytes, {
    ...{ baseOffset, leaderEpoch, timestampType, producerId, producerEpoch, baseSequence },
    ...{ baseTimestamp, maxTimestamp, codec, recordCount, lastOffsetDelta: recordCount - 1 },
    isControl: false,
    isTransactional: false,
  });
  return new Batch(bytes);
}

const EXAMPLE = new Batch(buildBatch([{ value: new Uint8Array(MEGABYTE) }], { timestamp: 1 }));

async function errorOf(batch: Batch, bodyBytesMax?: number): Promise<unknown> {
  try {
    for await (const some of readLargeBatch(batch, bodyBytesMax)) for (const _ of headsOf(some));
  } catch (error) {
    return error;
  }
  return undefined;
}

test("readLargeBatch finds out what is no batch of records", async () => {
  const large = EXAMPLE.payload;
  // Behind length, attributes, deltas and key stands the length of the value, then zeros.
  const table: [what: string, batch: Batch, message: RegExp][] = [
    ["more than it says", batchOfBytes(Buffer.concat([large, large]), 1), /bytes are left/],
    ["fewer than it says", batchOfBytes(large, 2), /Cannot read 1 bytes/],
    ["a record that is cut off", batchOfBytes(large.subarray(0, -9), 1), /Cannot read \d+ bytes/],
    ["a value that is too long", batchOfBytes(large.with(8, 0x40), 1), /Cannot read record/],
    ["a value that is too short", batchOfBytes(large.with(8, 1), 1), /Cannot read record/],
    ["a negative length", batchOfBytes(Uint8Array.of(1, 0, 0, 0, 0, 0), 1), /size of -1 bytes/],
  ];
  for (const [what, batch, message] of table) {
    const error = await errorOf(batch);
    assert.instance(error, Malformed, what);
    assert.match((error as Error).message, message, what);
  }
  const damaged = batchOfBytes(large, 1);
  damaged.bytes.fill(0xff, BATCH_HEADER_BYTES + 20);
  assert.match(String(await errorOf(damaged)), /Cannot decompress gzip/);
});

test("readLargeBatch refuses a record that is larger than allowed", async () => {
  const records = [{ value: new Uint8Array(100) }, { value: new Uint8Array(2 * MEGABYTE) }];
  const batch = new Batch(buildBatch(records, { codec: 4 }));
  const bodyBytes = 2 * MEGABYTE + 9;
  assert.is(await errorOf(batch, bodyBytes), undefined);
  const error = await errorOf(batch, bodyBytes - 1);
  assert.ok(error instanceof Refusal && error.error === "INVALID_RECORD");
  assert.match(error.detail ?? "", /^A record of 2097161 bytes is too large; max\.decompressed/);
});

test.run();
