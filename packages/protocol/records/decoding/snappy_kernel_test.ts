// The WebAssembly decoder against the JavaScript one, on generated and corrupted blocks.

import { type Random, seededRandom } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { NOT_DECODED, Workspace } from "../../plain/workspace.ts";
import { compress } from "../compression.ts";
import { xerialHeader } from "../framing.ts";
import { Decompressor } from "./decompressor.ts";
import { decodeSnappy } from "./frames.ts";
import type { DecodePayload } from "./kernel.ts";
import { createSnappyKernel } from "./snappy_kernel.ts";

const test = suite("records/decoding/snappy_kernel");
const SNAPPY = 2;
const MIB = 1024 * 1024;
const EXTREMES = [-1, -2, 2 ** 31, 2 ** 31 - 1, 2 ** 31 - 2, -MIB];

/** Any kind of element; a few have an invalid distance or length. */
function elementOf(random: Random, end: number): [bytes: number[], length: number] {
  const field = (valid: number, width: number) => {
    const value = EXTREMES[random.below(200)] ?? valid;
    return Array.from({ length: width }, (_, i) => (value >>> (8 * i)) & 255);
  };
  const kind = end === 0 ? 0 : random.below(4);
  if (kind === 0) {
    const width = random.below(2) * random.below(5);
    const last = random.below(width === 0 ? 60 : 256);
    const tag = (width === 0 ? last : 59 + width) << 2;
    return [[tag, ...field(last, width), ...random.bytes(last + 1)], last + 1];
  }
  const distance = random.below(2 + Math.min(end, random.below(2) ? 40 : 2000));
  const bits = random.below(kind === 1 ? 8 : 64);
  if (kind === 1) return [[((distance >> 8) << 5) | (bits << 2) | 1, distance & 255], bits + 4];
  return [[(bits << 2) | kind, ...field(distance, 2 * kind - 2)], bits + 1];
}

function blockOf(random: Random): Buffer {
  const bytes: number[] = [];
  let end = 0;
  for (let left = random.below(12); left > 0; left--) {
    const [element, length] = elementOf(random, end);
    bytes.push(...element);
    end += length;
  }
  bytes.unshift(128 | (end & 127), end >> 7);
  if (random.below(4) === 0) bytes[random.below(bytes.length)] = random.below(256);
  return Buffer.from(random.below(8) === 0 ? bytes.slice(0, random.below(bytes.length)) : bytes);
}

function framed(blocks: readonly Buffer[]): Buffer {
  const parts = blocks.flatMap((one) => [Buffer.of(0, 0, one.length >> 8, one.length & 255), one]);
  return Buffer.concat([xerialHeader(), ...parts]);
}

test("accepts the same payloads as the JavaScript decoder, with the same output", () => {
  const decode = createSnappyKernel() as DecodePayload;
  const space = new Workspace(MIB, MIB);
  const random = seededRandom(1);
  let accepted = 0;
  for (let i = 0; i < 10_000; i++) {
    const payload = i % 2 === 0 ? blockOf(random) : framed([blockOf(random), blockOf(random)]);
    space.load(payload);
    const length = decodeSnappy(space);
    const output = decode(payload);
    assert.is(output?.length ?? NOT_DECODED, length, `payload ${i}`);
    if (output === undefined) continue;
    assert.is(Buffer.compare(output, space.bytes.subarray(0, length)), 0, `payload ${i}`);
    accepted++;
    // A decoder that read the previous output would now differ.
    output.fill(0xa5);
  }
  assert.ok(accepted > 2000 && accepted < 8000, `${accepted} accepted`);
});

test("payloads beyond its memory are left to the JavaScript decoder", () => {
  const decode = createSnappyKernel() as DecodePayload;
  const decompressor = new Decompressor(new SimulatedClock());
  assert.is(decode(compress(SNAPPY, new Uint8Array(MIB)))?.length, MIB);
  for (const bytes of [new Uint8Array(MIB + 1), seededRandom(2).bytes(MIB / 2)]) {
    const payload = compress(SNAPPY, bytes);
    assert.is(decode(payload), undefined);
    assert.is(Buffer.compare(decompressor.decompress(SNAPPY, payload) ?? payload, bytes), 0);
  }
});

test.run();
