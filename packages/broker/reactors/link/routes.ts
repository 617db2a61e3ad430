// The ways in which a call is split over reactors, and its answers are joined. Each reactor gets
// one call with its part.

import { onAbort, type PartitionRef, type Uuid } from "@odradek/base";
import { type Eventual, isLater, type Later } from "@odradek/base/async/pending";
import {
  addLookup,
  type FoundOffsets,
  foundAt,
  lookupAt,
  lookupCount,
  newFound,
  newLookups,
  type OffsetLookups,
  setFound,
} from "../../partitions/offset_lookups.ts";
import type { WaitTerms } from "../../partitions/service.ts";

/** The reactors of a node, as one of them sees them. */
export interface ReactorCircle {
  readonly count: number;
  /** The number of this reactor. */
  readonly own: number;
  readonly ownerOf: (topicId: Uuid, partition: number) => number;
}

export type AnyCall = (...args: never[]) => unknown;

/** `ask` makes the same call on one reactor, with the given arguments. */
export type Route<Call extends AnyCall> = (
  circle: ReactorCircle,
  ask: (reactor: number, args: Parameters<Call>) => ReturnType<Call>,
  args: Parameters<Call>,
) => ReturnType<Call>;

type ListCall = (calls: readonly never[], ...terms: never[]) => Eventual<readonly unknown[]>;

/** One answer in the list that a call returns. */
type AnswerIn<Call extends ListCall> = Awaited<ReturnType<Call>>[number];

interface Part {
  readonly owner: number;
  readonly calls: PartitionRef[];
  /** Where the calls stand in the whole list. */
  readonly places: number[];
}

/**
 * For calls whose first argument lists questions, each on a partition, and which return as many
 * answers in the same order. `gather` adjusts the answers if several reactors have given them.
 */
export function eachPartition<Call extends ListCall>(
  gather?: (answers: AnswerIn<Call>[], args: Parameters<Call>) => AnswerIn<Call>[],
): Route<Call> {
  return (circle, ask, args) => {
    const calls: readonly PartitionRef[] = args[0];
    const parts = split(circle, calls);
    if (parts.length <= 1) return ask(parts[0]?.owner ?? circle.own, args);
    const asked: unknown[] = [];
    for (const part of parts) {
      const partArgs: unknown[] = args.slice();
      partArgs[0] = part.calls;
      asked.push(ask(part.owner, partArgs as Parameters<Call>));
    }
    const join = (answers: readonly unknown[]): AnswerIn<Call>[] => {
      const all = new Array<AnswerIn<Call>>(calls.length);
      for (let i = 0; i < parts.length; i++) {
        const own = answers[i] as readonly AnswerIn<Call>[];
        let next = 0;
        for (const place of (parts[i] as Part).places) all[place] = own[next++] as AnswerIn<Call>;
      }
      return gather === undefined ? all : gather(all, args);
    };
    const mustWait = asked.some(isLater);
    const joined = mustWait ? Promise.all(asked).then(join) : join(asked);
    return joined as ReturnType<Call>;
  };
}

/** As `eachPartition`, for the rows of offset lookups. */
export async function eachLookup(
  { count, ownerOf }: ReactorCircle,
  ask: (reactor: number, args: [OffsetLookups]) => Promise<FoundOffsets>,
  [all]: [OffsetLookups],
): Promise<FoundOffsets> {
  if (count === 1) return await ask(0, [all]);
  const byOwner: ({ readonly lookups: OffsetLookups; readonly rows: number[] } | undefined)[] = [];
  for (let row = 0; row < lookupCount(all); row++) {
    const lookup = lookupAt(all, row);
    const owner = ownerOf(lookup.topicId, lookup.partition);
    const part = (byOwner[owner] ??= { lookups: newLookups(all.options), rows: [] });
    addLookup(part.lookups, lookup);
    part.rows.push(row);
  }
  const found = newFound(all);
  const asked = byOwner.map(async (part, owner) => {
    if (part === undefined) return;
    const some = await ask(owner, [part.lookups]);
    part.rows.forEach((row, i) => setFound(found, row, foundAt(some, i)));
  });
  await Promise.all(asked);
  return found;
}

