// Batches as programs get them: which records they show, what they are decoded to, and what is said
// of one that cannot be decoded.

import { buildBatch } from "@odradek/protocol/records/builder";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { RecordError } from "../../record_error.ts";
import { json, type Serde, text } from "../../serdes/serde.ts";
import { type Topic, topic } from "../../serdes/topic.ts";
import { Chunk } from "../chunk.ts";
import { TypedBatch } from "./record_batch.ts";

const test = suite("consumer/records/record_batch");

const utf8 = new TextEncoder();
const later = <T>(serde: Serde<T>): Serde<T> => ({
  encode: serde.encode,
  decode: async (value, about) => {
    await Promise.resolve();
    return serde.decode(value, about);
  },
});

/**
 * The batches of one fetch of these values, two in each batch of the log, the first at offset 10.
 */
async function fetched<V>(
  values: readonly (string | null)[],
  { of = topic("t") as unknown as Topic<string, V>, offset = 10, codec = 0 } = {},
): Promise<TypedBatch<string, V>[]> {
  const parts: Uint8Array[] = [];
  for (let i = 0; i < values.length; i += 2) {
    const records = values.slice(i, i + 2).map((value, j) => ({
      key: utf8.encode(`k${i + j}`),
      value: value === null ? null : utf8.encode(value),
      headers: i === 0 ? [{ key: "n", value: utf8.encode(String(j)) }] : [],
      timestamp: 1000 + i + j,
    }));
    parts.push(buildBatch(records, { baseOffset: 10 + i, leaderEpoch: 3, codec }));
  }
  const chunk = new Chunk({
    of: { topic: "t", partition: 1 },
    offset,
    bytes: Buffer.concat(parts),
    aborted: [],
    highWatermark: 20,
    readableEnd: 20,
  });
  const batches: TypedBatch<string, V>[] = [];
  for await (const records of chunk.records()) batches.push(new TypedBatch(records, of));
  return batches;
}

test("RecordBatch shows its records from the offset that was asked for", async () => {
  const [batch] = await fetched(["a", "b", "c"], { of: topic("t", { value: text }), offset: 11 });
  assert.ok(batch);
  const { firstOffset, nextOffset, lag, size } = batch;
  assert.equal([firstOffset, nextOffset, lag, size], [11, 13, 7, 2]);
  const [first, second] = [...batch];
  assert.equal(
    { ...first, headers: [] },
    {
      topic: "t",
      partition: 1,
      offset: 11,
      timestamp: 1001,
      timestampType: "CreateTime",
      leaderEpoch: 3,
      key: "k1",
      value: "b",
      headers: [],
    },
  );
  assert.equal(
    first?.headers.map(({ key, value }) => key + Buffer.from(value ?? [])),
    ["n1"],
  );
  assert.equal([second?.offset, second?.value, second?.headers], [12, "c", []]);
});

test("RecordBatch decodes with serdes that answer at once, or later", async () => {
  const now = topic("t", { value: json<{ n: number }>() });
  const [batch] = await fetched(['{"n":1}', null], { of: now });
  assert.equal(
    [...(batch ?? [])].map(({ value }) => value),
    [{ n: 1 }, null],
  );
  const [slow] = await fetched(['{"n":1}', null], { of: topic("t", { value: later(now.value) }) });
  const values: unknown[] = [];
  for await (const { value } of slow ?? []) values.push(value);
  assert.equal(values, [{ n: 1 }, null]);
  assert.throws(() => [...(slow ?? [])], /a serde of topic t is asynchronous. Use "for await"/);
});

test("RecordBatch names the record that it cannot decode", async () => {
  const of = topic("t", { value: json<number>() });
  const [batch] = await fetched(["1", "{"], { of });
  const read: (number | null)[] = [];
  try {
    for (const { value } of batch ?? []) read.push(value);
    assert.unreachable();
  } catch (error) {
    assert.ok(error instanceof RecordError && error.cause instanceof SyntaxError);
    assert.match(error.message, /^Cannot deserialize the value of t-1 at offset 11: /);
    assert.equal([read, error.topic, error.partition, error.offset], [[1], "t", 1, 11]);
  }
});

test("RecordBatch is one of several where much is unpacked", async () => {
  const large = "x".repeat(3_000_000);
  const batches = await fetched([large, "b", large, "d", "e"], { codec: 1 });
  assert.equal(
    batches.map(({ firstOffset, nextOffset }) => [firstOffset, nextOffset]),
    [
      [10, 14],
      [14, 15],
    ],
  );
  assert.equal(
    batches.map(({ size }) => size),
    [4, 1],
  );
});

test.run();
