// The reusing decoders of all four codecs against the libraries behind `compression.ts`.

import { createRequire } from "node:module";
import { constants, deflateRawSync, gzipSync, zstdCompressSync } from "node:zlib";
import { type Random, seededRandom } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { NOT_DECODED, Workspace } from "@odradek/protocol/plain/workspace";
import { CODECS, compress, decompress } from "@odradek/protocol/records/compression";
import {
  type Decoder,
  Decompressor,
  RELEASE_MS,
} from "@odradek/protocol/records/decoding/decompressor";
import { decodeLz4Frame, decodeSnappy } from "@odradek/protocol/records/decoding/frames";
import { AT_ONCE_BYTES_MAX } from "@odradek/protocol/records/record";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { nativeDecoders } from "./decoders.ts";
import { gzipDecoder } from "./gzip.ts";
import { zstdDecoder } from "./zstd.ts";

const test = suite("reusing decoders");
const require = createRequire(import.meta.url);
const lz4 = require("lz4-napi") as typeof import("lz4-napi");
const snappy = require("snappy") as typeof import("snappy");

const [GZIP, SNAPPY, LZ4, ZSTD] = [1, 2, 3, 4];
const COMPRESSING = [GZIP, SNAPPY, LZ4, ZSTD];

function decompressor(clock = new SimulatedClock()): Decompressor {
  return new Decompressor(clock, nativeDecoders(assert.unreachable));
}

/** Literals of any length, and repetitions of any length and distance. */
function content(random: Random, lengthMax: number): Buffer {
  const bytes = Buffer.alloc(random.below(1 + random.below(lengthMax)));
  const runMax = [4, 20, 300, 3000][random.below(4)] as number;
  for (let at = 0; at < bytes.length;) {
    const end = Math.min(bytes.length, at + 1 + random.below(runMax));
    const distance = random.below(1 + Math.min(at, 2 ** random.below(18)));
    for (; at < end; at++) {
      bytes[at] = distance === 0 ? random.below(256) : bytes.readUint8(at - distance);
    }
  }
  return bytes;
}

/** Compresses with any of the options that clients use. */
function payloadOf(codec: number, bytes: Buffer, random: Random): Buffer {
  const flip = (): boolean => random.below(2) === 0;
  if (codec === GZIP) return gzipSync(bytes, { level: random.below(7) });
  if (codec === SNAPPY) {
    return flip() ? snappy.compressSync(bytes) : Buffer.from(compress(SNAPPY, bytes));
  }
  if (codec === LZ4) {
    return lz4.compressFrameSync(bytes, { contentChecksum: flip(), blockChecksums: flip() });
  }
  const params = {
    [constants.ZSTD_c_windowLog]: 10 + random.below(12),
    [constants.ZSTD_c_checksumFlag]: flip(),
    [constants.ZSTD_c_contentSizeFlag]: flip(),
  };
  return zstdCompressSync(bytes, { params });
}

function corrupted(payload: Buffer, random: Random): Buffer {
  const bytes = Buffer.from(payload);
  const kind = random.below(8);
  if (kind === 0) return bytes.subarray(0, random.below(bytes.length));
  if (kind === 1) return Buffer.concat([bytes, random.below(2) ? bytes : random.bytes(3)]);
  const at = random.below(kind === 2 ? Math.min(24, bytes.length) : bytes.length);
  bytes[at] = kind === 3 ? 255 : bytes.readUint8(at) ^ (1 << random.below(8));
  return bytes;
}

const isSame = (a: Uint8Array | undefined, b: Uint8Array): boolean =>
  a !== undefined && Buffer.compare(a, b) === 0;

