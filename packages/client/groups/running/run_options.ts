// The options of `run`, with their defaults.

import type { Backoff, BackoffOptions } from "../../cluster/backoff.ts";
import { checkOptions, type OptionNames } from "../../options/check_options.ts";
import { type AnyTopic, isTopic } from "../../serdes/topic.ts";
import { withDefaults, wrongArgument } from "../../settings.ts";
import type { RecordOrder } from "./partition_work.ts";

export interface RetryOptions extends BackoffOptions {
  /** Maximum number of attempts per record, including the first. Default: 10. */
  readonly maxAttempts?: number;
  /** Whether to retry after this error. Default: always. */
  readonly shouldRetry?: (error: unknown) => boolean;
}

export interface RunOptions {
  /** Maximum number of concurrent handlers. Default: 1. */
  readonly concurrency?: number;
  /**
   * Which records are processed sequentially: those of a partition, or only those with the same
   * key, in which case records without a key are unordered. Default: "partition".
   */
  readonly order?: RecordOrder;
  /**
   * The retry policy for a failed handler. Other records proceed meanwhile, as far as `order`
   * allows. Default: 10 attempts, with a backoff of 100 ms, 200 ms … 30 s.
   */
  readonly retry?: RetryOptions;
  /**
   * The dead letter topic for records that fail permanently; it is created if missing. Records keep
   * their bytes, and headers give the reason, as in Kafka's share groups (KIP-1191). Default: none,
   * so `run` throws RecordError.
   *
   * The dead letter and the offset commit are one transaction, whose id starts with the group id.
   * Without transactions, or with `autoCommitMs: false`, a crash may duplicate a dead letter.
   */
  readonly deadLetters?: string | AnyTopic;
  /** How long writing a dead letter is retried before `run` throws RecordError. Default: 60 s. */
  readonly deadLetterTimeoutMs?: number;
  /** Timeout of one attempt, which aborts the handler's signal. Default: `rebalanceTimeoutMs`. */
  readonly timeoutMs?: number;
  /**
   * What follows a timeout. "wait": the next attempt starts after the handler has returned.
   * "abandon": the attempt fails immediately, so two handlers may run for one key. Default: "wait".
   */
  readonly onTimeout?: "wait" | "abandon";
  /** Stops the run, without an error, once the running handlers have finished. */
  readonly signal?: AbortSignal | undefined;
}

export interface RetrySettings {
  readonly maxAttempts: number;
  readonly backoff: Backoff;
  readonly shouldRetry: (error: unknown) => boolean;
}

export interface RunSettings extends RetrySettings {
  readonly concurrency: number;
  readonly order: RecordOrder;
  readonly deadLetters: string | undefined;
  readonly deadLetterTimeoutMs: number;
  readonly timeoutMs: number;
  readonly onTimeout: "wait" | "abandon";
}

const DEFAULTS: Pick<RunSettings, "concurrency" | "order" | "deadLetterTimeoutMs" | "onTimeout"> = {
  concurrency: 1,
  order: "partition",
  deadLetterTimeoutMs: 60_000,
  onTimeout: "wait",
};

const CHOICES = { order: ["partition", "key"], onTimeout: ["wait", "abandon"] };

const RETRY_DEFAULTS = {
  maxAttempts: 10,
  initialMs: 100,
  maxMs: 30_000,
  shouldRetry: (_: unknown): boolean => true,
};

export const RUN_NAMES: OptionNames<RunOptions> = {
  of: "run()",
  known: {
    concurrency: true,
    order: true,
    retry: true,
    deadLetters: true,
    deadLetterTimeoutMs: true,
    timeoutMs: true,
    onTimeout: true,
    signal: true,
  },
  foreign: {
    partitionsConsumedConcurrently: "concurrency",
    autoCommit: "autoCommitMs: false in consumer()",
    autoCommitInterval: "autoCommitMs in consumer()",
    fromBeginning: 'reset: "earliest" or "latest" in consumer()',
    retries: "retry: { maxAttempts }",
    maxAttempts: "retry: { maxAttempts }",
    dlq: "deadLetters",
    deadLetterTopic: "deadLetters",
  },
};

const RETRY_NAMES: OptionNames<RetryOptions> = {
  of: "retry",
  known: RETRY_DEFAULTS,
  foreign: {
    retries: "maxAttempts",
    attempts: "maxAttempts",
    initialRetryTime: "initialMs",
    maxRetryTime: "maxMs",
  },
};

export interface RunContext {
  /** The topics that are consumed by name. */
  readonly topics: ReadonlyMap<string, unknown>;
  readonly usualTimeoutMs: number;
}

/** Throws Fault "configuration" for an invalid option. */
export function runSettings(
  options: RunOptions,
  { topics, usualTimeoutMs }: RunContext,
): RunSettings {
  const { retry, deadLetters, signal: _, ...others } = checkOptions(options, RUN_NAMES);
  const all = withDefaults({ ...DEFAULTS, timeoutMs: usualTimeoutMs }, others, CHOICES);
  const { concurrency, order, deadLetterTimeoutMs, timeoutMs, onTimeout } = all;
  if (!(concurrency >= 1)) throw wrongArgument("concurrency", concurrency, "a number >= 1");
  return {
    ...{ concurrency, order, deadLetterTimeoutMs, timeoutMs, onTimeout },
    ...retrySettings(retry),
    deadLetters: deadLetterTopicOf(deadLetters, topics),
  };
}

/** Throws Fault "configuration" for an invalid option. */
function retrySettings(retry: RetryOptions | undefined): RetrySettings {
  if (retry !== undefined && (typeof retry !== "object" || retry === null)) {
    throw wrongArgument("retry", retry, "{ maxAttempts, initialMs, maxMs, shouldRetry }");
  }
  const given = checkOptions(retry ?? {}, RETRY_NAMES);
  const all = withDefaults(RETRY_DEFAULTS, given);
  const { maxAttempts, initialMs, maxMs, shouldRetry } = all;
  if (!(maxAttempts >= 1)) throw wrongArgument("maxAttempts", maxAttempts, "a number >= 1");
  return { maxAttempts, shouldRetry, backoff: { initialMs, maxMs } };
}

/** The name in the option `deadLetters`. Throws Fault "configuration" if it is invalid. */
export function deadLetterTopicOf(
  given: RunOptions["deadLetters"],
  topics: RunContext["topics"],
): string | undefined {
  if (given === undefined) return undefined;
  const name = isTopic(given) ? given.name : given;
  if (typeof name !== "string" || name === "") {
    throw wrongArgument("deadLetters", given, "a topic or its name");
  }
  // Each dead letter would be consumed, fail and be written again, forever.
  if (topics.has(name)) {
    throw wrongArgument("deadLetters", name, "a topic other than those consumed");
  }
  return name;
}
