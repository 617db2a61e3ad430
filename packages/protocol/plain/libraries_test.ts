// What plain JavaScript writes, the native libraries read, and the other way round.

import { createRequire } from "node:module";
import { type Random, seededRandom } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { Malformed } from "../wire/malformed.ts";
import { crcOf } from "./crc.ts";
import { plainLz4, plainSnappy } from "./libraries.ts";

const test = suite("plain libraries");
const require = createRequire(import.meta.url);
const nativeLz4 = require("lz4-napi") as typeof plainLz4;
const nativeSnappy = require("snappy") as typeof plainSnappy;
const nativeCrc = require("@node-rs/crc32") as typeof import("@node-rs/crc32");

const chance = (random: Random): number => random.below(2 ** 32) / 2 ** 32;

/** From what repeats nothing to what repeats one byte, by seed. */
function* contents(): Generator<Buffer> {
  const random = seededRandom(7);
  yield Buffer.alloc(0);
  for (let i = 0; i < 300; i++) {
    const length = Math.floor(chance(random) ** 4 * 200_000);
    const letters = 1 + Math.floor(chance(random) ** 3 * 255);
    const words = Array.from({ length: 30 }, () =>
      random.bytes(1 + Math.floor(chance(random) * 90)).map((byte) => byte % letters),
    );
    const parts: Uint8Array[] = [];
    for (let bytes = 0; bytes < length; bytes += parts.at(-1)?.length ?? 0) {
      parts.push(words[Math.floor(chance(random) * words.length)] as Uint8Array);
    }
    yield Buffer.concat(parts);
  }
}

const same = (one: Uint8Array | string, other: Uint8Array): boolean =>
  Buffer.from(other).equals(one as Buffer);

test("snappy", () => {
  let smaller = 0;
  for (const content of contents()) {
    const packed = plainSnappy.compressSync(content);
    const natively = nativeSnappy.compressSync(content);
    smaller += packed.length / natively.length < 1.3 ? 1 : 0;
    const asBuffer = { asBuffer: true } as const;
    assert.ok(same(nativeSnappy.uncompressSync(Buffer.from(packed), asBuffer), content));
    assert.ok(same(plainSnappy.uncompressSync(packed), content));
    assert.ok(same(plainSnappy.uncompressSync(natively), content));
  }
  assert.ok(smaller > 250, `only ${smaller} of 300 are about as small as the library's`);
});

test("LZ4", async () => {
  for (const content of contents()) {
    const packed = plainLz4.compressFrameSync(content);
    assert.ok(same(nativeLz4.decompressFrameSync(Buffer.from(packed)), content));
    assert.ok(same(plainLz4.decompressFrameSync(packed), content));
    assert.ok(same(plainLz4.decompressFrameSync(nativeLz4.compressFrameSync(content)), content));
    assert.ok(same(await plainLz4.uncompress(nativeLz4.compressSync(content)), content));
    assert.ok(same(await nativeLz4.uncompress(plainLz4.compressSync(content)), content));
  }
});

test("damaged blocks are refused, or become no more than they say", () => {
  const random = seededRandom(8);
  const content = Buffer.from("a record like all others, ".repeat(200));
  const blocks = [
    [plainSnappy.compressSync(content), plainSnappy.uncompressSync],
    [plainLz4.compressFrameSync(content), plainLz4.decompressFrameSync],
  ] as const;
  for (let i = 0; i < 4000; i++) {
    const [block, uncompress] = blocks[i % 2] as (typeof blocks)[number];
    const damaged = Uint8Array.from(block);
    for (let j = 0; j < 3; j++) {
      damaged[Math.floor(chance(random) * block.length)] = Math.floor(chance(random) * 256);
    }
    const cut = damaged.subarray(0, Math.floor(chance(random) * 2 * block.length));
    try {
      assert.ok(uncompress(cut).length <= 65_536);
    } catch (error) {
      assert.instance(error, Malformed);
    }
  }
});

test("checksums", () => {
  const castagnoli = crcOf(0x82f6_3b78);
  assert.is(castagnoli(Buffer.from("123456789")), 0xe306_9283);
  for (const content of contents()) {
    assert.is(castagnoli(content), nativeCrc.crc32c(content));
  }
});

test("a block of 2 GiB is rejected before it is allocated", async () => {
  const block = Uint8Array.of(0, 0, 0, 0x80, 0x10, 65);
  assert.instance(await plainLz4.uncompress(block).catch((error) => error), Malformed);
});

test.run();
