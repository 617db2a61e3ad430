// The replicas of an offline partition, and which of them is the most complete.

import type { TopicPartition, Uuid } from "@odradek/base";
import { mostComplete } from "@odradek/metadata/elections/most_complete";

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
  /** In the metadata. `in-sync` includes the ELR, and `last-leader` is the last known ELR. */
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
export function bestSurvivor(replicas: readonly Survivor[]): Survivor | undefined {
  return mostComplete(replicas.toSorted((a, b) => Number(a.isLeaving) - Number(b.isLeaving)));
}
