// Sends a reactor's calls to the owners of their partitions, and hides moves from the callers:
// writes to a moving partition are held in order, and a read that missed it is repeated.

import { assert, idKeyOf, type Lease, type PartitionRef, withLinkedSignal } from "@odradek/base";
import type { Eventual } from "@odradek/base/async/pending";
import { isRefused } from "../../calls/refused.ts";
import {
  type FoundOffsets,
  lookupAt,
  type OffsetLookups,
} from "../../partitions/offset_lookups.ts";
import type {
  AppendCall,
  MaybePromise,
  Outcomes,
  PartitionService,
} from "../../partitions/service.ts";
import { eachPartition } from "../link/routes.ts";
import type { Ownership } from "../ownership.ts";
import { waitLocally } from "../tails/local_wait.ts";

export interface PartitionRouterOptions {
  /** The number of this reactor. */
  readonly index: number;
  readonly ownership: Ownership;
  /** The partitions of this reactor. */
  readonly own: PartitionService;
  /** The partitions of each other reactor, by its number. */
  readonly others: readonly (PartitionService | undefined)[];
  /** The partitions of all reactors, routed by `ownership`. */
  readonly all: PartitionService;
}

/** The state of a move in progress. */
interface Hold {
  /** The moving partitions, by `idKeyOf`. */
  readonly keys: ReadonlySet<string>;
  /** The calls to make when the move is over, in order. */
  readonly queue: (() => void)[];
  readonly over: AbortController;
}

type Send<Call, Result> = (calls: readonly Call[]) => Eventual<Outcomes<Result>>;

/** `eachPartition` splits a write between these two pseudo-reactors. */
const NOW = 0;
const LATER = 1;

export class PartitionRouter implements PartitionService {
  readonly #index: number;
  readonly #ownership: Ownership;
  readonly #own: PartitionService;
  readonly #others: PartitionRouterOptions["others"];
  readonly #all: PartitionService;
  #hold: Hold | undefined;

  constructor({ index, ownership, own, others, all }: PartitionRouterOptions) {
    this.#index = index;
    this.#ownership = ownership;
    this.#own = own;
    this.#others = others;
    this.#all = all;
  }

