// How a program wants its records to be handled.

import type { Backoff } from "../../cluster/backoff.ts";
import { withDefaults, wrongArgument } from "../../settings.ts";
import type { RecordOrder } from "./partition_work.ts";

export interface RetryOptions extends Partial<Backoff> {
  /** How often a record is given to the handler, at most. Default: 10. */
  readonly tries?: number;
  /** Whether another try can help after an error. Default: always. */
  readonly isWorthwhile?: (error: unknown) => boolean;
}

export interface RunOptions {
  /** The number of handlers that work at the same time. Default: 1. */
  readonly concurrency?: number;
  /**
   * Which records are handled in their order, one after the other: those of a partition, or only
   * those with the same key. Records without a key then have no order. Default: "partition".
   */
  readonly order?: RecordOrder;
  /**
   * When a record is tried again with which the handler has failed. Others go on meanwhile, as far
   * as `order` allows. Default: up to 10 times, after 100 ms, 200 ms … 30 s.
   */
  readonly retry?: RetryOptions;
  /**
   * The topic that takes records which have failed for good. Their headers say why, as those of
   * Kafka's share groups do (KIP-1191). It is created if it is missing. Default: none, so that
   * `run` throws RecordError instead.
   *
   * A record and the commit of its offset are one transaction, whose id begins with the group's.
   * Where ACLs do not allow it, or with `autoCommitMs: false`, a crash may write a record twice.
   */
  readonly deadLetters?: string;
  /** Time for one try, after which it counts as failed. Default: `rebalanceTimeoutMs`. */
  readonly timeoutMs?: number;
  /** Ends the run, without an error, when the handlers at work have ended. */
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
