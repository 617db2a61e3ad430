// Validates the acknowledgements of one request for one share partition. They apply together or
// not at all, so every check comes before the first change.

import type { Refused } from "../../../../calls/refused.ts";
import { isLocked, isReclaimable, type OffsetSpan, type RangeList } from "./ranges.ts";

/** Acknowledgement types, numbered as in the protocol. */
export const GAP = 0;
export const ACCEPT = 1;
export const RELEASE = 2;
export const REJECT = 3;
export const RENEW = 4;

export interface AcknowledgementBatch extends OffsetSpan {
  /** One type for all offsets, or one for each. */
  readonly types: readonly number[];
}

export interface Acknowledgements {
  readonly memberId: string;
  /** In ascending order. A batch may begin with the last offset of the one before. */
  readonly batches: readonly AcknowledgementBatch[];
}

/** Calls `visit` for each run of offsets that have the same type. */
export function eachRun(
  { firstOffset, lastOffset, types }: AcknowledgementBatch,
  visit: (firstOffset: number, lastOffset: number, type: number) => void,
): void {
  let from = 0;
  for (let i = 1; i < types.length; i++) {
    if (types[i] === types[from]) continue;
    visit(firstOffset + from, firstOffset + i - 1, types[from] as number);
    from = i;
  }
  visit(firstOffset + from, lastOffset, types[from] as number);
}

/**
 * Returns the first error. Offsets below the start offset are done, and need no lock. A release
 * reclaims no lock: the previous leader may have stored it, and it would then count twice.
 */
export function checkAcknowledgements(
  ranges: RangeList,
  { memberId, batches }: Acknowledgements,
  isRenewEnabled: boolean,
): Refused | undefined {
  const { startOffset, endOffset } = ranges;
  let unlockedOffset = -1;
  for (const batch of batches) {
    const { lastOffset, types } = batch;
    if (lastOffset < startOffset) continue;
    const firstOffset = Math.max(batch.firstOffset, startOffset);
    if (startOffset === endOffset) return notAcquired(firstOffset);
    if (lastOffset >= endOffset) {
      const detail = `Offset ${lastOffset} is beyond the last acquired offset ${endOffset - 1}`;
      return { refused: "INVALID_REQUEST", detail };
    }
    if (firstOffset === unlockedOffset) return notAcquired(firstOffset);
    const mayReclaim = !types.includes(RELEASE);
    for (let i = ranges.indexOf(firstOffset), offset = firstOffset; offset <= lastOffset; i++) {
      const range = ranges.at(i);
      const isOwn = isLocked(range) && range.owner === memberId;
      if (!isOwn && !(mayReclaim && isReclaimable(range))) return notAcquired(offset);
      offset = range.lastOffset + 1;
    }
    const skipped = types.length > 1 ? firstOffset - batch.firstOffset : 0;
    if (!isRenewEnabled && types.includes(RENEW, skipped)) return RENEW_DISABLED;
    if (types.at(-1) !== RENEW) unlockedOffset = lastOffset;
  }
  return undefined;
}

const RENEW_DISABLED: Refused = {
  refused: "INVALID_RECORD_STATE",
  detail: "Lock renewal is not enabled for the group: see share.renew.acknowledge.enable",
};

function notAcquired(offset: number): Refused {
  return {
    refused: "INVALID_RECORD_STATE",
    detail: `Offset ${offset} is not acquired by this member; its lock may have expired`,
  };
}
