// The hot calls on another reactor's partitions: what was asked and is not answered, and what was
// borrowed and is not given back.

import { Bug, Fault, type Lease, type PartitionRef, revokeLease } from "@odradek/base";
import { type CallOutcome, isRefused, type Refused, refusedBy } from "../../calls/refused.ts";
import type {
  AppendAnswer,
  AppendCall,
  AppendTerms,
  FetchAnswer,
  FetchCall,
  FetchLimits,
  MaybePromise,
  Outcomes,
  PartitionService,
  WaitTerms,
} from "../../partitions/service.ts";
import { trimmed } from "../../partitions/serving/fetch_limit.ts";
import type { Resting, RestWish } from "../../replica/reading/rest.ts";
import { borrowedLease, type PlaceViews } from "../link/borrowed_lease.ts";
import { type RemoteTails, usesTails } from "../tails/remote_tails.ts";
import { writeAppend } from "./append_frames.ts";
import { writeFetch, writeRead, writeWait } from "./fetch_frames.ts";
import type { FetchedPart, FetchedParts, LentPlace } from "./fetched_frames.ts";
import { FRAME, type FailedAnswer, writeNumber } from "./frames.ts";
import type { FrameReceiver } from "./receiver.ts";
import type { FrameSender } from "./sender.ts";
import { ReactorStopped } from "../../calls/reactor_stopped.ts";

/** Those that go over the ring with flat fields. */
export type HotCalls = Pick<
  PartitionService,
  "append" | "fetch" | "waitForData" | "rest" | "catchUp" | "countSent"
>;

export interface AskingOptions {
  readonly output: FrameSender;
  readonly input: FrameReceiver;
  readonly tails: RemoteTails;
  readonly windows: PlaceViews;
  /** How far this reactor has followed the metadata. */
  readonly metadataEnd: () => number;
}

interface Pending {
  resolve(value: unknown): void;
  reject(cause: Error): void;
}

export class AskedCalls implements HotCalls {
  readonly #options: AskingOptions;
  readonly #pending = new Map<number, Pending>();
  readonly #borrowed = new Map<number, Lease>();
  /** Whether updates were delayed at the last `catchUp`, so that the owner has to be asked. */
  #areTailsStale = false;
  #isEnded = false;
  #lastId = 0;

  constructor(options: AskingOptions) {
    this.#options = options;
  }

