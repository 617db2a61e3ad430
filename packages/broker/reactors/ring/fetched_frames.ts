// What a fetch is answered, as a frame. Fetched bytes stay where they are mapped, and their place
// goes over; those that have none go over themselves, and are copied out of the ring at once: who
// sends them may take long, and would hold up everything behind them.

import { assert, type MappedPlace, nodeId } from "@odradek/base";
import type { AbortedTransaction, EpochEnd } from "@odradek/log";
import { isRefused, type Refused } from "../../calls/refused.ts";
import type { FetchAnswer } from "../../partitions/service.ts";
import type { FlatReader, FlatWriter } from "./flat_fields.ts";
import {
  FRAME,
  type FrameOutput,
  isFlat,
  REFUSED,
  readRefused,
  refusedBytes,
  writeRefused,
} from "./frames.ts";

/** A lease of the other reactor: by place, or its bytes where they have none. */
export interface LentPlace {
  readonly lent: number;
  readonly place: MappedPlace | undefined;
  readonly bytes: Uint8Array | undefined;
}

/** An answer as it goes over. */
export interface FetchedPart extends Omit<FetchAnswer, "lease"> {
  readonly lease: LentPlace | undefined;
}

export type FetchedParts = readonly (FetchedPart | Refused)[];

const PLACE = 2;
const BYTES = 4;
const ABORTED = 8;
const DIVERGING = 16;
const NEARER = 32;

const ANSWER_BYTES = 1 + 4 * 8 + 5 * 8 + 4 + 4 + 12 + 4;
const ABORTED_BYTES = 4 * 8;

/** False: something in it has no flat fields, and nothing was written. */
export function writeFetched(output: FrameOutput, id: number, parts: FetchedParts): boolean {
  let bytesMax = 1 + 8 + 4;
  for (const part of parts) {
    if (isRefused(part) ? !isFlat(part) : part.remote !== undefined) return false;
    bytesMax += isRefused(part) ? refusedBytes(part) : partBytes(part);
  }
  const to = output.begin(bytesMax);
  to.byte(FRAME.fetched);
  to.number(id);
  to.int(parts.length);
  for (const part of parts) {
    if (isRefused(part)) writeRefused(to, part);
    else writePart(to, part);
  }
  output.end();
  return true;
}

function partBytes({ lease, aborted }: FetchedPart): number {
  return ANSWER_BYTES + (lease?.bytes?.length ?? 0) + (aborted?.length ?? 0) * ABORTED_BYTES;
}

function writePart(to: FlatWriter, part: FetchedPart): void {
  const { lease, aborted, diverging, nearer } = part;
  let flags = lease === undefined ? 0 : lease.place === undefined ? BYTES : PLACE;
  if (aborted !== undefined) flags |= ABORTED;
  if (diverging !== undefined) flags |= DIVERGING;
  if (nearer !== undefined) flags |= NEARER;
  to.byte(flags);
  to.number(part.highWatermark);
  to.number(part.lastStableOffset);
  to.number(part.logStartOffset);
  to.number(part.sizeBytes);
  if (lease !== undefined) writeLease(to, lease);
  if (aborted !== undefined) writeAborted(to, aborted);
  if (diverging !== undefined) {
    to.int(diverging.epoch);
    to.number(diverging.endOffset);
  }
  if (nearer !== undefined) to.int(nearer);
}

function writeLease(to: FlatWriter, { lent, place, bytes }: LentPlace): void {
  to.number(lent);
  if (place === undefined) {
    assert(bytes !== undefined, "A leased range has an address or bytes");
    return to.bytes(bytes);
  }
  to.number(place.window);
  to.number(place.windowLength);
  to.number(place.start);
  to.number(place.length);
}

function writeAborted(to: FlatWriter, aborted: readonly AbortedTransaction[]): void {
  to.int(aborted.length);
  for (const { producerId, firstOffset, lastOffset, lastStableOffset } of aborted) {
    to.number(producerId);
    to.number(firstOffset);
    to.number(lastOffset);
    to.number(lastStableOffset);
  }
}

/** Behind the id. */
export function readFetched(from: FlatReader): FetchedParts {
  const parts: (FetchedPart | Refused)[] = [];
  for (let left = from.int(); left > 0; left--) {
    const flags = from.byte();
    parts.push(flags & REFUSED ? readRefused(from, flags) : readPart(from, flags));
  }
  return parts;
}

function readPart(from: FlatReader, flags: number): FetchedPart {
  const highWatermark = from.number();
  const lastStableOffset = from.number();
  const logStartOffset = from.number();
  const sizeBytes = from.number();
  const lease = flags & (PLACE | BYTES) ? readLease(from, flags) : undefined;
  const aborted = flags & ABORTED ? readAborted(from) : undefined;
  const diverging: EpochEnd | undefined =
    flags & DIVERGING ? { epoch: from.int(), endOffset: from.number() } : undefined;
  const nearer = flags & NEARER ? nodeId(from.int()) : undefined;
  return {
    highWatermark,
    lastStableOffset,
    logStartOffset,
    lease,
    sizeBytes,
    aborted,
    diverging,
    nearer,
  };
}

function readLease(from: FlatReader, flags: number): LentPlace {
  const lent = from.number();
  if (flags & BYTES) return { lent, place: undefined, bytes: from.bytes().slice() };
  const window = from.number();
  const windowLength = from.number();
  const start = from.number();
  const place = { window, windowLength, start, length: from.number() };
  return { lent, place, bytes: undefined };
}

function readAborted(from: FlatReader): AbortedTransaction[] {
  const aborted: AbortedTransaction[] = [];
  for (let left = from.int(); left > 0; left--) {
    aborted.push({
      producerId: from.number(),
      firstOffset: from.number(),
      lastOffset: from.number(),
      lastStableOffset: from.number(),
    });
  }
  return aborted;
}
