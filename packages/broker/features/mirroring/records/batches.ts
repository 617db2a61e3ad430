// Turns the bytes of a source's response into batches that a mirror's log and its followers accept.
// Pure.

import { readMarker } from "@odradek/log/producers/markers";
import { type Batch, MAGIC, readBatches } from "@odradek/protocol/records/batch";
import { fillerBatches, GAP_MAX } from "@odradek/protocol/records/writing/fillers";
import { Malformed } from "@odradek/protocol/wire/malformed";
import { Halt } from "../context.ts";

export interface MirrorEnd {
  readonly endOffset: number;
  /** Where the copy begins. Fillers lead there, by which a later leader recognizes it. */
  readonly firstOffset: number;
  /** The source's high watermark. It limits base offsets, which the CRC does not cover. */
  readonly sourceEnd: number;
  /** The epoch of the last batch; -1 if there is none. */
  readonly lastEpoch: number;
  /** As `Mirror.firstEpoch`. */
  readonly firstEpoch: number;
}

/** It limits the fillers, each pair of which needs a segment. */
const OFFSET_MAX = 2 ** 43;

/**
 * Returns the complete batches, after any fillers that their offsets need. It raises a missing or
 * decreasing leader epoch in place, which the CRC does not cover. Throws Malformed and Halt.
 */
export function mirroredBatches(records: Uint8Array, end: MirrorEnd): Batch[] {
  const batches: Batch[] = [];
  let [next, epoch] = [end.endOffset, Math.max(0, end.lastEpoch)];
  for (const batch of readBatches(records)) {
    // Kafka reads the high watermark first, so later batches are normal. They are fetched again.
    if (Math.max(next, end.firstOffset) >= end.sourceEnd) break;
    if (batch.nextOffset > end.sourceEnd) {
      throw new Malformed(`The source's batch after offset ${next - 1} exceeds its high watermark`);
    }
    checkBatch(batch, next, end.firstEpoch);
    const isFar = batch.nextOffset - next > GAP_MAX;
    const filledTo = Math.min(batch.baseOffset, isFar ? Infinity : end.firstOffset);
    if (filledTo > next) batches.push(...fillers(next, filledTo, epoch));
    if (batch.magic === MAGIC && batch.leaderEpoch < epoch) batch.setLeaderEpoch(epoch);
    batches.push(batch);
    [next, epoch] = [batch.nextOffset, Math.max(epoch, batch.leaderEpoch)];
  }
  return batches;
}

function checkBatch(batch: Batch, next: number, firstEpoch: number): void {
  const name = (): string => `The source's batch at offset ${batch.headerOffset}`;
  if (batch.magic > MAGIC || batch.magic < 0 || !batch.isCrcValid()) {
    throw new Malformed(`${name()} fails its checksum`);
  }
  if (!batch.isFrom(next) || batch.baseOffset < next) {
    throw new Halt(`${name()} overlaps the records before offset ${next}`);
  }
  if (batch.leaderEpoch >= firstEpoch) {
    throw new Halt(`${name()} has leader epoch ${batch.leaderEpoch}; the limit is ${firstEpoch}`);
  }
  if (!Number.isSafeInteger(batch.producerId)) {
    throw new Halt(`${name()} has a producer id of 2^53 or more, which is not supported`);
  }
  readMarker(batch);
}

/** As `fillerBatches`, for an offset that a source has chosen. Throws Halt. */
export function fillers(from: number, to: number, leaderEpoch: number): Batch[] {
  if (to > OFFSET_MAX) throw new Halt(`The source skips to offset ${to}; the limit is 2^43`);
  return [...fillerBatches(from, to, leaderEpoch)];
}
