// The replicas of an offline partition, and which of them is the most complete. As in Kafka's
// unclean recovery (KIP-966), the highest last leader epoch wins, and then the longest log.

import type { TopicPartition, Uuid } from "@odradek/base";

export type SurvivorState =
  /** It has reported its log, and can be elected. */
  | "live"
  /** It has reported its log, but its broker keeps it from leading. */
  | "withheld"
  /** Its broker is not fenced, but has not reported its log. */
  | "unknown"
  /** Its log directory has failed or is missing. */
  | "failed"
  /** Its broker is fenced or not registered. */
  | "down";

export interface Survivor {
  readonly broker: number;
  readonly state: SurvivorState;
  /** What the metadata says of it. `in-sync` includes eligible leader replicas. */
  readonly standing: "in-sync" | "last-leader" | "out-of-sync";
  /** The leader epoch of its last record; null if it is unknown or the log is empty. */
  readonly lastEpoch: number | null;
  /** Null unless it is live or withheld. */
  readonly endOffset: number | null;
  /** Whether a reassignment removes it, or its broker is in maintenance mode. */
  readonly isLeaving: boolean;
  /** Why its state is `unknown`, as a predicate of its broker. */
  readonly problem?: string;
}

export interface OfflinePartition extends TopicPartition {
  readonly topicId: Uuid;
  readonly leaderEpoch: number;
  readonly isTiered: boolean;
  /** In assignment order. */
  readonly replicas: readonly Survivor[];
}

/** Among equal logs, it prefers a replica that is not leaving, and then the first. */
export function mostComplete(replicas: readonly Survivor[]): Survivor | undefined {
  const ranked = replicas.filter(({ endOffset }) => endOffset !== null).sort(byLength);
  const [newest] = ranked
    .filter(({ lastEpoch }) => lastEpoch !== null)
    .sort((a, b) => (b.lastEpoch ?? 0) - (a.lastEpoch ?? 0));
  // A log that retention has emptied, or one in an old format, has only its offset to compare.
  return ranked.find((one) => one === newest || one.lastEpoch === null);
}

function byLength(a: Survivor, b: Survivor): number {
  return (b.endOffset ?? 0) - (a.endOffset ?? 0) || Number(a.isLeaving) - Number(b.isLeaving);
}
