// Requests that name many partitions: each is resolved and asked for itself, and a refusal of one
// is that one's answer.

import type { Clock, PartitionRef } from "@odradek/base";
import type { ErrorName } from "@odradek/protocol/errors";
import { type CallOutcome, type Refused, refusedBy } from "../calls/refused.ts";
import type { MaybePromise, Outcomes } from "../partitions/service.ts";
import { nextTurn, RepeatLimit, SLICE_ENTRIES } from "../calls/long_lists.ts";

export interface PartitionCalls<Item, Call, Result extends object> {
  /** Returns the call for an item, or its error. It may also throw Refusal. */
  readonly resolve: (item: Item) => Call | ErrorName;
  readonly perform: (calls: readonly Call[]) => MaybePromise<Outcomes<Result>>;
}

/**
 * The outcomes of all items, in their order. Rejects with Refusal, before any call is performed, if
 * too many partitions are repeated.
 */
export async function callPartitions<Item, Call extends PartitionRef, Result extends object>(
  clock: Clock,
  items: readonly Item[],
  { resolve, perform }: PartitionCalls<Item, Call, Result>,
): Promise<CallOutcome<Result>[]> {
  const repeats = new RepeatLimit();
  const calls: Call[] = [];
  const failures: (Refused | undefined)[] = [];
  for (const item of items) {
    let call: Call | undefined;
    try {
      const resolved = resolve(item);
      if (typeof resolved !== "string") call = resolved;
      failures.push(typeof resolved === "string" ? { refused: resolved } : undefined);
    } catch (error) {
      failures.push(refusedBy(error));
    }
    if (call !== undefined) {
      repeats.add(call.topicId, call.partition);
      calls.push(call);
    }
    if (failures.length % SLICE_ENTRIES === 0) await nextTurn(clock);
  }
  // A slice does not wait for the one before it, so that all share the request's timeout.
  const slices: Promise<Outcomes<Result>>[] = [];
  for (let at = 0; at < calls.length; at += SLICE_ENTRIES) {
    if (at > 0) await nextTurn(clock);
    const slice = Promise.resolve(perform(calls.slice(at, at + SLICE_ENTRIES)));
    // `Promise.all` reports the error, but only in a later turn.
    slice.catch(() => undefined);
    slices.push(slice);
  }
  // `flat` would copy the elements one by one, in V8's runtime.
  const results = ([] as CallOutcome<Result>[]).concat(...(await Promise.all(slices)));
  if (calls.length === items.length) return results;
  let next = 0;
  return failures.map((failure) => failure ?? (results[next++] as CallOutcome<Result>));
}

/** Splits what was answered for all partitions into the answers of each topic. */
export function perTopic<Topic, Answer>(
  topics: readonly Topic[],
  count: (topic: Topic) => number,
  answers: readonly Answer[],
): [Topic, Answer[]][] {
  let at = 0;
  return topics.map((topic) => {
    const own = answers.slice(at, at + count(topic));
    at += own.length;
    return [topic, own];
  });
}

/** Up to this many items, comparing all pairs is cheaper than a set. */
const COMPARED_MAX = 16;

/** The keys must be all strings or all numbers. */
function isAscending<T>(items: readonly T[], keyOf: (item: T) => string | number): boolean {
  let previous = keyOf(items[0] as T);
  for (let i = 1; i < items.length; i++) {
    const key = keyOf(items[i] as T);
    if (!(previous < key)) return false;
    previous = key;
  }
  return true;
}

/** Whether two items have the same key. Valid requests rarely name anything twice. */
export function hasRepeats<T>(items: readonly T[], keyOf: (item: T) => string | number): boolean {
  if (items.length > COMPARED_MAX) {
    return !isAscending(items, keyOf) && new Set(items.map(keyOf)).size < items.length;
  }
  for (let i = 1; i < items.length; i++) {
    const key = keyOf(items[i] as T);
    for (let j = 0; j < i; j++) if (keyOf(items[j] as T) === key) return true;
  }
  return false;
}
