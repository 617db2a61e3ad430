// Requests that name many partitions: each is resolved and asked for itself, and a refusal of one
// is that one's answer.

import { type CallOutcome, refusedBy } from "../partitions/refused.ts";
import type { MaybePromise, Outcomes } from "../partitions/service.ts";

/**
 * The outcomes of all `items`, in their order. `resolve` makes the call for one, or refuses;
 * `ask` carries out all calls that were made.
 */
export async function askPartitions<Item, Call, Answer extends object>(
  items: readonly Item[],
  resolve: (item: Item) => Call,
  ask: (calls: readonly Call[]) => MaybePromise<Outcomes<Answer>>,
): Promise<CallOutcome<Answer>[]> {
  const calls: Call[] = [];
  const outcomes: (CallOutcome<Answer> | undefined)[] = items.map((item) => {
    try {
      calls.push(resolve(item));
      return undefined;
    } catch (error) {
      return refusedBy(error);
    }
  });
  const answers = calls.length === 0 ? [] : await ask(calls);
  let next = 0;
  return outcomes.map((outcome) => outcome ?? (answers[next++] as CallOutcome<Answer>));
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

/** Whether two items have the same key. Valid requests rarely name anything twice. */
export function hasRepeats<T>(items: readonly T[], keyOf: (item: T) => string | number): boolean {
  if (items.length > COMPARED_MAX) return new Set(items.map(keyOf)).size < items.length;
  for (let i = 1; i < items.length; i++) {
    const key = keyOf(items[i] as T);
    for (let j = 0; j < i; j++) if (keyOf(items[j] as T) === key) return true;
  }
  return false;
}