for (const codec of COMPRESSING) {
  test(`${CODECS[codec]}: decodes valid payloads, and accepts only what the library does`, () => {
    const random = seededRandom(codec);
    const subject = decompressor();
    let rejected = 0;
    for (let i = 0; i < 150; i++) {
      const bytes = content(random, i % 25 === 0 ? 300_000 : 4000);
      const payload = payloadOf(codec, bytes, random);
      assert.ok(isSame(subject.decompress(codec, payload), bytes), `payload ${i}`);
      for (let j = 0; j < 20; j++) {
        const corrupt = corrupted(payload, random);
        const result = subject.decompress(codec, corrupt);
        if (result === undefined) rejected++;
        else assert.ok(isSame(result, decompress(codec, corrupt)), `payload ${i}, change ${j}`);
        // A failure leaves nothing behind in the context.
        if (j % 4 === 0) assert.ok(isSame(subject.decompress(codec, payload), bytes));
      }
    }
    assert.ok(rejected > 500, `${rejected} rejected`);
  });

  test(`${CODECS[codec]}: neither exceeds the output limit nor depends on stale bytes`, () => {
    const decoders: Decoder[] = [
      gzipDecoder(),
      { decode: decodeSnappy },
      { decode: decodeLz4Frame },
      zstdDecoder(),
    ];
    const decoder = decoders[codec - 1] as Decoder;
    const random = seededRandom(10 + codec);
    for (let i = 0; i < 400; i++) {
      const bytes = content(random, 3000);
      const valid = payloadOf(codec, bytes, random);
      const payload = i % 2 === 0 ? valid : corrupted(valid, random);
      const limit = Math.max(0, bytes.length - ([0, 1, 40, 1000][random.below(4)] as number));
      const [first, second] = [0, 0xa5].map((stale) => {
        const space = new Workspace(limit, payload.length);
        space.bytes.fill(stale);
        space.load(payload);
        const length = decoder.decode(space);
        // JavaScript decoders may use the first half of the padding.
        const untouched = limit + (codec === GZIP || codec === ZSTD ? 0 : 32);
        assert.ok(space.bytes.subarray(untouched, space.inputStart).every((b) => b === stale));
        assert.ok(isSame(space.bytes.subarray(space.inputStart, space.inputEnd), payload));
        assert.ok(length <= limit);
        return length === NOT_DECODED ? undefined : space.bytes.toHex().slice(0, 2 * length);
      });
      assert.is(first, second);
      if (payload === valid) assert.is(first !== undefined, limit === bytes.length);
    }
    decoder.release?.();
  });

  test(`${CODECS[codec]}: decodes up to the limit, and releases that memory later`, async () => {
    const clock = new SimulatedClock();
    const subject = decompressor(clock);
    const small = compress(codec, Buffer.from("small"));
    const kept = subject.decompress(codec, small);
    await clock.runUntil(RELEASE_MS);
    assert.is(subject.decompress(codec, small)?.buffer, kept?.buffer);
    const large = subject.decompress(codec, compress(codec, new Uint8Array(AT_ONCE_BYTES_MAX)));
    assert.is(large?.length, AT_ONCE_BYTES_MAX);
    const bomb = compress(codec, new Uint8Array(AT_ONCE_BYTES_MAX + 1));
    assert.is(subject.decompress(codec, bomb), undefined);
    await clock.runUntil(2 * RELEASE_MS);
    assert.is(large?.buffer.byteLength, 0);
    assert.ok(isSame(subject.decompress(codec, small), Buffer.from("small")));
  });
}

test("gzip: a payload cannot refer to the output of an earlier one", () => {
  const subject = decompressor();
  const secret = Buffer.from("the records of another client");
  const valid = gzipSync(secret);
  // A truncated stream makes zlib save its window.
  assert.is(subject.decompress(GZIP, valid.subarray(0, -8)), undefined);
  const body = deflateRawSync(secret, { dictionary: secret });
  const payload = Buffer.concat([valid.subarray(0, 10), body, valid.subarray(-8)]);
  assert.is(subject.decompress(GZIP, payload), undefined);
});

test("zstd: a larger window of an earlier frame does not widen that of the next", () => {
  const subject = decompressor();
  const history = seededRandom(1).bytes(50_000);
  // Blocks of at most 1 KB, of which the last refers 50 KB back.
  const frame = (window: number): Buffer => {
    const header = Uint8Array.of(0x28, 0xb5, 0x2f, 0xfd, 0, window);
    const blocks = Array.from({ length: 50 }, (_, i) => [
      Uint8Array.of((1000 << 3) & 0xff, 1000 >> 5, 0),
      history.subarray(1000 * i, 1000 * (i + 1)),
    ]);
    // One sequence with run-length tables: no literals, 34 bytes from offset 2^15 + 17,232 - 3.
    const last = Uint8Array.of((8 << 3) | 0b101, 0, 0, 0, 1, 0x54, 0, 15, 31, 0x50, 0xc3);
    return Buffer.concat([header, ...blocks.flat(), last]);
  };
  const [large, small] = [frame(10 << 3), frame(0)];
  assert.ok(isSame(subject.decompress(ZSTD, large), decompress(ZSTD, large)));
  assert.throws(() => decompress(ZSTD, small));
  assert.is(subject.decompress(ZSTD, small), undefined);
});

test("snappy: decodes the four-byte distances that the library never writes", () => {
  const block = (distance: number): Buffer => {
    const bytes = Buffer.from([8, 2 << 2, 1, 2, 3, (4 << 2) | 3, 0, 0, 0, 0]);
    bytes.writeUInt32LE(distance, 6);
    return bytes;
  };
  const subject = decompressor();
  assert.ok(isSame(subject.decompress(SNAPPY, block(3)), decompress(SNAPPY, block(3))));
  for (const distance of [0, 4, 2 ** 16 + 3, 2 ** 31, 2 ** 32 - 1]) {
    assert.is(subject.decompress(SNAPPY, block(distance)), undefined);
  }
});

test("a codec without a decoder is left to the caller", () => {
  const subject = new Decompressor(new SimulatedClock(), { zstd: () => undefined });
  for (const codec of [GZIP, ZSTD]) {
    assert.is(subject.decompress(codec, compress(codec, Buffer.from("a"))), undefined);
  }
  assert.is(subject.decompress(7, Buffer.from("a")), undefined);
});

test.run();
