// The appends of one request while they wait: first for the write that they share with others, and
// then for the replicas that their acks require.

import { type Eventual, isLater } from "@odradek/base/async/pending";
import type { CallOutcome } from "../../calls/refused.ts";
import type { WaitingRequests } from "../../calls/waiting_requests.ts";
import type { Replica } from "../../replica/replica.ts";
import type { Appended } from "../../replica/writing/appended.ts";
import type { SharedAppend } from "../../replica/writing/shared_write.ts";
import type { TurnListener } from "../../replica/writing/write_turn.ts";
import type { AppendAnswer, MaybePromise, Outcomes } from "../service.ts";
import { CommitRequest, type CommitTarget, CommitWait } from "./committed.ts";

export const ACKS_ALL = -1;

export interface WantedAppend {
  readonly partition: Replica;
  readonly sizeBytes: number;
  readonly acks: number;
  readonly timeoutMs: number;
  /** The batch was appended in this one. */
  readonly leaderEpoch: number;
}

/** An append that is in the log, and is not yet confirmed as its acks require. */
export class Uncommitted extends CommitWait {
  readonly appended: Appended;

  constructor(wanted: WantedAppend, appended: Appended) {
    super(targetOf(wanted, appended));
    this.appended = appended;
  }
}

function targetOf({ partition, leaderEpoch, acks }: WantedAppend, done: Appended): CommitTarget {
  return { partition, leaderEpoch, nextOffset: done.nextOffset, isLocal: acks !== ACKS_ALL };
}

/** An append that is written at the end of this turn of the event loop. */
export class Gathered {
  readonly wanted: WantedAppend;
  readonly shared: SharedAppend;

  constructor(wanted: WantedAppend, shared: SharedAppend) {
    this.wanted = wanted;
    this.shared = shared;
  }
}

export type WrittenResult = MaybePromise<CallOutcome<AppendAnswer>> | Uncommitted;
export type AppendResult = WrittenResult | Gathered;

/** The part of `Appends` that its waiting requests use. */
export interface AppendsOwner {
  readonly requests: WaitingRequests;
  /** The number of appends that wait for the in-sync replicas. */
  waiting: number;
  resultOfWrite(gathered: Gathered): WrittenResult;
  resultOfCommit(uncommitted: Uncommitted): CallOutcome<AppendAnswer>;
}

export class PendingAppends extends CommitRequest<Outcomes<AppendAnswer>> implements TurnListener {
  readonly #owner: AppendsOwner;
  /** Each is replaced by the result of its next stage. */
  readonly #results: AppendResult[];
  readonly #timeoutMs: number;

  constructor(owner: AppendsOwner, results: AppendResult[], timeoutMs: number) {
    super(owner.requests);
    this.#owner = owner;
    this.#results = results;
    this.#timeoutMs = timeoutMs;
  }

  turnEnded(): void {
    const results = this.#results;
    let outcomes: Eventual<Outcomes<AppendAnswer>>;
    try {
      for (let i = 0; i < results.length; i++) {
        const result = results[i];
        if (result instanceof Gathered) results[i] = this.#owner.resultOfWrite(result);
      }
      outcomes = this.commit();
    } catch (error) {
      return this.reject(error);
    }
    if (outcomes !== this) this.resolve(outcomes);
  }

  /** Begins the wait for the replicas. Returns this request, unless no append needs them. */
  commit(): Eventual<Outcomes<AppendAnswer>> {
    const waits: Uncommitted[] = [];
    for (const result of this.#results) if (result instanceof Uncommitted) waits.push(result);
    if (waits.length === 0) return together(this.#results);
    this.#owner.waiting += waits.length;
    this.begin(waits, this.#timeoutMs);
    return this;
  }

  resume(): void {
    const results = this.#results;
    try {
      for (let i = 0; i < results.length; i++) {
        const result = results[i];
        if (!(result instanceof Uncommitted)) continue;
        this.#owner.waiting--;
        results[i] = this.#owner.resultOfCommit(result);
      }
    } catch (error) {
      return this.reject(error);
    }
    this.resolve(together(results));
  }
}

/** Only an append that has waited for other work, such as a new segment, has a promise. */
function together(results: readonly AppendResult[]): MaybePromise<Outcomes<AppendAnswer>> {
  const outcomes = results as readonly MaybePromise<CallOutcome<AppendAnswer>>[];
  return outcomes.some(isLater) ? Promise.all(outcomes) : (outcomes as Outcomes<AppendAnswer>);
}
