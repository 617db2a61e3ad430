// A batch that unpacks to much is compacted as any other is.
// Runs in test:full.

import { Batch } from "@odradek/protocol/records/batch";
import { buildBatch, type RecordDraft } from "@odradek/protocol/records/builder";
import { readRecords } from "@odradek/protocol/records/record";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { cleanBatch } from "./clean_batch.ts";
import { cleanLargeBatch } from "./clean_large_batch.ts";
import { KeyOffsets } from "./key_offsets.ts";

const test = suite("compaction/large batches");

const BASE = 1000;
const MEGABYTE = 1 << 20;
const FATE = { isDiscarded: false, keepsHeader: false };
const text = (value: string): Uint8Array => new TextEncoder().encode(value);

/** Small ones, and some that no piece holds; keys come again. */
function drafts(changes: readonly RecordDraft[] = []): RecordDraft[] {
  const records: RecordDraft[] = Array.from({ length: 900 }, (_, i) => ({
    key: text(`${i % 600}`),
    value: new Uint8Array(i % 100 === 3 ? MEGABYTE : 10).fill(i),
    headers: [{ key: "i", value: text(`${i}`) }],
    timestamp: 5000 + i,
  }));
  return [...records, ...changes];
}

function termsOf(batch: Batch, isSuperseded: (i: number) => boolean) {
  const keys = new KeyOffsets({
    mapBytesMax: 1 << 20,
    mapLoadFactor: 0.9,
    firstDirtyOffset: BASE,
    upTo: batch.nextOffset,
  });
  for (const { key, offset } of readRecords(batch)) {
    if (key !== null) keys.set(key, isSuperseded(offset - BASE) ? offset + 5000 : offset);
  }
  keys.endOffset = batch.nextOffset;
  return { keys, now: 1_000_000, deleteRetentionMs: 500 };
}

/** Offsets, and enough of each record to see that it is the same. */
const told = (batch: Batch | undefined): string[] =>
  [...readRecords(batch as Batch)].map(({ offset, timestamp, value, headers }) => {
    const index = headers[0]?.value;
    return `${offset} ${timestamp} ${value?.length} ${value?.at(-1)} ${index?.toHex()}`;
  });

for (const codec of [1, 2, 3, 4]) {
  const batch = new Batch(buildBatch(drafts(), { codec, baseOffset: BASE }));

  test(`cleanLargeBatch keeps the last record of each key (codec ${codec})`, async () => {
    const terms = termsOf(batch, () => false);
    assert.is(cleanBatch(batch, FATE, terms), "large");
    const cleaned = await cleanLargeBatch(batch, FATE, terms);
    const expected = told(batch).filter((_, i) => i >= 300);
    assert.equal(told(cleaned), expected);
    assert.ok(cleaned?.isCrcValid());
    assert.equal([cleaned?.baseOffset, cleaned?.lastOffset], [BASE, BASE + 899]);
    assert.equal([cleaned?.codec, cleaned?.recordCount, cleaned?.maxTimestamp], [codec, 600, 5899]);
  });
}

test("cleanLargeBatch leaves a batch as it is if all of it stays", async () => {
  const records = drafts().slice(0, 600);
  const batch = new Batch(buildBatch(records, { codec: 4, baseOffset: BASE }));
  assert.is(
    await cleanLargeBatch(
      batch,
      FATE,
      termsOf(batch, () => false),
    ),
    batch,
  );
  const gone = termsOf(batch, () => true);
  assert.is(await cleanLargeBatch(batch, FATE, gone), undefined);
  const bare = await cleanLargeBatch(batch, { ...FATE, keepsHeader: true }, gone);
  assert.equal([bare?.recordCount, bare?.lastOffset], [0, BASE + 599]);
});

test("cleanLargeBatch says when tombstones go, and drops them then", async () => {
  const tombstones = [
    { key: text("a"), value: null, timestamp: 7000 },
    { key: new Uint8Array(MEGABYTE), value: null, timestamp: 7001 },
  ];
  const batch = new Batch(buildBatch(drafts(tombstones), { codec: 1, baseOffset: BASE }));
  const terms = termsOf(batch, () => false);
  const timed = (await cleanLargeBatch(batch, FATE, terms)) as Batch;
  assert.is(timed.deleteHorizonMs, 1_000_500);
  assert.equal(
    [...readRecords(timed)].slice(-2).map(({ timestamp }) => timestamp),
    [7000, 7001],
  );
  assert.is(await cleanLargeBatch(timed, FATE, terms), timed);
  const later = await cleanLargeBatch(timed, FATE, { ...terms, now: 1_000_500 });
  assert.equal(told(later), told(timed).slice(0, -2));
});

test.run();
