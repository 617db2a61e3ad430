// How a program wants its records to be handled.

import type { Backoff } from "../../cluster/backoff.ts";
import { withDefaults, wrongArgument } from "../../settings.ts";
import type { RecordOrder } from "./partition_work.ts";

export interface RetryOptions extends Partial<Backoff> {
  /** Maximum number of attempts per record, including the first. Default: 10. */
  readonly tries?: number;
  /** Whether to retry after this error. Default: always. */
  readonly isWorthwhile?: (error: unknown) => boolean;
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
   * The dead letter topic for records that fail permanently; it is created if missing. Headers give
   * the reason, as in Kafka's share groups (KIP-1191). Default: none, so `run` throws RecordError.
   *
   * The dead letter and the offset commit are one transaction, whose id starts with the group id.
   * If ACLs deny that, or with `autoCommitMs: false`, a crash may duplicate a dead letter.
   */
  readonly deadLetters?: string;
  /** Timeout of one attempt, after which it counts as failed. Default: `rebalanceTimeoutMs`. */
  readonly timeoutMs?: number;
  /** Stops the run, without an error, once the running handlers have finished. */
  readonly signal?: AbortSignal | undefined;
}

export interface RunSettings {
  readonly concurrency: number;
  readonly order: RecordOrder;
  readonly tries: number;
  readonly backoff: Backoff;
  readonly isWorthwhile: (error: unknown) => boolean;
  readonly deadLetters: string | undefined;
  readonly timeoutMs: number;
}

const DEFAULTS = { concurrency: 1, order: "partition" as RecordOrder };
const RETRY_DEFAULTS = {
  tries: 10,
  firstMs: 100,
  mostMs: 30_000,
  isWorthwhile: (_: unknown): boolean => true,
};

export interface RunContext {
  /** Those that are read. */
  readonly topics: ReadonlyMap<string, unknown>;
  readonly usualTimeoutMs: number;
}

/** Throws Fault "configuration" for an invalid option. */
export function runSettings(
  options: RunOptions,
  { topics, usualTimeoutMs }: RunContext,
): RunSettings {
  const { retry = {}, deadLetters, signal: _, ...others } = options;
  const defaults = { ...DEFAULTS, timeoutMs: usualTimeoutMs };
  const all = withDefaults(defaults, others, { order: ["partition", "key"] });
  if (typeof retry !== "object" || retry === null) {
    throw wrongArgument("retry", retry, "{ tries, firstMs, mostMs, isWorthwhile }");
  }
  const { tries, firstMs, mostMs, isWorthwhile } = withDefaults(RETRY_DEFAULTS, retry);
  if (!(all.concurrency >= 1)) {
    throw wrongArgument("concurrency", all.concurrency, "a number >= 1");
  }
  if (!(tries >= 1)) throw wrongArgument("tries", tries, "a number >= 1");
  checkDeadLetters(deadLetters, topics);
  return { ...all, tries, isWorthwhile, deadLetters, backoff: { firstMs, mostMs } };
}

function checkDeadLetters(name: unknown, topics: RunContext["topics"]): void {
  if (name === undefined) return;
  if (typeof name !== "string" || name === "") {
    throw wrongArgument("deadLetters", name, "a topic name");
  }
  // Each letter would be handled, fail and be written again, for ever.
  if (topics.has(name)) {
    throw wrongArgument("deadLetters", name, "a topic other than those consumed");
  }
}
