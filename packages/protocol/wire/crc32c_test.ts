// Compares the CRC-32C of long inputs, which are shortened first, with a table-driven one.

import { createHash } from "node:crypto";
import * as fc from "fast-check";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { crcOf } from "../plain/crc.ts";
import { crc32c } from "./crc32c.ts";
import { createShorten, type Shorten } from "./crc32c_folding.ts";
import { useKernelWarnings } from "./wasm.ts";

const tableCrc = crcOf(0x82f6_3b78);
const reference = (bytes: Uint8Array) => tableCrc(bytes) >>> 0;
const NOISE = createHash("shake128", { outputLength: 2 ** 21 })
  .update("noise")
  .digest();

test("shortening keeps the checksum at every alignment and around the ends of chunks", () => {
  const shorten = createShorten() as Shorten;
  for (const around of [4096 + 20, 2 * 3344, 3344 + 24_576, 2 * 3344 + 24_576, 3344 + 49_152]) {
    for (let length = around - 20; length <= around + 20; length++) {
      const bytes = NOISE.subarray(length % 17).subarray(0, length);
      const short = shorten(bytes);
      assert.ok(short.length < 4096);
      assert.is(reference(short), reference(bytes), `${length} bytes`);
    }
  }
});

test("inputs of any length have the reference's checksum", async () => {
  const size = fc.nat(2 ** 20);
  const property = fc.property(size, size, (start, length) => {
    const bytes = NOISE.subarray(start, start + length);
    assert.is(crc32c(bytes), reference(bytes));
  });
  await fc.assert(property, { seed: 1, numRuns: 60 });
});

test("constant inputs and shared memory have the reference's checksum", () => {
  for (const byte of [0, 0xff]) {
    const bytes = new Uint8Array(new SharedArrayBuffer(100_003)).fill(byte);
    assert.is(crc32c(bytes), reference(bytes));
    bytes.set(NOISE.subarray(0, bytes.length));
    assert.is(crc32c(bytes.subarray(3)), reference(bytes.subarray(3)));
  }
});

test("without WebAssembly there is no shortening, and a warning", () => {
  const { Module } = WebAssembly;
  const warnings = [] as string[];
  useKernelWarnings((message) => warnings.push(message));
  try {
    Object.assign(WebAssembly, { Module: undefined });
    assert.is(createShorten(), undefined);
    assert.is(warnings.length, 1);
    assert.match(
      warnings.join(),
      /^The CRC-32C .* WebAssembly is unavailable: .*constructor.*ulimit/,
    );
  } finally {
    useKernelWarnings(undefined);
    Object.assign(WebAssembly, { Module });
  }
});

test.run();
