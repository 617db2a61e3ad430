// Refuses requests that a partition cannot serve now: another broker leads, the client knows an
// older or a newer epoch, or too few replicas are in sync.

import { readOnlyMessage } from "@odradek/metadata/copies";
import { Refusal } from "@odradek/protocol/refusal";
import type { PartitionCore } from "../core.ts";

/** As `Partition.checkEpoch`. */
export function checkEpoch(core: PartitionCore, leaderEpoch: number): void {
  if (core.isGone) throw new Refusal("NOT_LEADER_OR_FOLLOWER");
  if (leaderEpoch < 0) return;
  if (leaderEpoch < core.leaderEpoch) throw new Refusal("FENCED_LEADER_EPOCH");
  if (leaderEpoch > core.leaderEpoch) throw new Refusal("UNKNOWN_LEADER_EPOCH");
}

/** As `Partition.checkLeader`. */
export function checkLeader(core: PartitionCore, leaderEpoch = -1): void {
  checkEpoch(core, leaderEpoch);
  if (!core.isLeader) throw new Refusal("NOT_LEADER_OR_FOLLOWER");
}

/** As `Partition.checkReplica`. */
export function checkReplica(core: PartitionCore, leaderEpoch: number): void {
  checkEpoch(core, leaderEpoch);
  if (core.leaderId < 0) throw new Refusal("NOT_LEADER_OR_FOLLOWER");
}

/** Rejects the clients of an incomplete copy, with an error that all clients retry in every API. */
export function checkComplete(replica: Pick<PartitionCore, "topic" | "config">): void {
  if (!replica.config.isCopying) return;
  throw new Refusal("NOT_LEADER_OR_FOLLOWER", `Topic ${replica.topic} is being restored`);
}

/** Like `checkComplete`, and rejects a write to a mirror, with an error that no client retries. */
export function checkWritable(replica: Pick<PartitionCore, "topic" | "config">): void {
  checkComplete(replica);
  if (!replica.config.isMirror) return;
  throw new Refusal("POLICY_VIOLATION", readOnlyMessage(replica.topic));
}

/** As `Partition.checkNear`. */
export function checkNear(core: PartitionCore): void {
  if (!core.isLeader && !core.isInSync) throw new Refusal("NOT_LEADER_OR_FOLLOWER");
}

/** Refuses with NOT_ENOUGH_REPLICAS if too few replicas are in sync for an append with acks=all. */
export function checkInSync(core: PartitionCore): void {
  const { inSyncCount, inSyncMin, config } = core;
  if (inSyncCount >= inSyncMin) return;
  throw new Refusal(
    "NOT_ENOUGH_REPLICAS",
    `The ISR size ${inSyncCount} is below min.insync.replicas (${config.inSyncReplicasMin})`,
  );
}

/** As `Partition.checkStillInSync`. */
export function checkStillInSync(core: PartitionCore): void {
  const count = core.leadership?.inSyncCountMax ?? 0;
  if (count < core.inSyncMin) throw new Refusal("NOT_ENOUGH_REPLICAS_AFTER_APPEND");
}
