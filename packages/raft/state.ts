// Everything the core knows, as one immutable value. A step makes the next one from it.

import { type Epoch, epoch, NO_NODE, type Offset, offset } from "@odradek/base";
import type { LogPrefix, LogView } from "./log_view.ts";
import type { ElectionState } from "./quorum_state.ts";
import type { Role } from "./roles/role.ts";
import { VoterHistory } from "./voter_history.ts";
import { type ReplicaKey, replicaText, type VoterSet } from "./voters.ts";

export interface State extends ElectionState {
  readonly role: Role;
  /** The latest voter set in the history. */
  readonly voters: VoterSet;
  readonly voterHistory: VoterHistory;
  readonly log: LogView;
  /** Everything below this offset survives a power loss. */
  readonly durableEndOffset: Offset;
  /** The highest end offset that the log had at a truncation; 0 if it was never truncated. */
  readonly truncatedFrom: Offset;
  /** Everything below this offset is committed. It never decreases. */
  readonly highWatermark: Offset;
  /** This node's newest snapshot; undefined if no snapshot contains records. */
  readonly snapshot: LogPrefix | undefined;
  /** The number of requests sent, used to correlate responses. */
  readonly sent: number;
  /** Elections lost since this node last had a leader. */
  readonly lostElections: number;
  /** As the last `diskStall` event reported. */
  readonly isDiskStalled: boolean;
}

export interface Beginning {
  readonly self: ReplicaKey;
  readonly voters: VoterSet | VoterHistory;
  readonly snapshot: LogPrefix | undefined;
  readonly persisted: ElectionState;
  readonly log: LogView;
}

/**
 * The state at startup: unattached, in the highest epoch found on disk. Records below the log start
 * offset are in a snapshot, hence committed and durable. Nothing is known about the rest until the
 * driver has synced it and steps with `written`.
 */
export function initialState(beginning: Beginning): State {
  const { self, voters, snapshot, persisted } = beginning;
  const log = snapshot === undefined ? beginning.log : beginning.log.withEpochOf(snapshot);
  const voterHistory = voters instanceof VoterHistory ? voters : VoterHistory.of(voters);
  return {
    ...recall(self, persisted, log.lastEpoch),
    role: { name: "unattached", electionAtMs: undefined, asks: new Map() },
    voters: voterHistory.latest,
    voterHistory,
    log,
    durableEndOffset: log.startOffset,
    truncatedFrom: offset(0),
    highWatermark: log.startOffset,
    snapshot,
    sent: 0,
    lostElections: 0,
    isDiskStalled: false,
  };
}

/**
 * A node that led this epoch may have lost what it had not synced, so it must not lead it again:
 * it would give other records the same offsets and epoch. It forgets that it led and keeps its
 * vote, also where a leader's `quorum-state` leaves that out, as Kafka's do: a second vote could
 * make a second leader.
 */
function recall(self: ReplicaKey, persisted: ElectionState, lastEpoch: Epoch): ElectionState {
  if (lastEpoch > persisted.epoch) {
    return { epoch: epoch(lastEpoch), votedFor: undefined, leaderId: NO_NODE };
  }
  if (persisted.leaderId !== self.id) return persisted;
  return { epoch: persisted.epoch, votedFor: persisted.votedFor ?? self, leaderId: NO_NODE };
}

/** Formats the state on one line, for messages and traces. */
export function stateText(state: State): string {
  const { role, epoch, votedFor, leaderId, log, durableEndOffset, highWatermark } = state;
  const voted = votedFor === undefined ? "none" : replicaText(votedFor);
  const leader = leaderId === NO_NODE ? "none" : leaderId;
  return (
    `${role.name} epoch=${epoch} voted=${voted} leader=${leader} start=${log.startOffset} ` +
    `committed=${highWatermark} durable=${durableEndOffset} end=${log.endOffset}`
  );
}
