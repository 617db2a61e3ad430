// Decides how far a replica on disk can be trusted. `judgeReplica` is pure, and is called before a
// checkpoint is lowered or a directory is renamed, at a start and at any later opening.
//
// | verdict  | meaning                                                                          |
// |----------|----------------------------------------------------------------------------------|
// | complete | Nothing suggests that the replica lacks a record that it had.                    |
// | withheld | It may lack records that exist elsewhere, so it must not be elected for now.     |
// | lost     | It lacks records, but may be elected. If it leads, the loss is a health finding. |
// | stray    | The directory belongs to a deleted topic, and the replica is a new one.          |

import type { Uuid } from "@odradek/base";

export type ReplicaVerdict = "complete" | "withheld" | "lost" | "stray";

/** A replica's directory, after log recovery. */
export interface FoundLog {
  /** What its `partition.metadata` has. */
  readonly topicId: "own" | "other" | "torn" | "missing";
  readonly endOffset: number;
  /** False if the log may never have been synced, so that a power loss can remove its topic id. */
  readonly wasSynced: boolean;
  /** The journal shows that the log was on disk up to this offset. Default: 0. */
  readonly syncedOffset?: number;
}

export interface Evidence {
  /** "unread": not recovered yet. "hidden": not found, but a log directory is offline. */
  readonly log: FoundLog | "unread" | "absent" | "hidden";
  readonly isOnlyReplica: boolean;
  /** A mirror or a restore writes the topic, and copies missing records again. */
  readonly hasSource: boolean;
  /** The checkpointed high watermark; 0 if there is none. */
  readonly committedOffset: number;
  /** A power loss cannot explain a log that ends below this offset. */
  readonly durableOffset: number;
  /** The log directory in the metadata, if the broker has none with that id. */
  readonly missingDirectory: Uuid | undefined;
  /** The metadata has no log directory for the replica, because it was offline or withheld. */
  readonly wasOffline: boolean;
  readonly hasOfflineDirectory: boolean;
  /** It could be elected, but the broker may lack a directory of its last run. */
  readonly mayLeadUnverified: boolean;
  /** A `-delete` directory with its name is beside its checkpoint. */
  readonly wasDeleted: boolean;
  /** It is the destination of an interrupted move whose source was not found. */
  readonly isUnfinishedMove: boolean;
  /** Its log directory is a copy, and the node may have run on after it was taken. */
  readonly isOutdatedCopy: boolean;
  /** The mark of an earlier start or a damaged journal. "waiting": for a missing directory. */
  readonly mark: "incomplete" | "waiting" | undefined;
}

/** The evidence about a replica of which the broker expects nothing. */
export const NO_HISTORY: Omit<Evidence, "log"> = {
  isOnlyReplica: false,
  hasSource: false,
  committedOffset: 0,
  durableOffset: 0,
  missingDirectory: undefined,
  wasOffline: false,
  hasOfflineDirectory: false,
  mayLeadUnverified: false,
  wasDeleted: false,
  isUnfinishedMove: false,
  isOutdatedCopy: false,
  mark: undefined,
};

export interface Judgement {
  /** The name of the row that has decided. */
  readonly row: string;
  readonly verdict: ReplicaVerdict;
  /** The records below it are kept; Infinity until the log is read. Undefined: it is set aside. */
  readonly keepOffset: number | undefined;
  /** Why the replica is not complete, for the server log. */
  readonly cause: string;
  /** Undefined unless records are known to be missing. */
  readonly starts: "empty" | "shortened" | undefined;
}

type Facts = Evidence & {
  readonly keepOffset: number | undefined;
  /** Undefined unless the log was read. */
  readonly topicId: FoundLog["topicId"] | undefined;
  readonly syncedOffset: number;
  readonly isAbsent: boolean;
  /** A directory exists, but the metadata names a log directory that the broker does not have. */
  readonly isElsewhere: boolean;
};

interface Row {
  readonly name: string;
  readonly when: (facts: Facts) => boolean;
  /** The verdict if the partition has other replicas, and if it has none. */
  readonly verdicts: readonly [replicated: ReplicaVerdict, only: ReplicaVerdict];
  readonly starts?: Judgement["starts"];
  readonly cause: (facts: Facts) => string;
}

/** An operator may bring the records back, so an only replica waits for an unclean election. */
const MAY_RETURN = ["withheld", "withheld"] as const;
/** Only another replica can have the records. */
const NEEDS_REPAIR = ["withheld", "lost"] as const;
/** A power loss takes unsynced writes from every replica, so the election compares their logs. */
const UNSYNCED = ["lost", "lost"] as const;

const LOST_ID = "its records were set aside, because their directory has lost its topic id";