/** For calls whose first argument names a partition. */
export function onePartition<
  Call extends (partition: PartitionRef, ...terms: never[]) => unknown,
>(): Route<Call> {
  return ({ ownerOf }, ask, args) => {
    const [{ topicId, partition }] = args as unknown as [PartitionRef];
    return ask(ownerOf(topicId, partition), args);
  };
}

/** For calls whose first argument names the reactor, by the number of its thread. */
export function namedReactor<Call extends AnyCall>(): Route<Call> {
  return (_, ask, args) => {
    const [{ thread }] = args as unknown as [{ readonly thread: number }];
    return ask(thread, args);
  };
}

/**
 * For calls on the other reactors, one after the other, until a result is neither false nor
 * undefined. Returns the last result.
 */
export function firstOfOthers<Call extends AnyCall>(): Route<Call> {
  const route = async ({ count, own }: ReactorCircle, ask: (reactor: number) => unknown) => {
    let result: unknown;
    for (let i = 1; i < count && !result; i++) result = await ask((own + i) % count);
    return result;
  };
  return (circle, ask, args) => route(circle, (reactor) => ask(reactor, args)) as ReturnType<Call>;
}

/** For calls on all reactors, which return lists. */
export function everyReactor<
  Call extends (...args: never[]) => Promise<readonly unknown[]>,
>(): Route<Call> {
  return ({ count }, ask, args) => {
    const asked = Array.from({ length: count }, (_, reactor) => ask(reactor, args));
    return Promise.all(asked).then((lists) => lists.flat()) as ReturnType<Call>;
  };
}

/** What `firstOfAny` needs of the options of a wait. */
type SplitWait = Pick<WaitTerms, "bytesMin" | "bytesFound" | "signal" | "resting">;

/**
 * Waits until one of the reactors has received its share of the bytes that the last read lacked,
 * counted from that read. The partitions cannot have `bytesMin` together before then. They may not
 * have it then either, so the caller must read again, and wait for the rest.
 */
export async function firstOfAny<Call extends PartitionRef, Terms extends SplitWait>(
  circle: ReactorCircle,
  ask: (reactor: number, args: [readonly Call[], Terms]) => Later<void>,
  [calls, terms]: [readonly Call[], Terms],
): Promise<void> {
  const { own } = circle;
  const parts = split(circle, calls);
  // The idle partitions of a session are watched on this reactor.
  if (terms.resting !== undefined && !parts.some(({ owner }) => owner === own)) {
    parts.push({ owner: own, calls: [], places: [] });
  }
  if (parts.length <= 1) return await ask(parts[0]?.owner ?? own, [calls, terms]);
  const missing = terms.bytesFound.reduce((left, bytes) => left - bytes, terms.bytesMin);
  const share = Math.max(1, Math.ceil(missing / parts.length));
  const others = new AbortController();
  const { signal } = others;
  // Not `AbortSignal.any`, which retains memory: see `withLinkedSignal`.
  const unlink = onAbort(terms.signal, () => others.abort());
  if (terms.signal.aborted) others.abort();
  try {
    await Promise.race(
      parts.map(({ owner, calls: part, places }) => {
        const bytesFound = places.map((place) => terms.bytesFound[place] ?? 0);
        const bytesMin = bytesFound.reduce((sum, bytes) => sum + bytes, share);
        const resting = owner === own ? terms.resting : undefined;
        return ask(owner, [part as Call[], { ...terms, bytesMin, bytesFound, signal, resting }]);
      }),
    );
  } finally {
    unlink();
    // Without a reason, this would create an exception with a stack trace.
    others.abort(null);
  }
}

function split({ ownerOf }: ReactorCircle, calls: readonly PartitionRef[]): Part[] {
  const parts: Part[] = [];
  let place = 0;
  for (const call of calls) {
    const owner = ownerOf(call.topicId, call.partition);
    const part = parts.find((one) => one.owner === owner);
    if (part === undefined) parts.push({ owner, calls: [call], places: [place] });
    part?.calls.push(call);
    part?.places.push(place);
    place++;
  }
  return parts;
}
