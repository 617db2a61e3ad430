// Says how far each replica of the quorum is, for DescribeQuorum (KIP-595, KIP-836).

import { type Clock, NO_NODE } from "@odradek/base";
import { progressOf, type ReplicaProgress, type ReplicaKey, type State } from "@odradek/raft";
import type { LedQuorum, LedReplica } from "../requests/describe_quorum.ts";

export interface LedContext {
  readonly self: ReplicaKey;
  readonly clock: Clock;
}

/** Empty unless this node leads. An anonymous Fetch, which compares logs, is not an observer. */
export function observersOf({ role, voters }: State): ReplicaProgress[] {
  const all = role.name === "leader" ? [...role.progress.values()] : [];
  return all.filter(({ replica }) => replica.id !== NO_NODE && !voters.has(replica));
}

/** Returns undefined if this node does not lead, since only the leader knows. */
export function ledQuorum(state: State, { self, clock }: LedContext): LedQuorum | undefined {
  const { role, leaderId, epoch, highWatermark, voters, log } = state;
  if (role.name !== "leader") return undefined;
  const [now, since] = [clock.now(), clock.monotonic()];
  const wall = (ms: number | undefined): number => ms === undefined ? -1 : now - (since - ms);
  const own = { endOffset: log.endOffset, fetchedAtMs: now, caughtUpAtMs: now };
  const replica = (key: ReplicaKey, progress: ReplicaProgress | undefined): LedReplica => ({
    id: key.id,
    directoryId: key.directoryId,
    endOffset: progress?.endOffset ?? -1,
    fetchedAtMs: wall(progress?.fetchedAtMs),
    caughtUpAtMs: wall(progress?.caughtUpAtMs),
  });
  const observers = observersOf(state);
  return {
    leaderId,
    epoch,
    highWatermark,
    voters: [...voters].map((voter) => ({
      ...replica(voter, progressOf(voter, role.progress)),
      ...(voter.id === self.id && own),
      endpoints: voter.endpoints,
    })),
    observers: observers.map((one) => replica(one.replica, one)),
  };
}
