// Reconciles followers whose logs end with copied batches. Their epochs are those of the source,
// so they cannot show this divergence:
//
// 1. A leader copies X, and fails before X is committed.
// 2. The source loses X and writes Y, within one of its epochs.
// 3. The next leader copies Y, at the same offset and in the same epoch.
//
// Messages from before Kafka 0.11 have no epoch at all. Therefore a mirror's leader appends only
// after the ISR has fetched from it, and other replicas discard what may be uncommitted.

import type { NodeId } from "@odradek/base";
import { isElectable } from "@odradek/metadata";
import type { Replica } from "../replica.ts";

/** The offset below which a follower, with this high watermark, has the same copied batches. */
export function trustedEndOf(
  { leadership }: Replica,
  id: NodeId,
  highWatermark = Infinity,
): number {
  if (leadership === undefined || leadership.endOffsetOf(id) >= 0) return Infinity;
  // A follower's high watermark lags, and one that can be elected must keep all committed records.
  return isElectable(leadership.image, id) ? leadership.startOffset : highWatermark;
}

/** Whether every in-sync follower has fetched in this leader epoch. */
export function hasIsrFetched({ leadership, nodeId }: Replica): boolean {
  return (
    leadership?.image.isr.every((id) => id === nodeId || leadership.endOffsetOf(id) >= 0) === true
  );
}
