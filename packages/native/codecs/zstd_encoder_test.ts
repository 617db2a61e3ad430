// Frames from a reused zstd context, read by `node:zlib`.

import { zstdDecompressSync } from "node:zlib";
import { seededRandom } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { compressTransiently, useZstdEncoder } from "@odradek/protocol/records/compression";
import { RELEASE_MS } from "@odradek/protocol/records/decoding/decompressor";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { NativeZstdEncoder } from "./zstd_encoder.ts";

const test = suite("zstd encoder");
const ZSTD = 4;
const TEXT = Buffer.from(Array.from({ length: 3000 }, (_, i) => `offset ${i * i}`).join());

test("each frame is independent, at any size and level, also after a release", async () => {
  const clock = new SimulatedClock();
  const encoder = new NativeZstdEncoder(clock, assert.unreachable);
  const inputs = [TEXT, TEXT.subarray(9), new Uint8Array(0), seededRandom(1).bytes(300_000), TEXT];
  for (const level of [-131_072, 3, 22]) {
    for (const bytes of inputs) {
      assert.ok(zstdDecompressSync(encoder.encode(bytes, level) as Uint8Array).equals(bytes));
    }
    const buffer = encoder.encode(TEXT, 1)?.buffer;
    assert.ok(encoder.encode(TEXT, 1)?.buffer === buffer);
    await clock.runUntil(clock.monotonic() + RELEASE_MS);
    assert.ok(encoder.encode(TEXT, 1)?.buffer !== buffer);
  }
});

test("compressTransiently passes the level, and falls back if the encoder fails", () => {
  const native = new NativeZstdEncoder(new SimulatedClock(), assert.unreachable);
  const sizeAt = (level: number) => compressTransiently(ZSTD, TEXT, { level }).length;
  try {
    for (const encoder of [native, { encode: () => undefined }]) {
      useZstdEncoder(encoder);
      assert.ok(sizeAt(9) < sizeAt(-5));
      assert.ok(zstdDecompressSync(compressTransiently(ZSTD, TEXT, {})).equals(TEXT));
    }
  } finally {
    useZstdEncoder(undefined);
  }
});

test.run();
