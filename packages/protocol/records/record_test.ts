// The short ways over records, against the same record read number by number.

import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { Malformed } from "../wire/malformed.ts";
import { Reader } from "../wire/reader.ts";
import { Writer } from "../wire/writer.ts";
import { plainRecords } from "./plain_records.ts";
import { RecordCursor } from "./record.ts";

const test = suite("RecordCursor");

interface Drawn {
  readonly timestampDelta: number;
  readonly offsetDelta: number;
  readonly keyLength: number;
  readonly valueLength: number;
  readonly headers: number;
}

const length = fc.oneof(fc.integer({ min: -1, max: 200 }), fc.constantFrom(8191, 8192, 1 << 20));
const drawn: fc.Arbitrary<Drawn> = fc.record({
  timestampDelta: fc.oneof(fc.integer({ min: -70, max: 70 }), fc.maxSafeInteger()),
  offsetDelta: fc.oneof(fc.nat(200), fc.nat(0x7fff_ffff)),
  keyLength: length,
  valueLength: length,
  headers: fc.constantFrom(0, 0, 1, 2),
});

function bytesOf({ timestampDelta, offsetDelta, ...rest }: Drawn): Uint8Array {
  const body = new Writer();
  body.int8(0);
  body.varlong(BigInt(timestampDelta));
  body.varint(offsetDelta);
  for (const length of [rest.keyLength, rest.valueLength]) {
    body.varint(length);
    body.copy(new Uint8Array(Math.max(0, length)).fill(0xff));
  }
  body.varint(rest.headers);
  for (let i = 0; i < rest.headers; i++) {
    body.varint(1);
    body.copy(Uint8Array.of(97));
    body.varint(-1);
  }
  const bytes = body.finishWhole();
  const record = new Writer();
  record.varint(bytes.length);
  record.copy(bytes);
  return record.finishWhole();
}

/** As Kafka's documentation has it, each number for itself; undefined: it is no record. */
function plainly(bytes: Uint8Array): unknown {
  const reader = new Reader(bytes);
  try {
    const end = reader.varint() + reader.position;
    reader.int8();
    const timestampDelta = Number(reader.varlong());
    const offsetDelta = reader.varint();
    const key = reader.varint();
    reader.skip(Math.max(0, key));
    const value = reader.varint();
    reader.skip(Math.max(0, value));
    for (let left = reader.varint(); left !== 0; left--) {
      const name = reader.varint();
      if (left < 0 || name < 0) return undefined;
      reader.skip(name);
      reader.skip(Math.max(0, reader.varint()));
    }
    if (reader.position !== end) return undefined;
    return { timestampDelta, offsetDelta, hasKey: key >= 0, value: value < 0 ? null : value, end };
  } catch (error) {
    if (error instanceof Malformed) return undefined;
    throw error;
  }
}

function byCursor(bytes: Uint8Array): unknown {
  const cursor = new RecordCursor(bytes);
  try {
    cursor.next();
    const { timestampDelta, offsetDelta, hasKey, sizeBytes } = cursor;
    const value = cursor.value?.length ?? null;
    return { timestampDelta, offsetDelta, hasKey, value, end: sizeBytes };
  } catch (error) {
    if (error instanceof Malformed) return undefined;
    throw error;
  }
}

test("RecordCursor.next reads short and long numbers alike, with and without headers", async () => {
  await fc.assert(fc.property(drawn, (record) => {
    const bytes = bytesOf(record);
    const { timestampDelta, offsetDelta, keyLength, valueLength } = record;
    assert.equal(byCursor(bytes), {
      timestampDelta,
      offsetDelta,
      hasKey: keyLength >= 0,
      value: valueLength < 0 ? null : valueLength,
      end: bytes.length,
    });
  }));
});

test("RecordCursor.next finds in damaged and cut records what a plain reading finds", async () => {
  const small = drawn.filter(({ keyLength, valueLength }) => keyLength + valueLength < 400);
  const damage = fc.record({ at: fc.nat(1000), by: fc.nat(255), cut: fc.nat(3) });
  await fc.assert(
    fc.property(small, damage, (record, { at, by, cut }) => {
      const bytes = bytesOf(record);
      bytes[at % Math.min(bytes.length, 16)] = by;
      const left = bytes.subarray(0, bytes.length - cut);
      assert.equal(byCursor(left), plainly(left));
    }),
    { numRuns: 2000 },
  );
});

