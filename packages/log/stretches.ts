// Stretches of a segment: whole batches one behind the other, and the places at which they end.
// With these, another thread can answer reads without looking at the bytes, which may be cut off
// any time.

import type { Lease } from "@odradek/base";
import type { Segment } from "./segments/segment.ts";

export interface StretchRequest {
  /** The stretch begins with the batch that contains this offset. */
  readonly offset: number;
  /** All records of the stretch are below this offset. */
  readonly upTo: number;
  readonly bytesMax: number;
  readonly batchesMax: number;
}

export interface Stretch {
  readonly lease: Lease;
  /**
   * Two numbers for each batch: its last offset, counted from the requested one, and the length of
   * the stretch up to the end of the batch.
   */
  readonly batches: Int32Array;
}

/** Returns undefined if there is no such batch. This is a lookup (`reading/cold.ts`). */
export function stretchOf(segment: Segment, request: StretchRequest): Stretch | undefined {
  const { offset, upTo, bytesMax, batchesMax } = request;
  const first = segment.locate(offset);
  if (first === undefined) return undefined;
  const batches: number[] = [];
  for (const { position, lastOffset, sizeBytes } of segment.places(first.position)) {
    const end = position + sizeBytes - first.position;
    if (lastOffset >= upTo || end > bytesMax || batches.length === 2 * batchesMax) break;
    batches.push(lastOffset - offset, end);
  }
  const length = batches.at(-1);
  if (length === undefined) return undefined;
  return { lease: segment.view(first.position, length), batches: Int32Array.from(batches) };
}
