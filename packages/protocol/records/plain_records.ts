// Validates all records of a batch in one loop, if their varints have at most three bytes, as
// nearly all do. A leader validates every produced record, and a cursor takes longer.

import { endOfShortHeaders } from "./record_headers.ts";
import { SHORT_BITS, shortVarint, signed } from "./short_varint.ts";

/** What a leader has to know of them. */
export interface PlainRecords {
  /** ms from the batch's base timestamp. */
  readonly oldestDelta: number;
  readonly newestDelta: number;
  readonly haveKeys: boolean;
  /** Whether the offset deltas are 0, 1, 2 and so on. */
  readonly areConsecutive: boolean;
}

/**
 * Over decompressed records, as `recordBytes` gives them. Undefined: not all are plain, or they are
 * not `count` records whose lengths fit together: a `RecordCursor` tells.
 */
export function plainRecords(records: Uint8Array, count: number): PlainRecords | undefined {
  let at = 0;
  let oldestDelta = 1 << SHORT_BITS;
  let newestDelta = -(1 << SHORT_BITS);
  let haveKeys = true;
  let areConsecutive = true;
  for (let i = 0; i < count; i++) {
    const size = shortVarint(records, at);
    if (size === 0) return undefined;
    const start = at + (size >>> SHORT_BITS);
    const end = start + signed(size);
    const timestamp = shortVarint(records, start + 1);
    if (timestamp === 0) return undefined;
    at = start + 1 + (timestamp >>> SHORT_BITS);
    const offset = shortVarint(records, at);
    if (offset === 0) return undefined;
    if (signed(offset) !== i) areConsecutive = false;
    at += offset >>> SHORT_BITS;
    const key = shortVarint(records, at);
    if (key === 0) return undefined;
    const keyLength = signed(key);
    at += key >>> SHORT_BITS;
    if (keyLength > 0) at += keyLength;
    else if (keyLength < 0) haveKeys = false;
    const value = shortVarint(records, at);
    if (value === 0) return undefined;
    const valueLength = signed(value);
    at += value >>> SHORT_BITS;
    if (valueLength > 0) at += valueLength;
    if (keyLength < -1 || valueLength < -1) return undefined;
    const headersEnd = records[at] === 0 ? at + 1 : endOfShortHeaders(records, at);
    if (headersEnd !== end || end <= start) return undefined;
    const delta = signed(timestamp);
    if (delta < oldestDelta) oldestDelta = delta;
    if (delta > newestDelta) newestDelta = delta;
    at = end;
  }
  const isWhole = count > 0 && at === records.length;
  return isWhole ? { oldestDelta, newestDelta, haveKeys, areConsecutive } : undefined;
}