/** The first row that matches decides. */
export const RECOVERY_TABLE: readonly Row[] = [
  {
    name: "another topic",
    when: (is) => is.topicId === "other",
    verdicts: ["stray", "stray"],
    cause: () => "its directory belongs to a deleted topic",
  },
  {
    name: "log directory missing",
    when: (is) => is.isAbsent && is.missingDirectory !== undefined,
    verdicts: MAY_RETURN,
    starts: "empty",
    cause: (is) => `its log directory ${is.missingDirectory} was replaced or removed from log.dirs`,
  },
  {
    name: "offline and absent",
    when: (is) => is.isAbsent && is.wasOffline,
    verdicts: MAY_RETURN,
    starts: "empty",
    cause: () => "it was offline, and has no directory",
  },
  {
    name: "directory removed",
    when: (is) => is.isAbsent && is.committedOffset > 0 && !is.wasDeleted,
    verdicts: MAY_RETURN,
    starts: "empty",
    cause: () => "its directory was removed",
  },
  {
    name: "last used elsewhere",
    when: (is) => is.isElsewhere && is.mayLeadUnverified,
    verdicts: MAY_RETURN,
    cause: (is) =>
      `it was last used in log directory ${is.missingDirectory}, which is missing, offline or ` +
      "hidden by a mount",
  },
  {
    name: "still waiting",
    when: (is) => is.mark === "waiting",
    verdicts: MAY_RETURN,
    cause: () => "its directory was missing at an earlier start, and is not back",
  },
  {
    name: "topic id missing",
    when: (is) => is.topicId === "missing" && is.keepOffset === undefined,
    verdicts: NEEDS_REPAIR,
    starts: "empty",
    cause: () => LOST_ID,
  },
  {
    name: "synced records missing",
    when: (is) => is.keepOffset !== undefined && is.keepOffset < is.durableOffset && !is.isAbsent,
    verdicts: NEEDS_REPAIR,
    starts: "shortened",
    cause: shortenedText,
  },
  {
    name: "damaged since the checkpoint",
    when: (is) => is.keepOffset !== undefined && is.keepOffset < is.syncedOffset,
    verdicts: NEEDS_REPAIR,
    starts: "shortened",
    cause: (is) =>
      `its log is damaged at offset ${is.keepOffset}, but was synced up to ${is.syncedOffset}`,
  },
  {
    name: "used in an offline directory",
    when: (is) => is.isElsewhere && is.hasOfflineDirectory,
    verdicts: NEEDS_REPAIR,
    cause: (is) => `it was last used in log directory ${is.missingDirectory}, which is offline`,
  },
  {
    name: "unfinished move",
    when: (is) => is.isElsewhere && is.isUnfinishedMove,
    verdicts: NEEDS_REPAIR,
    cause: (is) =>
      `it is the copy of an unfinished move from the missing log directory ${is.missingDirectory}`,
  },
  {
    name: "outdated copy",
    when: (is) => is.isOutdatedCopy,
    verdicts: NEEDS_REPAIR,
    cause: () => "its log directory was restored from a copy",
  },
  {
    name: "still incomplete",
    when: (is) => is.mark === "incomplete",
    verdicts: NEEDS_REPAIR,
    cause: () => "it was incomplete at an earlier start, or its journal was damaged",
  },
  {
    name: "topic id torn",
    when: (is) => is.topicId === "torn",
    verdicts: UNSYNCED,
    starts: "empty",
    cause: () => LOST_ID,
  },
  {
    name: "unsynced records missing",
    when: (is) => is.keepOffset !== undefined && is.keepOffset < is.committedOffset && !is.isAbsent,
    verdicts: UNSYNCED,
    starts: "shortened",
    cause: shortenedText,
  },
  { name: "complete", when: () => true, verdicts: ["complete", "complete"], cause: () => "" },
];

export function judgeReplica(evidence: Evidence): Judgement {
  const { log, missingDirectory, isOnlyReplica, hasSource } = evidence;
  const facts: Facts = {
    ...evidence,
    keepOffset: keepOffsetOf(log),
    topicId: typeof log === "string" ? undefined : log.topicId,
    syncedOffset: typeof log === "string" ? 0 : (log.syncedOffset ?? 0),
    isAbsent: log === "absent",
    isElsewhere: missingDirectory !== undefined && log !== "absent" && log !== "hidden",
  };
  const { name, verdicts, starts, cause } = RECOVERY_TABLE.find(({ when }) => when(facts)) as Row;
  // A topic with a source accepts no writes, so its only replica has no reason to wait.
  const only = hasSource && verdicts[1] === "withheld" ? "lost" : verdicts[1];
  const verdict = isOnlyReplica ? only : verdicts[0];
  return { row: name, verdict, keepOffset: facts.keepOffset, cause: cause(facts), starts };
}

function keepOffsetOf(log: Evidence["log"]): number | undefined {
  if (typeof log === "string") return log === "absent" ? 0 : Infinity;
  const { topicId, endOffset, wasSynced } = log;
  // Records without a topic id may be those of a deleted topic, with leader epochs that a follower
  // would take for this one's. Once a log was synced, only an old Kafka explains a missing id.
  const isOwn = topicId === "own" || (topicId === "missing" && (wasSynced || endOffset === 0));
  return isOwn ? endOffset : undefined;
}

function shortenedText({ keepOffset, committedOffset }: Facts): string {
  return `its log ends at offset ${keepOffset}, below high watermark ${committedOffset}`;
}
