// Overwrites the damaged ranges of a segment with another replica's batches. Replicas store the
// same bytes, so positions and indexes stay valid, and a crash leaves the segment no worse than it
// was.

import type { DataFile } from "@odradek/base";
import type { Batch } from "@odradek/protocol/records/batch";
import type { DamagedRange } from "./verify_job.ts";

export interface SegmentPatch {
  readonly range: DamagedRange;
  /** The other replica's batches for the offsets of the range, with valid CRCs. */
  readonly batches: readonly Batch[];
}

/** The position of the CRC within a batch, and its size. */
const CRC_POSITION = 17;
const CRC_BYTES = 4;

/** Returns false, and writes nothing, if any patch does not hold the batches that were damaged. */
export async function applyPatches(
  file: DataFile,
  patches: readonly SegmentPatch[],
  { isCompacted }: { readonly isCompacted: boolean },
): Promise<boolean> {
  for (const patch of patches) {
    if (!fits(patch) || (isCompacted && !(await hasSameCrcs(file, patch)))) return false;
  }
  for (const { range, batches } of patches) {
    file.write(
      batches.map(({ bytes }) => bytes),
      range.position,
    );
  }
  await file.sync();
  return true;
}

function fits({ range, batches }: SegmentPatch): boolean {
  const sizeBytes = batches.reduce((sum, { bytes }) => sum + bytes.length, 0);
  return (
    sizeBytes === range.endPosition - range.position &&
    batches.every((batch) => batch.isFrom(range.offset) && batch.nextOffset <= range.endOffset)
  );
}

/**
 * Replicas are compacted independently, so batches of the right size may hold other records. Mixing
 * those in could bring back a key whose tombstone this replica has already removed.
 */
async function hasSameCrcs(file: DataFile, { range, batches }: SegmentPatch): Promise<boolean> {
  const stored = await file.read(range.position, range.endPosition - range.position);
  let at = CRC_POSITION;
  for (const { bytes } of batches) {
    for (let i = 0; i < CRC_BYTES; i++) {
      if (stored[at + i] !== bytes[CRC_POSITION + i]) return false;
    }
    at += bytes.length;
  }
  return true;
}
