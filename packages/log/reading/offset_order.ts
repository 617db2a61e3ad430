// Detects damaged offsets in batch headers. The CRC does not cover a base offset, so only the
// neighbouring batches can show such damage. A reader would otherwise take it for a compaction gap.

import { Fault } from "@odradek/base";
import type { BatchVisitor } from "../segments/places.ts";

/**
 * Runs `visit`, and checks one more header than `visitor` wants. Returns whether `visitor` has
 * reached the end. Throws Fault "corrupt" if offsets overlap, or lie outside the segment.
 */
export function visitInOrder(
  visit: (visitor: BatchVisitor) => boolean,
  visitor: BatchVisitor,
  segment: { readonly baseOffset: number; readonly endOffset: number },
): boolean {
  const { endOffset } = segment;
  let previousOffset = segment.baseOffset - 1;
  let wantsMore = true;
  const hasReachedEnd = visit((headers, at, position) => {
    const baseOffset = headers.baseOffset(at);
    const lastOffset = headers.isMessage(at) ? baseOffset : headers.lastOffset(at);
    if (baseOffset <= previousOffset || lastOffset < baseOffset || lastOffset >= endOffset) {
      throw new Fault("corrupt", `The offsets near byte ${position} of a segment are out of order`);
    }
    previousOffset = lastOffset;
    if (!wantsMore) return false;
    wantsMore = visitor(headers, at, position);
    return true;
  });
  return hasReachedEnd && wantsMore;
}
