// The partitions of one share session: which to fetch, their locks, and what their errors mean.

import { Fault, reason, type Uuid } from "@odradek/base";
import { backoffMs } from "../cluster/backoff.ts";
import type { Connections } from "../cluster/connections.ts";
import type { RecordEvents } from "../consumer/records/record_events.ts";
import type { BrokerRefused } from "../refused.ts";
import {
  type AcknowledgedRange,
  type LockTimes,
  PartitionLocks,
  type QueuePartition,
  shareKey,
} from "./locks.ts";
import type { Timers } from "./timers.ts";

export interface SessionContext {
  readonly cluster: Connections;
  readonly events: RecordEvents;
  readonly timers: Timers;
  /** Has the next requests planned. */
  readonly wake: () => void;
  /** Ends the run with this error. */
  readonly failed: (error: unknown) => void;
}

/** Consecutive failures of one operation, and the backoff after the last. */
export class FailureBackoff {
  readonly #context: SessionContext;
  #count = 0;
  #isBackingOff = false;

  constructor(context: SessionContext) {
    this.#context = context;
  }

  get isBackingOff(): boolean {
    return this.#isBackingOff;
  }

  /** Starts a backoff. `what` names the operation in a warning, if the failures continue. */
  add(what: string | undefined, error: unknown): void {
    const { cluster, events, timers, wake } = this.#context;
    cluster.noteFailure(error);
    if (++this.#count === QUIET_FAILURES && what !== undefined) {
      events.warn("ODRADEK_FETCH_FAILED", `Cannot ${what}, still retrying: ${reason(error)}`);
    }
    this.#isBackingOff = true;
    timers.schedule(backoffMs(this.#count, cluster.settings.retryBackoff, cluster.random), () => {
      this.#isBackingOff = false;
      wake();
    });
  }

  reset(): void {
    this.#count = 0;
  }
}

/** With the default backoff, these take longer than most elections. */
const QUIET_FAILURES = 6;

export interface RoutedPartition extends QueuePartition {
  /** False if the coordinator has not assigned it to this member. */
  readonly isOwn: boolean;
}

export interface TrackedPartition {
  isOwn: boolean;
  readonly locks: PartitionLocks;
  readonly fetches: FailureBackoff;
  readonly acknowledgements: FailureBackoff;
  /** Whether the member fetches the partition, and this broker leads it. */
  isAssigned: boolean;
  /** Whether the broker has it in the session. */
  isInSession: boolean;
}

export interface RequestTopic {
  readonly topicId: Uuid;
  readonly partitions: readonly {
    readonly partitionIndex: number;
    readonly acknowledgementBatches: readonly AcknowledgedRange[];
  }[];
}

/** After these errors the locks move to the new leader. */
const LEADER_ERRORS: ReadonlySet<string> = new Set([
  "NOT_LEADER_OR_FOLLOWER",
  "FENCED_LEADER_EPOCH",
]);
/** In response to an acknowledgement, these mean that the leader has none of the locks. */
const UNKNOWN_ERRORS: ReadonlySet<string> = new Set([
  "UNKNOWN_TOPIC_OR_PARTITION",
  "UNKNOWN_TOPIC_ID",
]);

export class SessionPartitions {
  readonly #context: SessionContext;
  readonly #partitions = new Map<string, TrackedPartition>();
  /** False after the broker has said that the group disables renewals. */
  #canRenew = true;

  constructor(context: SessionContext) {
    this.#context = context;
  }

  get all(): TrackedPartition[] {
    return [...this.#partitions.values()];
  }

  get fetchable(): TrackedPartition[] {
    return this.all.filter(isFetchable);
  }

  /** The partitions with acknowledgements to send now. */
  get acknowledgeable(): TrackedPartition[] {
    const { all } = this;
    const renewing = all.filter(({ locks }) => locks.renewsFirst);
    if (renewing.length > 0) return renewing;
    return all.filter((one) => one.locks.hasDue && !one.acknowledgements.isBackingOff);
  }

  get hasLocks(): boolean {
    return this.#partitions.values().some(({ locks }) => !locks.isEmpty);
  }

  get(topicId: Uuid, partition: number): TrackedPartition | undefined {
    return this.#partitions.get(shareKey(topicId, partition));
  }

  /** Replaces the assigned partitions. Locks in the others remain valid. */
  assign(partitions: readonly RoutedPartition[]): void {
    for (const [key, one] of this.#partitions) {
      if (!one.isAssigned && !one.isInSession && one.locks.isEmpty) this.#partitions.delete(key);
      one.isAssigned = false;
    }
    for (const { isOwn, ...partition } of partitions) {
      const one = this.track(partition);
      if (isOwn && !one.isOwn) one.fetches.reset();
      one.isOwn = isOwn;
      one.isAssigned = true;
    }
  }

  /** Adds the partition without fetching it, unless the session has it. */
  track(partition: QueuePartition): TrackedPartition {
    const key = shareKey(partition.topicId, partition.partition);
    return this.#partitions.getOrInsertComputed(key, () => ({
      locks: new PartitionLocks(partition),
      fetches: new FailureBackoff(this.#context),
      acknowledgements: new FailureBackoff(this.#context),
      ...{ isOwn: false, isAssigned: false, isInSession: false },
    }));
  }

