// Messages of formats 0 and 1, in bytes that Kafka's own classes have written: as a batch shows
// them, and as records.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { buildMessages, type MessageOptions } from "../testing/messages.ts";
import { Malformed } from "../wire/malformed.ts";
import { batchBytes, readBatches } from "./batch.ts";
import { readRecords } from "./record.ts";

const test = suite("messages");
const text = (value: string): Uint8Array => new TextEncoder().encode(value);

/** a=1 at offset 0, b without a value at offset 1, a second later. */
const PLAIN = {
  0: "00000000000000000000001056cf205f0000000000016100000001310000000000000001" +
    "0000000f9d92668700000000000162ffffffff",
  1: "000000000000000000000018f624fb4901000000015d3ef7980000000001610000000131" +
    "000000000000000100000017c17c23e301000000015d3ef79be80000000162ffffffff",
};

/** x=0 in one, the two above in another that ends at offset 2. */
const WRAPPED = {
  "0 lz4, with the checksum that only clients of that time made":
    "0000000000000000000000315c70929f0003ffffffff0000002304224d1860401a14000000160001005110051143" +
    "9a0f0070017800000001300000000000000000000000020000004f58f9cf780003ffffffff0000004104224d1860" +
    "401a320000001200010091010000001056cf205f0f0071016100000001310c00f0070000020000000f9d92668700" +
    "000000000162ffffffff00000000",
  "1 gzip, with relative offsets":
    "0000000000000000000000419d1e685201010000015d3ef79800ffffffff0000002b1f8b08000000000000ff6360" +
    "800389a5bf66f43002198cb176df678044182b40840100ce79ce5524000000000000000000000200000053c0469e" +
    "e201010000015d3ef79fd0ffffffff0000003d1f8b08000000000000ff6360800309199fec6846208331d6eefbec" +
    "17204622883084ca83a4c4b91a27ad85a9997f01c448fa0f04008b48f56c47000000",
  "1 snappy, with the broker's time":
    "0000000000000000000000496a11dd60010a00000174876e8000ffffffff0000003382534e415050590000000001" +
    "000000010000001f240000190160184df3eac9010800000174876e80000000000178000000013000000000000000" +
    "020000005be268d1a2010a00000174876e8001ffffffff0000004582534e41505059000000000100000001000000" +
    "3147000019014c18dfa356cc010800000174876e80010000000161010500310d230112101722cf151e3624001062" +
    "ffffffff",
};

/** Offset, time, key and value of each; the type of its time. */
function recordsIn(bytes: Uint8Array): string[] {
  const decoder = new TextDecoder();
  const shown = (field: Uint8Array | null) => field === null ? "null" : decoder.decode(field);
  return [...readBatches(bytes)].flatMap((batch) => {
    assert.ok(batch.isCrcValid());
    return [...readRecords(batch)].map(({ offset, timestamp, key, value }) =>
      `${offset} ${timestamp} ${shown(key)}=${shown(value)} ${batch.timestampType}`
    );
  });
}

test("readBatches gives a message as a batch of one record", () => {
  assert.equal(recordsIn(Uint8Array.fromHex(PLAIN[0])), [
    "0 -1 a=1 NoTimestampType",
    "1 -1 b=null NoTimestampType",
  ]);
  const plain = Uint8Array.fromHex(PLAIN[1]);
  assert.equal(recordsIn(plain), [
    "0 1500000000000 a=1 CreateTime",
    "1 1500000001000 b=null CreateTime",
  ]);
  const [, second] = [...readBatches(plain)];
  assert.is(second?.magic, 1);
  assert.equal([second?.baseOffset, second?.lastOffset, second?.nextOffset], [1, 1, 2]);
  assert.equal([second?.producerId, second?.leaderEpoch, second?.recordCount], [-1, -1, 1]);
  assert.not(second?.isControl || second?.isTransactional);
  assert.is(batchBytes(plain), second?.bytes.byteOffset);
});

test("readBatches gives a compressed message as a batch of those that it wraps", () => {
  const [lz4, gzip, snappy] = Object.values(WRAPPED).map((hex) => Uint8Array.fromHex(hex));
  assert.equal(recordsIn(lz4 as Uint8Array), [
    "0 -1 x=0 NoTimestampType",
    "1 -1 a=1 NoTimestampType",
    "2 -1 b=null NoTimestampType",
  ]);
  assert.equal(recordsIn(gzip as Uint8Array), [
    "0 1500000000000 x=0 CreateTime",
    "1 1500000001000 a=1 CreateTime",
    "2 1500000002000 b=null CreateTime",
  ]);
  assert.equal(recordsIn(snappy as Uint8Array), [
    "0 1600000000000 x=0 LogAppendTime",
    "1 1600000000001 a=1 LogAppendTime",
    "2 1600000000001 b=null LogAppendTime",
  ]);
  const [, last] = [...readBatches(gzip as Uint8Array)];
  assert.equal([last?.baseOffset, last?.lastOffset, last?.recordCount, last?.codec], [1, 2, 2, 1]);
});

test("buildMessages writes what Kafka's classes write", () => {
  const drafts = [
    { key: text("a"), value: text("1"), timestamp: 1500000000000 },
    { key: text("b"), value: null, timestamp: 1500000001000 },
  ];
  const built = (options: MessageOptions): string => buildMessages(drafts, options).toHex();
  assert.is(built({ magic: 0 }), PLAIN[0]);
  assert.is(built({ magic: 1 }), PLAIN[1]);
});

test("a message that wraps what is none is Malformed", () => {
  const nothing = buildMessages([], { magic: 1, baseOffset: 1, codec: 1 });
  const twice = buildMessages([{ value: null }], { magic: 1, codec: 1 });
  const table: [what: string, bytes: Uint8Array, message: RegExp][] = [
    ["no message at all", nothing, /wrapper is empty/],
    ["another compressed one", wrap(twice), /byte 0 inside a compressed wrapper/],
    ["half a message", wrap(twice.subarray(0, 30)), /Cannot read \d+ bytes/],
  ];
  for (const [what, bytes, message] of table) {
    const [batch] = [...readBatches(bytes)];
    assert.ok(batch?.isCrcValid() === true, what);
    assert.throws(
      () => [...readRecords(batch)],
      (error: unknown) => error instanceof Malformed && message.test(error.message),
      what,
    );
  }
});

function wrap(inner: Uint8Array): Uint8Array {
  return buildMessages([], { magic: 1, baseOffset: 1, codec: 1, inner });
}

test.run();
