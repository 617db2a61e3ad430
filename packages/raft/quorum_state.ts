// What a node must not forget when it stops: the content of Kafka's `quorum-state` file, as values.
// Reading and writing that file is the driver's.

import { type Epoch, epoch, NO_NODE, type NodeId } from "@odradek/base";
import { isSameReplica, type ReplicaKey } from "./voters.ts";

export interface ElectionState {
  /** The highest epoch that this node has seen. */
  readonly epoch: Epoch;
  /** The candidate that this node voted for in this epoch. */
  readonly votedFor: ReplicaKey | undefined;
  /** The leader of this epoch, if known. */
  readonly leaderId: NodeId;
}

/** The state of a node without a `quorum-state` file. */
export const NEW_QUORUM_STATE: ElectionState = {
  epoch: epoch(0),
  votedFor: undefined,
  leaderId: NO_NODE,
};

/**
 * Whether `state` must be written before it takes effect, given that the disk holds `persisted`.
 * Every change must, except forgetting an epoch's leader, which no other node relies on.
 */
export function mustPersist(persisted: ElectionState, state: ElectionState): boolean {
  const { epoch, votedFor, leaderId } = state;
  if (epoch !== persisted.epoch) return true;
  if (leaderId !== persisted.leaderId && leaderId !== NO_NODE) return true;
  if (votedFor === undefined || persisted.votedFor === undefined) {
    return votedFor !== persisted.votedFor;
  }
  return !isSameReplica(votedFor, persisted.votedFor);
}
