// One pass over many batches finds what a CRC of each would.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { writeHeader } from "./batch.ts";
import { consumeCrcs } from "./batch_crcs.ts";

const test = suite("records/batch_crcs");

const HEADER = {
  baseOffset: 7,
  leaderEpoch: 3,
  codec: 0,
  timestampType: "CreateTime",
  isTransactional: true,
  isControl: false,
  baseTimestamp: 1000,
  maxTimestamp: 1000,
  producerId: 5,
  producerEpoch: 0,
  baseSequence: 0,
  lastOffsetDelta: 0,
  recordCount: 1,
} as const;
const CRC_AT = 17;

function batches(sizes: readonly number[]): Uint8Array[] {
  return sizes.map((size) => {
    const bytes = Uint8Array.from({ length: size }, (_, i) => i * 31 + size);
    writeHeader(bytes, HEADER);
    return bytes;
  });
}

test("valid batches pass, also enough of them for the CRC of long inputs", () => {
  for (const sizes of [[61], [61, 61], [70, 40_001, 63], new Array<number>(1000).fill(99)]) {
    assert.ok(consumeCrcs(Buffer.concat(batches(sizes))), `${sizes.length} batches`);
  }
});

test("every flipped bit of a CRC or of the bytes that it covers fails", () => {
  const parts = batches([61, 75, 64]);
  for (const part of parts) {
    for (let bit = CRC_AT * 8; bit < part.length * 8; bit++) {
      const flip = () => (part[bit >> 3] = (part[bit >> 3] as number) ^ (1 << (bit & 7)));
      flip();
      assert.not.ok(consumeCrcs(Buffer.concat(parts)), `bit ${bit} of ${part.length} bytes`);
      flip();
    }
  }
});

test.run();
