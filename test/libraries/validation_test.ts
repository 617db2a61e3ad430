// Batches that a consumer cannot read are rejected on every decoder path, and stay readable once
// stored. `scripts/run.ts library-peers` gives generated batches to the real consumers.

import { seededRandom } from "@odradek/base";
import { plainLz4 } from "@odradek/protocol/plain/libraries";
import { Batch } from "@odradek/protocol/records/batch";
import { buildBatch } from "@odradek/protocol/records/builder";
import { compress, decompress } from "@odradek/protocol/records/compression";
import { lz4Header, withLz4Checksum } from "@odradek/protocol/records/framing";
import { readRecords } from "@odradek/protocol/records/record";
import { unpack } from "@odradek/protocol/records/unpacking";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { generateBatch, littleEndian, lz4BlockEnding, withPayload } from "./batches.ts";
import { acceptance } from "./validation.ts";

const test = suite("validation of compressed batches");
const [GZIP, SNAPPY, LZ4, ZSTD] = [1, 2, 3, 4];

const zeros = (length: number): Batch =>
  new Batch(buildBatch([{ value: new Uint8Array(length) }], { timestamp: 1000 }));
const small = zeros(100);
const fullBlock = zeros(65_525);
const join = (...parts: Uint8Array[]): Uint8Array => Buffer.concat(parts);

function lz4(plain: Batch, [match, literals]: [number, number], header = lz4Header()): Batch {
  const block = lz4BlockEnding(plain.payload, { match, literals });
  return withPayload(plain, LZ4, join(header, littleEndian(block.length), block, littleEndian(0)));
}

function changed(codec: number, change: (payload: Uint8Array) => Uint8Array): Batch {
  return withPayload(small, codec, change(compress(codec, small.payload)));
}

function twoFrames(codec: number, at: number): Batch {
  const parts = [small.payload.subarray(0, at), small.payload.subarray(at)];
  return withPayload(small, codec, join(...parts.map((part) => compress(codec, part))));
}

function zstdWithEmptyBlock(declaredBytes: number, descriptors = "8050"): Batch {
  const { payload } = fullBlock;
  const header = join(Uint8Array.fromHex(`28b52ffd${descriptors}`), littleEndian(declaredBytes));
  const blocks = join(littleEndian(payload.length << 3, 3), payload, littleEndian(1, 3));
  return withPayload(fullBlock, ZSTD, join(header, blocks));
}

const padded = (payload: Uint8Array): Uint8Array => join(payload, new Uint8Array(4));

const CASES: readonly [name: string, batch: Batch, isAccepted: boolean][] = [
  ["lz4 with five last literals", lz4(small, [4, 5]), true],
  ["lz4 with four last literals", lz4(small, [9, 4]), false],
  ["lz4 without last literals", lz4(small, [14, 0]), false],
  ["lz4 with a match 12 bytes before the block size", lz4(fullBlock, [7, 5]), true],
  ["lz4 with a match 11 bytes before the block size", lz4(fullBlock, [6, 5]), false],
  ["lz4 with linked blocks", lz4(small, [7, 5], withLz4Checksum(lz4Header().with(4, 0x40))), false],
  ["lz4 with a second frame", twoFrames(LZ4, small.payload.length), false],
  ["gzip with padding", changed(GZIP, padded), true],
  ["gzip with two members", twoFrames(GZIP, 50), false],
  ["gzip with an empty first member", twoFrames(GZIP, 0), false],
  ["snappy with framing version 0", changed(SNAPPY, (payload) => payload.with(11, 0)), false],
  ["zstd with two frames", twoFrames(ZSTD, 50), true],
  ["zstd with padding", changed(ZSTD, padded), false],
  ["zstd with an empty last block", zstdWithEmptyBlock(65_536), true],
  ["zstd with an empty last block and a wrong size", zstdWithEmptyBlock(2_000_000), false],
  ["zstd in a single segment with an empty last block", zstdWithEmptyBlock(65_536, "a0"), true],
  ["zstd in a single segment with a wrong size", zstdWithEmptyBlock(2_000_000, "a0"), false],
];

async function assertReadable(batch: Batch): Promise<void> {
  const { codec, payload } = batch;
  assert.is([...readRecords(batch)].length, 1);
  const content = Buffer.from(decompress(codec, payload));
  assert.ok(content.equals(join(...(await Array.fromAsync(unpack(codec, payload))))));
  if (codec === LZ4) assert.ok(content.equals(plainLz4.decompressFrameSync(payload)));
}

for (const [name, batch, isAccepted] of CASES) {
  test(`${name} is ${isAccepted ? "accepted" : "rejected"}, and readable if stored`, async () => {
    assert.equal(await acceptance(batch), [isAccepted, isAccepted, isAccepted]);
    await assertReadable(batch);
  });
}

test("a key, value or header value of length -2 is rejected, and readable if stored", async () => {
  const [MINUS_ONE, MINUS_TWO] = [1, 3];
  for (const length of [8, 300_000]) {
    const headers = [null, new Uint8Array(length), null].map((value) => ({ key: "h", value }));
    const plain = new Batch(buildBatch([{ headers }], { timestamp: 1000 }));
    const nulls = [...plain.payload.keys().filter((at) => plain.payload[at] === MINUS_ONE)];
    assert.is(nulls.length, 4);
    for (const at of nulls) {
      const batch = withPayload(plain, 0, plain.payload.with(at, MINUS_TWO));
      assert.equal(await acceptance(batch), [false, false, false]);
      await assertReadable(batch);
    }
  }
});

test("all decoder paths agree on generated batches, and accepted ones are readable", async () => {
  const random = seededRandom(1);
  let accepted = 0;
  for (let i = 0; i < 200; i++) {
    const batch = generateBatch(random);
    const [first, ...others] = await acceptance(batch);
    assert.equal(others, [first, first], `batch ${i}`);
    if (first) await assertReadable(batch);
    accepted += Number(first);
  }
  assert.ok(accepted > 50 && accepted < 150, `${accepted} accepted`);
});

test.run();