test("RecordCursor.next refuses a record that ends before it begins", () => {
  // A length of -1 leads back to 0, which also stands for headers that make no sense.
  assert.is(byCursor(Uint8Array.of(1, 0, 0, 0, 0, 0)), undefined);
});

/** The same by a cursor; undefined: one of them is no record, or something is left. */
function surveyed(bytes: Uint8Array, count: number): unknown {
  const cursor = new RecordCursor(bytes);
  const deltas: number[] = [];
  let haveKeys = true;
  let areConsecutive = true;
  try {
    for (let i = 0; i < count; i++) {
      cursor.next();
      deltas.push(cursor.timestampDelta);
      haveKeys &&= cursor.hasKey;
      areConsecutive &&= cursor.offsetDelta === i;
    }
  } catch (error) {
    if (error instanceof Malformed) return undefined;
    throw error;
  }
  if (!cursor.isAtEnd) return undefined;
  const [oldestDelta, newestDelta] = [Math.min(...deltas), Math.max(...deltas)];
  return { oldestDelta, newestDelta, haveKeys, areConsecutive };
}

const SHORT_MAX = 2 ** 20 - 1;
const isShort = (value: number): boolean => value >= -SHORT_MAX - 1 && value <= SHORT_MAX;

function isPlain({ timestampDelta, offsetDelta, keyLength, valueLength }: Drawn): boolean {
  const sizeBytes = Math.max(0, keyLength) + Math.max(0, valueLength);
  const numbers = [timestampDelta, offsetDelta, keyLength, valueLength, sizeBytes + 20];
  return numbers.every(isShort);
}

const small = fc.integer({ min: -1, max: 200 });
const plain: fc.Arbitrary<Drawn> = fc.record({
  timestampDelta: fc.integer({ min: -SHORT_MAX - 1, max: SHORT_MAX }),
  offsetDelta: fc.nat(SHORT_MAX),
  keyLength: small,
  valueLength: small,
  headers: fc.constantFrom(0, 0, 1, 2),
});
const some = fc.array(fc.oneof({ weight: 9, arbitrary: plain }, { weight: 1, arbitrary: drawn }), {
  minLength: 1,
  maxLength: 5,
});

test("plainRecords tells of plain records what a cursor does, and nothing of others", async () => {
  let plainOnes = 0;
  await fc.assert(fc.property(some, fc.integer({ min: -1, max: 1 }), (records, more) => {
    const bytes = joined(records.map(bytesOf));
    const count = records.length + more;
    const found = plainRecords(bytes, count);
    const areAllPlain = more === 0 && records.every(isPlain);
    if (areAllPlain) plainOnes++;
    assert.equal(found, areAllPlain ? surveyed(bytes, count) : undefined);
  }), { numRuns: 300 });
  assert.ok(plainOnes > 20, `${plainOnes} were plain`);
});

test("plainRecords takes no damaged records for whole ones", async () => {
  const damage = fc.record({ at: fc.nat(1000), by: fc.nat(255), cut: fc.nat(3) });
  const records = fc.array(plain, { minLength: 1, maxLength: 3 });
  await fc.assert(fc.property(records, damage, (drafts, { at, by, cut }) => {
    const bytes = joined(drafts.map(bytesOf));
    const spot = at % bytes.length;
    bytes[spot] = (bytes[spot] as number) ^ by;
    const left = bytes.subarray(0, bytes.length - cut);
    const found = plainRecords(left, drafts.length);
    if (found !== undefined) assert.equal(found, surveyed(left, drafts.length));
  }), { numRuns: 2000 });
});

function joined(parts: readonly Uint8Array[]): Uint8Array {
  const whole = new Uint8Array(parts.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const part of parts) {
    whole.set(part, at);
    at += part.length;
  }
  return whole;
}

test.run();