  append(calls: readonly AppendCall[], { timeoutMs }: AppendTerms) {
    const { output, metadataEnd } = this.#options;
    if (output.isBehind) return calls.map((): CallOutcome<AppendAnswer> => BEHIND);
    const answered = this.#next<Outcomes<AppendAnswer>>();
    if (this.#isEnded) return answered;
    writeAppend(output, { id: this.#lastId, metadataEnd: metadataEnd(), timeoutMs, calls });
    return answered;
  }

  /** Asks only for what this reactor cannot answer by itself. */
  fetch(calls: readonly FetchCall[], limits: FetchLimits): MaybePromise<Outcomes<FetchAnswer>> {
    const { tails } = this.#options;
    if (calls.length === 0 || this.#areTailsStale || !usesTails(limits))
      return this.#fetch(calls, limits);
    const known = tails.read(calls, limits);
    if (!known.includes(undefined)) return known as readonly FetchAnswer[];
    const missing = calls.filter((_, i) => known[i] === undefined);
    if (missing.length === calls.length) return this.#fetch(calls, limits);
    return this.#fetch(missing, limits).then(
      (asked) => {
        let next = 0;
        const all = known.map((one) => one ?? (asked[next++] as CallOutcome<FetchAnswer>));
        return trimmed(all, [calls, limits]);
      },
      (error: unknown) => {
        for (const one of known) one?.lease?.release();
        throw error;
      },
    );
  }

  #fetch(calls: readonly FetchCall[], limits: FetchLimits): Promise<Outcomes<FetchAnswer>> {
    const { output, metadataEnd } = this.#options;
    const answered = this.#next<Outcomes<FetchAnswer>>();
    if (this.#isEnded) return answered;
    writeFetch(output, { id: this.#lastId, metadataEnd: metadataEnd(), limits, calls });
    return answered;
  }

  rest(call: FetchCall, wish: RestWish): Resting | undefined {
    return this.#options.tails.rest(call, wish);
  }

  /** The owner must count a follower's bytes before its next fetch, which they may throttle. */
  countSent(call: PartitionRef, bytes: number, isFollower: boolean): void {
    const { output, tails } = this.#options;
    if (this.#isEnded || (!isFollower && tails.countLater(call, bytes))) return;
    const { topicId, partition } = call;
    writeRead(output, { topicId, partition, requests: 0, bytes, isFollower });
  }

  /**
   * The owner sends an update before it acknowledges a write, so reading its frames is enough. This
   * never waits for the owner: the fetch may not concern it.
   */
  catchUp(): Promise<unknown> | undefined {
    const { input, tails } = this.#options;
    const unread = tails.isEmpty ? "none" : input.unread();
    this.#areTailsStale = unread !== "none";
    if (unread !== "in the ring") return undefined;
    // The frames include calls, which must not run inside the caller's request.
    return Promise.resolve().then(() => {
      if (this.#isEnded) return;
      const wasDelayed = input.unread() === "delayed";
      input.read();
      this.#areTailsStale = wasDelayed || input.unread() === "delayed";
    });
  }

  async waitForData(calls: readonly FetchCall[], terms: WaitTerms): Promise<void> {
    const { output, metadataEnd } = this.#options;
    const { signal } = terms;
    const answered = this.#next<void>();
    if (this.#isEnded) return await answered;
    const id = this.#lastId;
    writeWait(output, { id, metadataEnd: metadataEnd(), terms, calls });
    const cancel = (): void => {
      if (!this.#isEnded) writeNumber(output, FRAME.cancel, id);
    };
    if (signal.aborted) cancel();
    else signal.addEventListener("abort", cancel, { once: true });
    try {
      await answered;
    } finally {
      signal.removeEventListener("abort", cancel);
    }
  }

  answered(id: number, value: unknown): void {
    const pending = this.#pending.get(id);
    this.#pending.delete(id);
    pending?.resolve(value);
  }

  /** Those of an append are answers as they are. */
  fetched(id: number, parts: FetchedParts): void {
    this.answered(
      id,
      parts.map((part) => this.#borrowPart(part)),
    );
  }

  failed({ id, why, isBug }: FailedAnswer): void {
    const pending = this.#pending.get(id);
    this.#pending.delete(id);
    pending?.reject(isBug ? new Bug(why) : new Error(why));
  }

  /** The bytes of a lease must go. */
  revoked(lent: number, why: string): void {
    revokeLease(this.#borrowed.get(lent), new Fault("disk", why));
  }

  /** No further responses will arrive. */
  end(): void {
    this.#isEnded = true;
    const pending = [...this.#pending.values()];
    this.#pending.clear();
    for (const { reject } of pending) reject(new ReactorStopped());
  }

  /** The answer to what is asked next, which has `#lastId`. */
  #next<T>(): Promise<T> {
    if (this.#isEnded) return Promise.reject(new ReactorStopped());
    const id = ++this.#lastId;
    return new Promise((resolve, reject) => {
      this.#pending.set(id, { resolve: resolve as Pending["resolve"], reject });
    });
  }

  #borrowPart(part: FetchedPart | Refused): CallOutcome<FetchAnswer> {
    if (isRefused(part) || part.lease === undefined) return part as CallOutcome<FetchAnswer>;
    const { lease } = part;
    try {
      return { ...part, lease: this.#borrow(lease) };
    } catch (error) {
      writeNumber(this.#options.output, FRAME.release, lease.lent);
      return refusedBy(error);
    }
  }

  #borrow(records: LentPlace): Lease {
    const { output, windows } = this.#options;
    const { lent } = records;
    const lease = borrowedLease(records, windows, () => {
      this.#borrowed.delete(lent);
      if (!this.#isEnded) writeNumber(output, FRAME.release, lent);
    });
    this.#borrowed.set(lent, lease);
    return lease;
  }
}

/** So much waits for the other reactor: the client tries again later. */
const BEHIND: Refused = {
  refused: "REQUEST_TIMED_OUT",
  detail: "The partition's thread is overloaded: retry later",
};