  /** Schedules the renewal of the locks that were last renewed until then. */
  renew(untilMs: number): void {
    if (!this.#canRenew) return;
    for (const { locks } of this.#partitions.values()) locks.renew(untilMs);
  }

  /** Applies the result of a partition's acknowledgements. `times` are those of renewed locks. */
  acknowledged(one: TrackedPartition, error: BrokerRefused | undefined, times: LockTimes): void {
    const { locks, acknowledgements } = one;
    if (error === undefined) {
      acknowledgements.reset();
      locks.confirmed(times);
    } else if (isRenewalDisabled(error)) {
      this.#canRenew = false;
      locks.retryWithoutRenewals();
      const what = "Cannot renew locks, because share.renew.acknowledge.enable is false";
      const effect = "handlers must finish within share.record.lock.duration.ms";
      this.#context.events.warn("ODRADEK_REFUSED", `${what}: ${effect}`);
    } else if (error.error === "INVALID_RECORD_STATE" || error.error === "INVALID_REQUEST") {
      locks.invalid(error);
    } else if (LEADER_ERRORS.has(error.error)) {
      locks.reclaim(error);
      this.#context.cluster.invalidate();
      acknowledgements.add(undefined, error);
    } else if (UNKNOWN_ERRORS.has(error.error)) {
      locks.loseAll(error);
      this.#context.cluster.invalidate();
    } else if (!this.#endsRun(one, error)) {
      // An outcome waits for the share coordinator, and the renewals beside it wait or fail too.
      if (this.#canRenew && locks.hasSentOutcome) {
        for (const other of this.#partitions.values()) other.locks.renewFirst();
      }
      locks.retry();
      acknowledgements.add(`acknowledge records of ${nameOf(one)}`, error);
    }
  }

  /** Applies the error of a partition's fetch. */
  fetchFailed(one: TrackedPartition, error: BrokerRefused): void {
    // The assigned member reports errors. For the others, the share state may not exist yet.
    if (one.isOwn && error.error === "CORRUPT_MESSAGE") {
      this.#context.failed(new Fault("corrupt", `Cannot read ${nameOf(one)}: ${error.message}`));
    }
    if (LEADER_ERRORS.has(error.error) || UNKNOWN_ERRORS.has(error.error)) {
      this.#context.cluster.invalidate();
    }
    this.#endsRun(one, error);
    one.fetches.add(one.isOwn ? `fetch from ${nameOf(one)}` : undefined, error);
  }

  #endsRun({ locks }: TrackedPartition, error: BrokerRefused): boolean {
    if (!error.error.endsWith("AUTHORIZATION_FAILED")) return false;
    this.#context.failed(error);
    locks.loseAll(error);
    return true;
  }
}

export function isFetchable({ isAssigned, fetches }: TrackedPartition): boolean {
  return isAssigned && !fetches.isBackingOff;
}

/** Lists partitions for a request. Those in `acknowledging` send their acknowledgements. */
export function requestTopics(
  listed: Iterable<TrackedPartition>,
  acknowledging: ReadonlySet<TrackedPartition>,
): RequestTopic[] {
  const byTopic = Map.groupBy(listed, ({ locks }) => locks.partition.topicId);
  return [...byTopic].map(([topicId, some]) => ({
    topicId,
    partitions: some.map((one) => ({
      partitionIndex: one.locks.partition.partition,
      acknowledgementBatches: acknowledging.has(one) ? one.locks.send() : [],
    })),
  }));
}

/** Only the message distinguishes this from a lost lock. */
function isRenewalDisabled({ error, message }: BrokerRefused): boolean {
  return error === "INVALID_RECORD_STATE" && /renew.*(not enabled|disabled)/i.test(message);
}

function nameOf({ locks: { partition } }: TrackedPartition): string {
  return `${partition.topic}-${partition.partition}`;
}
