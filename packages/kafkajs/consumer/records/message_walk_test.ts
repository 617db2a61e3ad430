// Messages that are made of fetched records.

import { RawRecords } from "@odradek/client/internal";
import { Batch } from "@odradek/protocol/records/batch";
import { buildBatch } from "@odradek/protocol/records/builder";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { type FetchedMessage, MessageWalk } from "./message_walk.ts";

const test = suite("kafkajs/message walk");
const bytes = (text: string) => new TextEncoder().encode(text);

function messagesOf(batch: Batch, firstOffset = 0): FetchedMessage[] {
  const { nextOffset, payload: records, recordCount: count } = batch;
  const range = { topic: "t", partition: 0, firstOffset, nextOffset, leaderEpoch: 0, lag: 0 };
  const walk = new MessageWalk(new RawRecords(range, [{ batch, records, count }]));
  const messages: FetchedMessage[] = [];
  for (let one = walk.next(); one !== undefined; one = walk.next()) messages.push(one);
  return messages;
}

test("a message is a plain object that the program can write to", () => {
  const records = [{ key: bytes("k"), value: bytes("v"), timestamp: 1234567890123 }];
  const [message] = messagesOf(new Batch(buildBatch([...records, { value: null }])));
  if (message === undefined) return assert.unreachable();
  const { batchContext, ...rest } = message;
  assert.equal(rest, {
    ...{ magicByte: 2, attributes: 0, timestamp: "1234567890123", offset: "0" },
    ...{ key: Buffer.from("k"), value: Buffer.from("v"), headers: {}, isControlRecord: false },
  });
  assert.ok(Buffer.isBuffer(message.value));
  assert.is(batchContext.firstOffset, "0");
  message.value = Buffer.from("w");
  assert.is(`${{ ...message }.value}`, "w");
});

test("headers are by key, and a list where a key comes more than once", () => {
  const headers = [
    ["a", "1"],
    ["b", "2"],
    ["a", "3"],
    ["a", "4"],
    ["__proto__", "5"],
    ["toString", "6"],
  ].map(([key = "", value = ""]) => ({ key, value: bytes(value) }));
  const all = [...headers, { key: "none", value: null }];
  const [message] = messagesOf(new Batch(buildBatch([{ value: null, headers: all }])));
  const texts = Object.entries(message?.headers ?? {}).map(([key, value]) => `${key}=${value}`);
  assert.equal(texts, ["a=1,3,4", "b=2", "__proto__=5", "toString=6", "none=null"]);
});

test("messages before the position are left out", () => {
  const values = [..."abcd"].map((value) => ({ value: bytes(value) }));
  const messages = messagesOf(new Batch(buildBatch(values)), 2);
  assert.equal(
    messages.map(({ offset, value }) => `${offset}${value}`),
    ["2c", "3d"],
  );
});

test.run();
