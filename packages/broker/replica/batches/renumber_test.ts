// Produced batches whose offset deltas are not 0, 1, 2 and so on.

import type { Batch } from "@odradek/protocol/records/batch";
import { CODECS, compress } from "@odradek/protocol/records/compression";
import { recordBytes } from "@odradek/protocol/records/record";
import { Writer } from "@odradek/protocol/wire/writer";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { batchOf, settingsOf } from "../../testing/world.ts";
import { asStored, largeAsStored, withPayload } from "./recompress.ts";

const test = suite("partitions/batches/renumber");

/** The value of record `i` has `valueBytes` times the byte `i`. */
function batchWith(deltas: readonly number[], codec: number, valueBytes: number): Batch {
  const records = new Writer();
  for (const [i, delta] of deltas.entries()) {
    const body = new Writer();
    // The attributes, the timestamp delta, the offset delta, a null key and the value's length.
    for (const field of [0, i, delta, -1, valueBytes]) body.varint(field);
    body.copy(new Uint8Array(valueBytes).fill(i));
    body.varint(0);
    records.varint(body.length);
    records.copy(body.finishWhole());
  }
  return withPayload(batchOf(deltas.map(String)), codec, compress(codec, records.finishWhole()));
}

async function stored(batch: Batch, type: string): Promise<Batch> {
  const config = settingsOf({ "compression.type": type });
  const options = { now: batch.baseTimestamp, pause: () => Promise.resolve() };
  return asStored(batch, config, options.now) ?? (await largeAsStored(batch, config, options));
}

const CASES: readonly [deltas: number[], valueBytes: number][] = [
  [[1, 0], 1],
  [[0, 2 ** 30, -7], 57],
  [new Array(200).fill(0), 57],
  [[5, 5], 300_000],
];

for (const [codec, name] of CODECS.entries()) {
  test(`records get consecutive offsets and keep their contents (${name})`, async () => {
    for (const [deltas, valueBytes] of CASES) {
      for (const type of ["producer", "gzip"]) {
        const batch = await stored(batchWith(deltas, codec, valueBytes), type);
        const expected = batchWith([...deltas.keys()], 0, valueBytes);
        assert.is(Buffer.compare(recordBytes(batch), expected.payload), 0);
        assert.is(CODECS[batch.codec], type === "producer" ? name : type);
        assert.is(batch.maxTimestamp, batch.baseTimestamp + deltas.length - 1);
        assert.ok(batch.isCrcValid());
      }
    }
  });

  test(`a batch with consecutive offsets is not rewritten (${name})`, async () => {
    const batch = batchWith([0, 1, 2], codec, 1);
    assert.is(await stored(batch, "producer"), batch);
  });
}

test.run();
