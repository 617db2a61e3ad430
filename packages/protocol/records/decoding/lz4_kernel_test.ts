// The WebAssembly decoder against the JavaScript one, on generated and corrupted blocks.

import { type Random, seededRandom } from "@odradek/base";
import { SimulatedClock } from "@odradek/base/testing/simulated_clock";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { NOT_DECODED, Workspace } from "../../plain/workspace.ts";
import { compress } from "../compression.ts";
import { lz4Header } from "../framing.ts";
import { Decompressor } from "./decompressor.ts";
import { decodeLz4Frame } from "./frames.ts";
import type { DecodePayload } from "./kernel.ts";
import { createLz4Kernel } from "./lz4_kernel.ts";

const test = suite("records/decoding/lz4_kernel");
const LZ4 = 3;
const MIB = 1024 * 1024;

function extension(length: number): number[] {
  if (length < 15) return [];
  return [...new Array(Math.floor((length - 15) / 255)).fill(255), (length - 15) % 255];
}

/** Sequences of any lengths and distances; a few distances are 0 or reach too far back. */
function blockOf(random: Random): Buffer {
  const length = () => random.below([3, 17, 40, 600, 40_000][random.below(5)] as number);
  const bytes: number[] = [];
  let end = 0;
  for (let left = random.below(8); left >= 0; left--) {
    const [literals, match] = [length() % 1000, left === 0 ? 0 : length()];
    bytes.push((Math.min(literals, 15) << 4) | Math.min(match, 15), ...extension(literals));
    bytes.push(...random.bytes(literals));
    end += literals;
    const distance = random.below(2 + Math.min(end, random.below(2) ? 40 : 65_000));
    if (left > 0) bytes.push(distance & 255, distance >> 8, ...extension(match));
    end += match + 4;
  }
  if (random.below(8) === 0) bytes[random.below(bytes.length)] = random.below(256);
  return Buffer.from(random.below(8) === 0 ? bytes.slice(0, random.below(bytes.length)) : bytes);
}

function frameOf(blocks: readonly Buffer[]): Buffer {
  const parts = blocks.flatMap((block) => [
    Buffer.from(Uint32Array.of(block.length).buffer),
    block,
  ]);
  return Buffer.concat([lz4Header(), ...parts, Buffer.alloc(4)]);
}

test("accepts the same frames as the JavaScript decoder, with the same output", () => {
  const decode = createLz4Kernel() as DecodePayload;
  const space = new Workspace(MIB, MIB);
  const random = seededRandom(1);
  let accepted = 0;
  for (let i = 0; i < 10_000; i++) {
    const frame = frameOf(Array.from({ length: 1 + random.below(2) }, () => blockOf(random)));
    space.load(frame);
    const length = decodeLz4Frame(space);
    const output = decode(frame);
    assert.is(output?.length ?? NOT_DECODED, length, `frame ${i}`);
    if (output === undefined) continue;
    assert.is(Buffer.compare(output, space.bytes.subarray(0, length)), 0, `frame ${i}`);
    accepted++;
    // A decoder that read the previous output would now differ.
    output.fill(0xa5);
  }
  assert.ok(accepted > 2000 && accepted < 8000, `${accepted} accepted`);
});

test("payloads beyond its memory are left to the JavaScript decoder", () => {
  const decode = createLz4Kernel() as DecodePayload;
  const decompressor = new Decompressor(new SimulatedClock());
  assert.is(decode(compress(LZ4, new Uint8Array(MIB)))?.length, MIB);
  for (const bytes of [new Uint8Array(MIB + 1), seededRandom(2).bytes(MIB / 2)]) {
    const payload = compress(LZ4, bytes);
    assert.is(decode(payload), undefined);
    assert.is(Buffer.compare(decompressor.decompress(LZ4, payload) ?? payload, bytes), 0);
  }
});

test.run();
