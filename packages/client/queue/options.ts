// The options of a queue and of its run, with their defaults.

import {
  type RetryOptions,
  RUN_NAMES,
  type RunContext,
  type RunOptions,
  type RunSettings,
  runSettings,
} from "../groups/running/run_options.ts";
import { checkCloseOptions, checkOptions, type OptionNames } from "../options/check_options.ts";
import type { RecordPlace } from "../record_error.ts";
import { withDefaults, wrongArgument } from "../settings.ts";
import type { RetryLimits } from "./worker/retry_policy.ts";

/** The result of acknowledging one delivery. */
export interface Acknowledgement extends RecordPlace {
  readonly deliveryCount: number;
  /** The job has succeeded, will be delivered again, or has become a dead letter. */
  readonly type: "accept" | "release" | "reject";
  /** Undefined if the broker has confirmed it. Otherwise the record may be delivered again. */
  readonly error: Error | undefined;
}

export interface QueueOptions {
  /** The worker's rack (`client.rack`), for an assignor that uses it. */
  readonly rack?: string | undefined;
  /** Whether the worker also fetches partitions that are assigned to others. Default: "all". */
  readonly partitions?: "all" | "assigned" | undefined;
  /**
   * "read_committed" sets that `share.isolation.level` if the group has none. "group" does not.
   * Default: "read_committed".
   */
  readonly isolationLevel?: "read_committed" | "group" | undefined;
  /** Called when an acknowledgement is confirmed or has failed. If it throws, `run` does. */
  readonly onAcknowledgement?: ((acknowledgement: Acknowledgement) => void) | undefined;
}

export interface QueueRunOptions extends Omit<RunOptions, "order"> {
  /** Maximum number of concurrent handlers. The worker fetches only for free ones. Default: 1. */
  readonly concurrency?: number;
  /**
   * The attempts of a job, on any worker, and the backoff between them, which doubles without
   * jitter. A job that waits occupies no handler. Default: 10 attempts, with a backoff of 1 s, 2 s,
   * 4 s and so on, unless the group has a delivery limit or backoff of its own.
   */
  readonly retry?: RetryOptions;
  /**
   * The topic for jobs that fail permanently; `run` creates it. A crash may duplicate a letter.
   * Default: the group's `errors.deadletterqueue.topic.name`, else `dlq.` and the queue's name.
   */
  readonly deadLetters?: NonNullable<RunOptions["deadLetters"]>;
  /** Timeout of one attempt, which aborts the handler's signal. Default: 5 minutes. */
  readonly timeoutMs?: number;
  /**
   * What follows a timeout. "wait": the handler has the duration of a lock to finish.
   * "abandon": the attempt fails immediately. Default: "wait".
   */
  readonly onTimeout?: "wait" | "abandon";
}

export interface QueueScheduleOptions {
  /** Stops the scheduler, without an error. */
  readonly signal?: AbortSignal | undefined;
}

export interface QueueCloseOptions {
  /**
   * How long to wait for handlers. Then their signals abort, and their records are released.
   * Default: 5 minutes, or the run's `timeoutMs` if that is longer.
   */
  readonly drainTimeoutMs?: number;
}

export interface WorkerSettings extends RunSettings {
  /** The options that the application has set. */
  readonly retryLimits: RetryLimits;
}

export const DEFAULT_TIMEOUT_MS = 300_000;

const GROUP_CONFIGS = {
  reset: "the group config share.auto.offset.reset",
  autoOffsetReset: "the group config share.auto.offset.reset",
  fromBeginning: "the group config share.auto.offset.reset",
  lockDuration: "the group config share.record.lock.duration.ms",
  visibilityTimeout: "the group config share.record.lock.duration.ms",
};

const QUEUE_NAMES: OptionNames<QueueOptions> = {
  of: "queue()",
  known: { rack: true, partitions: true, isolationLevel: true, onAcknowledgement: true },
  foreign: {
    ...GROUP_CONFIGS,
    clientRack: "rack",
    concurrency: "concurrency in run()",
    deadLetters: "deadLetters in run()",
    retry: "retry in run()",
    attempts: "retry: { maxAttempts } in run()",
    backoff: "retry: { initialMs, maxMs } in run()",
  },
};

const { order: _, ...RUN_OPTIONS } = RUN_NAMES.known;
const { autoCommit: _auto, autoCommitInterval: _interval, ...FOREIGN } = RUN_NAMES.foreign ?? {};

const QUEUE_RUN_NAMES: OptionNames<QueueRunOptions> = {
  of: "run() of a queue",
  known: RUN_OPTIONS as OptionNames<QueueRunOptions>["known"],
  foreign: {
    ...FOREIGN,
    ...GROUP_CONFIGS,
    attempts: "retry: { maxAttempts }",
    backoff: "retry: { initialMs, maxMs }",
    isolationLevel: "isolationLevel in queue()",
    order: "the group config odradek.share.key.order.enable, or a consumer",
  },
};

export const SCHEDULE_NAMES: OptionNames<QueueScheduleOptions> = {
  of: "schedule()",
  known: { signal: true },
};

const CLOSE_NAMES: OptionNames<QueueCloseOptions> = {
  of: "close()",
  known: { drainTimeoutMs: true },
  foreign: { timeoutMs: "drainTimeoutMs" },
};

/** Throws Fault "configuration" for an invalid name or option. */
export function queueSettings(name: string, given: QueueOptions): QueueOptions {
  if (typeof name !== "string" || name.trim() === "") {
    throw wrongArgument("queue name", name, "a non-empty string");
  }
  const { rack, partitions, isolationLevel, onAcknowledgement } = checkOptions(given, QUEUE_NAMES);
  withDefaults({ rack: "", onAcknowledgement: (): void => undefined }, { rack, onAcknowledgement });
  withDefaults({ partitions: "all" }, { partitions }, { partitions: ["all", "assigned"] });
  const levels = { isolationLevel: ["read_committed", "group"] };
  withDefaults({ isolationLevel: "read_committed" }, { isolationLevel }, levels);
  return { rack, partitions, isolationLevel, onAcknowledgement };
}

/** Throws Fault "configuration" for an invalid option. */
export function queueRunSettings(
  options: QueueRunOptions,
  topics: RunContext["topics"],
): WorkerSettings {
  checkOptions(options, QUEUE_RUN_NAMES);
  const settings = runSettings(options, { topics, usualTimeoutMs: DEFAULT_TIMEOUT_MS });
  // `runSettings` has validated these, but limits durations to those of a timer.
  const { maxAttempts, initialMs, maxMs } = options.retry ?? {};
  return { ...settings, retryLimits: { maxAttempts, initialMs, maxMs } };
}

/** Undefined for the default. Throws Fault "configuration" for an invalid option. */
export function drainTimeoutOf(given: QueueCloseOptions): number | undefined {
  const options = checkCloseOptions(given, CLOSE_NAMES);
  if (options.drainTimeoutMs === undefined) return undefined;
  return withDefaults({ drainTimeoutMs: 0 }, options).drainTimeoutMs;
}
