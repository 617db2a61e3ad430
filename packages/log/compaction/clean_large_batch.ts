// As `cleanBatch`, of a batch that unpacks to more than is held: it is read twice, first to see
// what stays.

import type { Batch } from "@odradek/protocol/records/batch";
import { DECOMPRESSED_BYTES_MAX } from "@odradek/protocol/records/compression";
import { readLargeBatch } from "@odradek/protocol/records/large_batch";
import { Packer } from "@odradek/protocol/records/unpacking";
import { type BatchFate, emptied, horizonOf, withRecords } from "./clean_batch.ts";
import { type CleanTerms, copyRecords, Sieve, timestampShift } from "./raw_records.ts";

const SOME = new Uint8Array(0);

/** Undefined: nothing of it stays. */
export async function cleanLargeBatch(
  batch: Batch,
  { keepsHeader }: BatchFate,
  terms: CleanTerms,
): Promise<Batch | undefined> {
  const sieve = new Sieve(batch, terms);
  /** For each record too large to buffer, whether it is retained. */
  const large: boolean[] = [];
  for await (const some of readLargeBatch(batch)) {
    if (some instanceof Uint8Array) sieve.keptPositions(some);
    else {
      const { offsetDelta, timestampDelta } = some;
      const key = await some.key();
      const value = (await some.hasValue()) ? SOME : null;
      large.push(sieve.keeps({ offsetDelta, timestampDelta, key, value }));
    }
  }
  if (sieve.keptCount === 0) return keepsHeader ? emptied(batch) : undefined;
  const horizonMs = horizonOf(batch, sieve, terms);
  const isWhole = sieve.keptCount === batch.recordCount;
  if (isWhole && horizonMs === batch.deleteHorizonMs) return batch;
  const baseTimestamp = horizonMs ?? sieve.firstTimestamp ?? batch.baseTimestamp;
  using packer = new Packer(batch.codec, { bytesMax: DECOMPRESSED_BYTES_MAX });
  const shift = timestampShift(batch, baseTimestamp);
  const again = new Sieve(batch, terms);
  for await (const some of readLargeBatch(batch)) {
    if (some instanceof Uint8Array) {
      await packer.write(copyRecords(some, again.keptPositions(some), shift));
    } else if (large.shift() === true) {
      const timestampDelta = BigInt.asIntN(64, some.exactTimestampDelta + shift);
      for await (const part of some.parts(timestampDelta)) await packer.write(part);
    }
  }
  const payload = await packer.finish();
  // What it was made of was no larger.
  if (payload === undefined) return batch;
  return withRecords(batch, payload, { sieve, horizonMs, baseTimestamp });
}
