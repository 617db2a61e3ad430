// Rejects the requests that need a larger ISR, or a follower that is in it.

import { Refusal } from "@odradek/protocol/refusal";
import type { Replica } from "../replica.ts";

/**
 * Rejects a consumer of this follower (KIP-392) with NOT_LEADER_OR_FOLLOWER once the follower is
 * out of sync. That sends the consumer to the leader.
 */
export function checkNear(replica: Replica): void {
  if (!replica.isLeader && !replica.isInSync) throw new Refusal("NOT_LEADER_OR_FOLLOWER");
}

/** Refuses with NOT_ENOUGH_REPLICAS if too few replicas are in sync for an append with acks=all. */
export function checkInSync(replica: Replica): void {
  const { inSyncCount, inSyncMin, config } = replica;
  if (inSyncCount >= inSyncMin) return;
  throw new Refusal(
    "NOT_ENOUGH_REPLICAS",
    `The ISR size ${inSyncCount} is below min.insync.replicas (${config.inSyncReplicasMin})`,
  );
}

/**
 * Rejects with NOT_ENOUGH_REPLICAS_AFTER_APPEND if fewer replicas than `min.insync.replicas` are
 * left. Called after a batch was committed: they may have dropped out while it waited.
 */
export function checkStillInSync(replica: Replica): void {
  const count = replica.leadership?.inSyncCountMax ?? 0;
  if (count < replica.inSyncMin) throw new Refusal("NOT_ENOUGH_REPLICAS_AFTER_APPEND");
}