  /** Holds back writes to these partitions until `resume`. */
  hold(partitions: readonly PartitionRef[]): void {
    assert(this.#hold === undefined, "One move is in progress at a time");
    this.#hold = { keys: new Set(partitions.map(idKeyOf)), queue: [], over: new AbortController() };
  }

  /** Makes the held calls synchronously, so that no later call overtakes them. */
  resume(): void {
    const hold = this.#hold;
    this.#hold = undefined;
    for (const send of hold?.queue ?? []) send();
    hold?.over.abort();
  }

  /** Repeats a query of all reactors until no move has overlapped it, so that it misses nothing. */
  async betweenMoves<T>(query: () => Promise<T>): Promise<T> {
    for (;;) {
      const { version } = this.#ownership;
      const result = await query();
      const hold = this.#hold;
      if (hold !== undefined) await afterMove(hold, () => undefined);
      else if (this.#ownership.version === version) return result;
    }
  }

  readonly append: PartitionService["append"] = (calls, terms) => {
    if (this.#hold === undefined) return this.#serviceFor(calls).append(calls, terms);
    return this.#write(calls, (some) => this.#all.append(some, terms), withCopiedBatch);
  };

  readonly deleteRecords: PartitionService["deleteRecords"] = async (calls, terms) =>
    await this.#write(calls, (some) => this.#all.deleteRecords(some, terms));

  readonly endTransactions: PartitionService["endTransactions"] = async (calls, terms) =>
    await this.#write(calls, (some) => this.#all.endTransactions(some, terms));

  readonly appendAt: PartitionService["appendAt"] = async (calls, terms) =>
    await this.#write(calls, (some) => this.#all.appendAt(some, terms));

  readonly appendCopy: PartitionService["appendCopy"] = async (calls) =>
    await this.#write(calls, (some) => this.#all.appendCopy(some));

  readonly readCommitted: PartitionService["readCommitted"] = async (calls) =>
    await this.#read(calls, () => this.#all.readCommitted(calls));

  readonly fetch: PartitionService["fetch"] = (calls, limits) =>
    this.#read(calls, () => this.#serviceFor(calls).fetch(calls, limits));

  readonly waitForData: PartitionService["waitForData"] = (calls, terms) => {
    const hold = this.#holdOf(calls);
    if (hold === undefined) {
      const own = this.#own;
      if (this.#serviceFor(calls) === own) return own.waitForData(calls, terms);
      const waiting = waitLocally(calls, terms, { own, serviceOf: this.#serviceOf });
      return waiting ?? this.#all.waitForData(calls, terms);
    }
    // The wait may reach a reactor that no longer has the partition, and would never be woken.
    return withLinkedSignal([terms.signal, hold.over.signal], async (signal) =>
      this.#all.waitForData(calls, { ...terms, signal }),
    );
  };

  readonly rest: NonNullable<PartitionService["rest"]> = (call, options) =>
    this.#serviceOf(call)?.rest?.(call, options);

  catchUp(): Promise<unknown> | undefined {
    let all: Promise<unknown> | undefined;
    for (const other of this.#others) {
      const one = other?.catchUp?.();
      if (one !== undefined) all = all === undefined ? one : Promise.all([all, one]);
    }
    return all;
  }

  countSent(partition: PartitionRef, bytes: number, isFollower: boolean): void {
    this.#serviceOf(partition)?.countSent?.(partition, bytes, isFollower);
  }

  readonly offsets: PartitionService["offsets"] = async (lookups) =>
    await this.#repeat(lookups, () => this.#all.offsets(lookups), missedLookups);

  readonly epochEnds: PartitionService["epochEnds"] = (calls) =>
    this.#read(calls, () => this.#all.epochEnds(calls));

  readonly producers: PartitionService["producers"] = (calls) =>
    this.#read(calls, () => this.#all.producers(calls));

  readonly located: PartitionService["located"] = (calls) =>
    this.#read(calls, () => this.#all.located(calls));

  /** It is idempotent, so it is repeated like a read if it misses a partition in transit. */
  readonly moveToDirectory: PartitionService["moveToDirectory"] = (calls) =>
    this.#read(calls, () => this.#all.moveToDirectory(calls));

  readonly preferDirectories: PartitionService["preferDirectories"] = (preferences) =>
    this.#all.preferDirectories(preferences);

  /**
   * Makes a call at once, or after the move if one of its partitions is moving. Unlike the writes
   * above, later calls on the other partitions can overtake it.
   */
  afterMoves<T>(calls: readonly PartitionRef[], call: () => MaybePromise<T>): MaybePromise<T> {
    const hold = this.#holdOf(calls);
    return hold === undefined ? call() : afterMove(hold, call);
  }

  readonly #serviceOf = ({ topicId, partition }: PartitionRef): PartitionService | undefined => {
    const owner = this.#ownership.ownerOf(topicId, partition);
    return owner === this.#index ? this.#own : this.#others[owner];
  };

  #serviceFor(calls: readonly PartitionRef[]): PartitionService {
    for (const { topicId, partition } of calls) {
      if (this.#ownership.ownerOf(topicId, partition) !== this.#index) return this.#all;
    }
    return this.#own;
  }

  #holdOf(calls: readonly PartitionRef[]): Hold | undefined {
    const hold = this.#hold;
    return hold !== undefined && calls.some((one) => hold.keys.has(idKeyOf(one)))
      ? hold
      : undefined;
  }

  /** The part for other partitions is sent at once, or their later writes would overtake it. */
  #write<Call extends PartitionRef, Result>(
    calls: readonly Call[],
    send: Send<Call, Result>,
    keep: (call: Call) => Call = (call) => call,
  ): Eventual<Outcomes<Result>> {
    const hold = this.#holdOf(calls);
    if (hold === undefined) return send(calls);
    const ownerOf = (topicId: Call["topicId"], partition: number): number =>
      hold.keys.has(idKeyOf({ topicId, partition })) ? LATER : NOW;
    return eachPartition<Send<Call, Result>>()(
      { count: 2, own: NOW, ownerOf },
      (when, [part]) => {
        if (when === NOW) return send(part);
        const kept = part.map(keep);
        return afterMove(hold, () => send(kept));
      },
      [calls],
    );
  }

  #read<Result extends object>(
    calls: readonly PartitionRef[],
    read: () => MaybePromise<Outcomes<Result>>,
  ): MaybePromise<Outcomes<Result>> {
    return this.#repeat<readonly PartitionRef[], Outcomes<Result>>(calls, read, missedCalls);
  }

  /** `missedIn` returns the partitions that a reactor did not have. */
  #repeat<Request, Result>(
    request: Request,
    read: () => MaybePromise<Result>,
    missedIn: (request: Request, result: Result) => readonly PartitionRef[],
  ): MaybePromise<Result> {
    const { version } = this.#ownership;
    const reading = read();
    if (this.#hold === undefined && !(reading instanceof Promise)) return reading;
    const check = (result: Result): MaybePromise<Result> => {
      const hasChanged = this.#ownership.version !== version;
      if (this.#hold === undefined && !hasChanged) return result;
      const missed = missedIn(request, result);
      const hold = this.#holdOf(missed);
      if (hold === undefined && !(hasChanged && missed.length > 0)) return result;
      if (Array.isArray(result))
        for (const one of result) (one.lease as Lease | undefined)?.release();
      const again = () => this.#repeat(request, read, missedIn);
      return hold === undefined ? again() : afterMove(hold, again);
    };
    return reading instanceof Promise ? reading.then(check) : check(reading);
  }
}

function missedCalls(calls: readonly PartitionRef[], outcomes: Outcomes<object>): PartitionRef[] {
  return calls.filter((_, i) => isNotHere(outcomes[i]));
}

function missedLookups(lookups: OffsetLookups, { errors }: FoundOffsets): PartitionRef[] {
  return [...errors].filter(([, error]) => isNotHere(error)).map(([row]) => lookupAt(lookups, row));
}

function afterMove<T>({ queue }: Hold, call: () => Eventual<T>): Promise<T> {
  const run = async (): Promise<T> => await call();
  return new Promise((resolve) => queue.push(() => resolve(run())));
}

/** The bytes of a request are valid during the call only. */
function withCopiedBatch(call: AppendCall): AppendCall {
  return { ...call, batch: new Uint8Array(call.batch) };
}

function isNotHere(outcome: object | undefined): boolean {
  return (
    outcome !== undefined && isRefused(outcome) && outcome.refused === "NOT_LEADER_OR_FOLLOWER"
  );
}
