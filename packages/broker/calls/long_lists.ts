// Serves the entries of a request in slices, so that a long list neither blocks its reactor nor has
// all its entries in flight at once. Also limits repeated entries, which multiply the response.

import type { Clock } from "@odradek/base";
import { Refusal } from "@odradek/protocol/refusal";

/** A slice takes a few milliseconds. */
export const SLICE_ENTRIES = 500;
export const REPEATS_MAX = 1000;
const REPEATED_BYTES_MAX = 16 * 1024 * 1024;
/** About what a field takes in memory, apart from its characters or bytes. */
const FIELD_BYTES = 16;

/** Lets the reactor serve other requests. */
export function nextTurn(clock: Clock): Promise<void> {
  return new Promise((resolve) => clock.soon(resolve));
}

/** Like `Promise.all(entries.map(serve))`. The first slice starts synchronously. */
export async function mapInSlices<Entry, Result>(
  clock: Clock,
  entries: readonly Entry[],
  serve: (entry: Entry) => Result | Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = [];
  for (let at = 0; at < entries.length; at += SLICE_ENTRIES) {
    if (at > 0) await nextTurn(clock);
    const slice = entries.slice(at, at + SLICE_ENTRIES).map((entry) => serve(entry));
    results.push(...(await Promise.all(slice)));
  }
  return results;
}

export interface EntryDescriber<Entry, Result> {
  readonly keyOf: (entry: Entry) => string;
  readonly describe: (entry: Entry) => Promise<Result>;
}

/**
 * Like `mapInSlices`, for results of any size. Kafka responds to each repetition of an entry; here
 * those are served one at a time, and reject with Refusal once they are too many or too large.
 */
export async function describeInSlices<Entry, Result>(
  clock: Clock,
  entries: readonly Entry[],
  { keyOf, describe }: EntryDescriber<Entry, Result>,
): Promise<Result[]> {
  const repeats = new RepeatLimit();
  let previous: Promise<unknown> = Promise.resolve();
  const describeAgain = async (entry: Entry): Promise<Result> => {
    await nextTurn(clock);
    return repeats.charge(await describe(entry));
  };
  const isRepeated = entries.map((entry) => repeats.add(keyOf(entry)));
  let next = 0;
  return await mapInSlices(clock, entries, (entry) => {
    if (!isRepeated[next++]) return describe(entry);
    const result = previous.then(() => describeAgain(entry));
    previous = result;
    return result;
  });
}

/** Counts the repeated entries of one request. Its methods throw Refusal with INVALID_REQUEST. */
export class RepeatLimit {
  /** A set is allocated only for the second partition of a name. */
  readonly #seen = new Map<string, number | Set<number>>();
  #repeats = 0;
  #bytes = 0;

  /** Returns whether the entry was added before. */
  add(name: string, partition = 0): boolean {
    const seen = this.#seen.get(name);
    if (seen === partition || (seen instanceof Set && seen.has(partition))) {
      if (++this.#repeats > REPEATS_MAX) throw exceeded(`more than ${REPEATS_MAX} entries`);
      return true;
    }
    if (seen instanceof Set) seen.add(partition);
    else this.#seen.set(name, seen === undefined ? partition : new Set([seen, partition]));
    return false;
  }

  /** Starts a list that may have the same entries. The count of repeats continues. */
  forgetEntries(): void {
    this.#seen.clear();
  }

  /** Counts the result for a repeated entry, and returns it. */
  charge<Result>(result: Result): Result {
    this.#bytes += sizeOf(result);
    if (this.#bytes <= REPEATED_BYTES_MAX) return result;
    throw exceeded(`entries whose results exceed ${REPEATED_BYTES_MAX} bytes`);
  }
}

function exceeded(what: string): Refusal {
  return new Refusal("INVALID_REQUEST", `The request repeats ${what}; list each only once`);
}

function sizeOf(value: unknown): number {
  if (typeof value === "string" || value instanceof Uint8Array) return FIELD_BYTES + value.length;
  if (typeof value !== "object" || value === null) return FIELD_BYTES;
  return Object.values(value).reduce((sum: number, one) => sum + sizeOf(one), FIELD_BYTES);
}
