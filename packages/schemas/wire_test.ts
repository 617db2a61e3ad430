// The wire format of schema ids and message indexes.

import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { readMessageIndexes, readSchemaId, writeMessageIndexes, writeSchemaId } from "./wire.ts";

const test = suite("schema wire format");

const VALUE = { isKey: false, headers: [] };
const GUID = "00112233-4455-6677-8899-aabbccddeeff";

test("a prefix is a zero byte and a big-endian id", () => {
  assert.equal(writeSchemaId({ id: 0x01020304 }), [0, 1, 2, 3, 4]);
  assert.equal(readSchemaId(Uint8Array.of(0, 1, 2, 3, 4, 9), VALUE), {
    schemaId: { id: 0x01020304 },
    rest: Uint8Array.of(9),
    isInHeader: false,
  });
  for (const bytes of [[], [0, 0, 0, 1], [1, 0, 0, 0, 1], [123, 0, 0, 0, 1]]) {
    assert.is(readSchemaId(Uint8Array.from(bytes), VALUE), undefined);
  }
});

test("the last header of the same part takes precedence", () => {
  const header = (key: string, bytes: number[]) => ({ key, value: Uint8Array.from(bytes) });
  const headers = [
    header("__value_schema_id", writeSchemaId({ id: 5 })),
    header("__value_schema_id", [...writeSchemaId({ guid: GUID }), 0]),
  ];
  const payload = Uint8Array.of(0, 0, 0, 0, 7);
  assert.equal(readSchemaId(payload, { isKey: false, headers }), {
    schemaId: { guid: GUID },
    rest: Uint8Array.of(0),
    isInHeader: true,
  });
  assert.equal(readSchemaId(payload, { isKey: true, headers })?.schemaId, { id: 7 });
});

test("message indexes are zigzag varints, and the first message is one byte", async () => {
  assert.equal(writeMessageIndexes([0]), [0]);
  assert.equal(writeMessageIndexes([1, 0]), [4, 2, 0]);
  assert.equal(writeMessageIndexes([64]), [2, 0x80, 1]);
  for (const bytes of [[], [1], [4, 2], [2, 0x80], [0xfe, 0xff, 0xff, 0x7f]]) {
    assert.is(readMessageIndexes(Uint8Array.from(bytes)), undefined);
  }
  const paths = fc.array(fc.nat(100_000), { minLength: 1 });
  const roundTrip = fc.property(paths, (indexes) => {
    const read = readMessageIndexes(Uint8Array.from([...writeMessageIndexes(indexes), 9]));
    assert.equal(read, { indexes, rest: Uint8Array.of(9) });
  });
  await fc.assert(roundTrip, { seed: 1 });
});

test.run();
