// The table of compaction, and its hash.

import { seededRandom } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { KeyOffsets } from "./key_offsets.ts";
import { SipHash } from "./siphash.ts";

const test = suite("compaction/key_offsets");

const ROUND = { mapBytesMax: 16_000, mapLoadFactor: 0.9, firstDirtyOffset: 0, upTo: 2 ** 40 };
const keyOf = (n: number): Uint8Array => new TextEncoder().encode(`key ${n}`);

test("SipHash has the results of OpenSSL", () => {
  const hash = new SipHash(Uint8Array.from({ length: 16 }, (_, i) => i));
  for (const [length, expected] of [
    [0, "a3817f04ba25a8e66df67214c7550293"],
    [1, "b835b23ccdfed7d2d802b97abe26a648"],
    [4, "62bd01f0421021db6409a4c5a4c9766c"],
    [7, "db4b30ea13b0fe2d441dd4b1af2c11bf"],
    [8, "dc663daa11541e31c9b6b74205079e6c"],
    [15, "a8cf217450cc98c64c5ae7b75d30e2ec"],
    [16, "0bb4895912e1cfd730d0782d60e64d21"],
    [300, "d29e14e30c7e23f5340c9f41d02e4a5d"],
  ] as const) {
    hash.hash(Uint8Array.from({ length }, (_, i) => 255 - i));
    assert.is(new Uint8Array(hash.digest.buffer).toHex(), expected, `${length} bytes`);
  }
});

test("the table has the configured size, or less for a small range, and is freed", () => {
  const keys = new KeyOffsets(ROUND);
  assert.is(keys.sizeBytes, 16_000);
  keys[Symbol.dispose]();
  assert.is(keys.sizeBytes, 0);
  assert.is(new KeyOffsets({ ...ROUND, upTo: 9 }).sizeBytes, 20 * 16);
});

test("a full table rejects new keys, and agrees with a Map on all others", () => {
  const [keys, model, random] = [new KeyOffsets(ROUND), new Map<number, number>(), seededRandom(1)];
  for (let offset = 2 ** 35; offset < 2 ** 35 + 5000; offset++) {
    const n = random.below(1500);
    assert.is(keys.set(keyOf(n), offset), model.has(n) || model.size < 900);
    if (model.has(n) || model.size < 900) model.set(n, offset);
  }
  assert.is(model.size, 900);
  for (let n = 0; n < 1500; n++) {
    const last = model.get(n) ?? 1;
    assert.is(keys.isLast(keyOf(n), last), true);
    assert.is(keys.isLast(keyOf(n), last - 1), !model.has(n));
  }
});

test("an offset too far after the first one ends the round", () => {
  const keys = new KeyOffsets(ROUND);
  const results = [0, 2 ** 31 - 2, 2 ** 31 - 1].map((offset) => keys.set(keyOf(1), offset));
  assert.equal(results, [true, true, false]);
  assert.ok(keys.isLast(keyOf(1), 2 ** 31 - 2));
});

test("any load factor leaves one slot for a key, and one empty", () => {
  for (const mapLoadFactor of [-1, 0, 1, 2]) {
    const keys = new KeyOffsets({ ...ROUND, mapBytesMax: 0, mapLoadFactor });
    assert.equal([keys.set(keyOf(1), 0), keys.set(keyOf(2), 1)], [true, false]);
  }
});

test.run();
