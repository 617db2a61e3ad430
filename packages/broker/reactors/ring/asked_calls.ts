// The hot calls on another reactor's partitions: what was asked and is not answered, and what was
// borrowed and is not given back.

import {
  assert,
  Bug,
  type Clock,
  Fault,
  type Lease,
  type MappedPlace,
  revokeLease,
} from "@odradek/base";
import { isMapped } from "@odradek/base/mapped_memory";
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
import type { EndsReader } from "../lending/ends_board.ts";
import { KnownPartitions } from "../lending/known_partitions.ts";
import { writeAppend } from "./append_frames.ts";
import { writeFetch, writeRead, writeWait } from "./fetch_frames.ts";
import type { FetchedPart, FetchedParts, LentPlace, SentPartition } from "./fetched_frames.ts";
import { FRAME, type FailedAnswer, writeNumber } from "./frames.ts";
import type { FrameSender } from "./sender.ts";
import { ReactorStopped } from "../../calls/reactor_stopped.ts";

/** Those that go over the ring with flat fields. */
export type HotCalls = Pick<PartitionService, "append" | "fetch" | "waitForData">;

/** As `ForeignWindows`. */
export interface PlaceViews {
  view(place: MappedPlace): Uint8Array;
  end(window: number): void;
}

/** Where the owner of partitions says how far they may be read. */
export interface OtherEnds {
  readonly board: EndsReader;
  readonly clock: Pick<Clock, "monotonic" | "schedule">;
}

export interface AskingOptions {
  readonly output: FrameSender;
  /** Undefined: every fetch has to ask. */
  readonly ends: OtherEnds | undefined;
  readonly windows: PlaceViews;
  /** How far this reactor has followed the metadata. */
  readonly metadataEnd: () => number;
}

interface Pending {
  /** The calls that a fetch consists of. */
  readonly calls: readonly FetchCall[];
  resolve(value: unknown): void;
  reject(cause: Error): void;
}

export class AskedCalls implements HotCalls {
  readonly #options: AskingOptions;
  readonly #pending = new Map<number, Pending>();
  readonly #borrowed = new Map<number, Lease>();
  readonly #known: KnownPartitions | undefined;
  #isEnded = false;
  #lastId = 0;

  constructor(options: AskingOptions) {
    this.#options = options;
    const { ends, output } = options;
    this.#known =
      ends && new KnownPartitions({ ...ends, count: (read) => writeRead(output, read) });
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
    const known = this.#known?.answer(calls, limits);
    const missing = known && calls.filter((_, i) => known[i] === undefined);
    if (missing?.length === 0) return known as readonly FetchAnswer[];
    if (known === undefined || missing === undefined || missing.length === calls.length) {
      return this.#fetch(calls, limits);
    }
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
    const answered = this.#next<Outcomes<FetchAnswer>>(calls);
    if (this.#isEnded) return answered;
    writeFetch(output, { id: this.#lastId, metadataEnd: metadataEnd(), limits, calls });
    return answered;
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
    const calls = this.#pending.get(id)?.calls ?? NO_CALLS;
    this.answered(
      id,
      parts.map((part, i) => this.#borrowPart(part, calls[i])),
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
    this.#known?.end();
    const pending = [...this.#pending.values()];
    this.#pending.clear();
    for (const { reject } of pending) reject(new ReactorStopped());
  }

  /** The answer to what is asked next, which has `#lastId`. */
  #next<T>(calls: readonly FetchCall[] = NO_CALLS): Promise<T> {
    if (this.#isEnded) return Promise.reject(new ReactorStopped());
    const id = ++this.#lastId;
    return new Promise((resolve, reject) => {
      this.#pending.set(id, { resolve: resolve as Pending["resolve"], reject, calls });
    });
  }

  #borrowPart(part: FetchedPart | Refused, call: FetchCall | undefined): CallOutcome<FetchAnswer> {
    if (isRefused(part)) return part;
    const { lease, lent, ...answer } = part;
    try {
      const borrowed = lease && this.#borrow(lease);
      if (lent === undefined || call === undefined) return { ...answer, lease: borrowed };
      return { ...answer, lease: this.#learn(call, { answer, lent, lease: borrowed }) };
    } catch (error) {
      if (lease !== undefined) writeNumber(this.#options.output, FRAME.release, lease.lent);
      return refusedBy(error);
    }
  }

  /** Returns what the fetch itself has got, which may be a part of what was lent. */
  #learn(
    call: FetchCall,
    {
      answer,
      lent: { stretch, ...state },
      lease,
    }: {
      readonly answer: Omit<FetchAnswer, "lease">;
      readonly lent: SentPartition;
      readonly lease: Lease | undefined;
    },
  ): Lease | undefined {
    const lent = { ...state, stretch: stretch && lease && { ...stretch, lease } };
    const borrowed = this.#known?.learn(call, { answer, lent });
    return borrowed === undefined ? lease : borrowed.first(answer.sizeBytes);
  }

  #borrow({ lent, place, bytes }: LentPlace): Lease {
    const { output, windows } = this.#options;
    const view = place === undefined ? bytes : windows.view(place);
    assert(view !== undefined, "A leased range has an address or bytes");
    const lease: Lease = {
      bytes: view,
      isBuffered: !isMapped(view),
      release: () => {
        if (!this.#borrowed.delete(lent)) return;
        if (place !== undefined) windows.end(place.window);
        if (!this.#isEnded) writeNumber(output, FRAME.release, lent);
      },
    };
    this.#borrowed.set(lent, lease);
    return lease;
  }
}

const NO_CALLS: readonly FetchCall[] = [];

/** So much waits for the other reactor: the client tries again later. */
const BEHIND: Refused = {
  refused: "REQUEST_TIMED_OUT",
  detail: "The partition's thread is overloaded: retry later",
};
