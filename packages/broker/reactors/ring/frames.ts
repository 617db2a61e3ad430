// What goes over a ring: a byte that says which frame it is, then its fields. The hot calls and
// their answers have flat fields; anything else is packed (packed.ts).

import { errorCode, errorName } from "@odradek/protocol/errors";
import type { Refused } from "../../calls/refused.ts";
import { type FlatReader, type FlatWriter, textBytes } from "./flat_fields.ts";

export const FRAME = {
  append: 1,
  appended: 2,
  fetch: 3,
  fetched: 4,
  wait: 5,
  waited: 6,
  failed: 7,
  cancel: 8,
  release: 9,
  revoke: 10,
  packedAnswer: 11,
  packed: 12,
  read: 13,
  subscribed: 14,
  tailUpdate: 15,
  tailEnded: 16,
  unsubscribe: 17,
} as const;

/** Where frames are written: room of so many bytes at most, which is filled before the next one. */
export interface FrameOutput {
  begin(bytesMax: number): FlatWriter;
  end(): void;
}

/** A call has failed over there, as a whole. */
export interface FailedAnswer {
  readonly id: number;
  readonly why: string;
  /** An invariant is broken over there: that ends the process, regardless of the caller. */
  readonly isBug: boolean;
}

const NUMBER_BYTES = 8;

/** A frame with only the id of a call, a lease or a subscription. */
export function writeNumber(output: FrameOutput, kind: number, value: number): void {
  const to = output.begin(1 + NUMBER_BYTES);
  to.byte(kind);
  to.number(value);
  output.end();
}

export function writeFailed(output: FrameOutput, { id, why, isBug }: FailedAnswer): void {
  const to = output.begin(2 + NUMBER_BYTES + textBytes(why));
  to.byte(FRAME.failed);
  to.number(id);
  to.byte(isBug ? 1 : 0);
  to.text(why);
  output.end();
}

export function readFailed(from: FlatReader): FailedAnswer {
  const id = from.number();
  const isBug = from.byte() === 1;
  return { id, why: from.text(), isBug };
}

/** The bytes of a lease must go: who sends them is destroyed. */
export function writeRevoke(output: FrameOutput, lease: number, why: string): void {
  const to = output.begin(1 + NUMBER_BYTES + textBytes(why));
  to.byte(FRAME.revoke);
  to.number(lease);
  to.text(why);
  output.end();
}

/** In the byte before each outcome. What else is in it is for answers. */
export const REFUSED = 1;
const DETAIL = 2;
const LOG_START = 4;

/** One with records is packed. */
export function isFlat({ records }: Refused): boolean {
  return records === undefined;
}

export function refusedBytes({ detail }: Refused): number {
  return 1 + 4 + NUMBER_BYTES + (detail === undefined ? 0 : textBytes(detail));
}

export function writeRefused(to: FlatWriter, refused: Refused): void {
  const { detail, logStartOffset } = refused;
  to.byte(
    REFUSED | (detail === undefined ? 0 : DETAIL) | (logStartOffset === undefined ? 0 : LOG_START),
  );
  to.int(errorCode(refused.refused));
  if (detail !== undefined) to.text(detail);
  if (logStartOffset !== undefined) to.number(logStartOffset);
}

/** What is not there is absent, not undefined. */
export function readRefused(from: FlatReader, flags: number): Refused {
  const refused = errorName(from.int());
  const detail = flags & DETAIL ? { detail: from.text() } : undefined;
  const start = flags & LOG_START ? { logStartOffset: from.number() } : undefined;
  return { refused, ...detail, ...start };
}
