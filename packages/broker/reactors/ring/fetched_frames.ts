// What a fetch is answered, as a frame. Fetched bytes stay where they are mapped, and their place
// goes over; those that have none go over themselves, and are copied out of the ring at once: who
// sends them may take long, and would hold up everything behind them.

import { assert, type MappedPlace, nodeId } from "@odradek/base";
import type { AbortedTransaction, EpochEnd } from "@odradek/log";
import { isRefused, type Refused } from "../../calls/refused.ts";
import type { LentPartition, LentStretch } from "../../partitions/serving/lent.ts";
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
  /**
   * What else this reactor learns of the partition. `lease` is that of the stretch if there is one.
   */
  readonly lent?: SentPartition | undefined;
}

export interface SentPartition extends Omit<LentPartition, "stretch"> {
  readonly stretch: Omit<LentStretch, "lease"> | undefined;
}

export type FetchedParts = readonly (FetchedPart | Refused)[];

const PLACE = 2;
const BYTES = 4;
const ABORTED = 8;
const DIVERGING = 16;
const NEARER = 32;
const LENT = 64;
const STRETCH = 128;

const ANSWER_BYTES = 1 + 4 * 8 + 5 * 8 + 4 + 4 + 12 + 4;
const ABORTED_BYTES = 4 * 8;
const LENT_BYTES = 3 * 4 + 8 + 1 + 4;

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

function partBytes({ lease, aborted, lent }: FetchedPart): number {
  const bytes = ANSWER_BYTES + (lease?.bytes?.length ?? 0) + (aborted?.length ?? 0) * ABORTED_BYTES;
  return lent === undefined ? bytes : bytes + LENT_BYTES + 4 * (lent.stretch?.batches.length ?? 0);
}

function writePart(to: FlatWriter, part: FetchedPart): void {
  const { lease, aborted, diverging, nearer, lent } = part;
  let flags = lease === undefined ? 0 : lease.place === undefined ? BYTES : PLACE;
  if (aborted !== undefined) flags |= ABORTED;
  if (diverging !== undefined) flags |= DIVERGING;
  if (nearer !== undefined) flags |= NEARER;
  assert(nearer === undefined || lent === undefined, "A redirected consumer gets no records");
  if (lent !== undefined) flags |= lent.stretch === undefined ? LENT : LENT | STRETCH;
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
  if (lent !== undefined) writeLent(to, lent);
}

function writeLent(to: FlatWriter, lent: SentPartition): void {
  to.int(lent.row);
  to.int(lent.mark);
  to.int(lent.leaderEpoch);
  to.number(lent.logStartOffset);
  if (lent.stretch === undefined) return;
  const { isCommitted, batches } = lent.stretch;
  to.byte(isCommitted ? 1 : 0);
  to.int(batches.length);
  for (let i = 0; i < batches.length; i++) to.int(batches[i] as number);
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
  const state = { highWatermark, lastStableOffset, logStartOffset };
  const part = { ...state, lease, sizeBytes, aborted, diverging };
  if ((flags & (NEARER | LENT)) === 0) return part;
  if (flags & NEARER) return { ...part, nearer: nodeId(from.int()) };
  return { ...part, lent: readLent(from, flags) };
}

function readLent(from: FlatReader, flags: number): SentPartition {
  const row = from.int();
  const mark = from.int();
  const leaderEpoch = from.int();
  const logStartOffset = from.number();
  const stretch = flags & STRETCH ? readStretch(from) : undefined;
  return { row, mark, leaderEpoch, logStartOffset, stretch };
}

function readStretch(from: FlatReader): SentPartition["stretch"] {
  const isCommitted = from.byte() === 1;
  const batches = new Int32Array(from.int());
  for (let i = 0; i < batches.length; i++) batches[i] = from.int();
  return { isCommitted, batches };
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
