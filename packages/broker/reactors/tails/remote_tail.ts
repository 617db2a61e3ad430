// A copy of the end of a partition that another reactor owns: its offsets and its latest batches.

import { NO_ENTRY, type TailRing } from "@odradek/log/reading/tail";
import { readBatches } from "@odradek/protocol/records/batch";
import { Waiters, type Watcher } from "../../calls/waiters.ts";
import type { FetchAnswer, FetchCall, ReadElsewhere } from "../../partitions/service.ts";
import type { FetchTerms } from "../../replica/reading/fetch.ts";
import type { Resting, RestWish } from "../../replica/reading/rest.ts";
import type { TailUpdate } from "../../replica/reading/tail_feed.ts";
import type { SubscribedPartition } from "./tail_frames.ts";

export interface TailRead extends FetchTerms {
  /** What remains of the size limit of the whole fetch. */
  bytesLeft: number;
  readonly nowMs: number;
}

/** An idle log can roll and be compacted without an update, so older copies are not served. */
const BATCHES_VALID_MS = 1000;
const NONE_ABORTED = [] as const;

export class RemoteTail {
  readonly id: number;
  readonly waiters = new Waiters();
  /** The reads that the owner has not counted yet. */
  readonly reads: ReadElsewhere;
  /** -1 before the first update and after the end, so that no fetch is served. */
  highWatermark = -1;
  logStartOffset = 0;
  /** Updates and expiry checks since the last read. */
  unused = 0;
  readonly #leaderEpoch: number;
  readonly #memory: TailRing;
  #lastEntry = NO_ENTRY;
  #lastStableOffset = 0;
  #activeOffset = 0;
  #abortsEndOffset = 0;
  #updatedMs = 0;

  constructor(id: number, of: SubscribedPartition, memory: TailRing) {
    this.id = id;
    const { topicId, partition } = of;
    this.reads = { topicId, partition, requests: 0, bytes: 0, isFollower: false };
    this.#leaderEpoch = of.leaderEpoch;
    this.#memory = memory;
  }

  update(update: TailUpdate, nowMs: number): void {
    if (update.highWatermark !== this.highWatermark) this.#store(update);
    this.highWatermark = update.highWatermark;
    this.logStartOffset = update.logStartOffset;
    this.#lastStableOffset = update.lastStableOffset;
    this.#activeOffset = update.activeOffset;
    this.#abortsEndOffset = update.abortsEndOffset;
    this.#updatedMs = nowMs;
    this.waiters.wake();
  }

  #store({ batches, highWatermark }: TailUpdate): void {
    let nextOffset = -1;
    for (const batch of readBatches(batches)) {
      this.#lastEntry = this.#memory.add(this.#lastEntry, batch);
      nextOffset = batch.nextOffset;
    }
    // The stored batches must have no gap, or a consumer would skip records.
    if (nextOffset !== highWatermark) this.#lastEntry = NO_ENTRY;
  }

  end(): void {
    this.highWatermark = -1;
    this.waiters.wake();
  }

  /** Returns what `fetchFrom` returns at the owner, or undefined if the owner has to be asked. */
  read(call: FetchCall, terms: TailRead): FetchAnswer | undefined {
    if (!this.#serves(call) || terms.bytesLeft < 0) return undefined;
    const { isReadCommitted } = terms;
    const range = { offset: call.fetchOffset, upTo: this.#boundOf(terms) };
    let lease: FetchAnswer["lease"];
    if (range.offset < range.upTo) {
      const firstOffset = Math.max(this.#activeOffset, isReadCommitted ? this.#abortsEndOffset : 0);
      const isOld = range.offset < firstOffset || terms.nowMs - this.#updatedMs > BATCHES_VALID_MS;
      const sizeBytes = isOld ? 0 : this.#memory.find(this.#lastEntry, range);
      if (sizeBytes === 0 || sizeBytes > Math.min(call.bytesMax, terms.bytesLeft)) return undefined;
      lease = this.#memory.leaseFound();
      if (lease === undefined) return undefined;
    }
    this.unused = 0;
    return {
      highWatermark: this.highWatermark,
      lastStableOffset: this.#lastStableOffset,
      logStartOffset: this.logStartOffset,
      lease,
      sizeBytes: lease?.bytes.length ?? 0,
      aborted: isReadCommitted ? NONE_ABORTED : undefined,
      diverging: undefined,
      nearer: undefined,
    };
  }

  /** Whether a fetch would get neither records nor an error. */
  isQuiet(call: FetchCall, terms: FetchTerms): boolean {
    return call.fetchOffset >= this.#boundOf(terms) && this.#serves(call);
  }

  /** The owner checks for divergence, and produces all errors. */
  #serves({ fetchOffset, leaderEpoch, lastFetchedEpoch, bytesMax }: FetchCall): boolean {
    const isSameEpoch = leaderEpoch < 0 || leaderEpoch === this.#leaderEpoch;
    const isInRange = fetchOffset >= this.logStartOffset && fetchOffset <= this.highWatermark;
    return isSameEpoch && isInRange && lastFetchedEpoch < 0 && bytesMax >= 0;
  }

  #boundOf({ isReadCommitted }: FetchTerms): number {
    return isReadCommitted ? this.#lastStableOffset : this.highWatermark;
  }
}

/** As `Rest`, for a partition of another reactor. */
export class RemoteRest implements Resting, Watcher {
  readonly mayGoOn = true;
  readonly #tail: RemoteTail;
  readonly #call: FetchCall;
  readonly #wish: RestWish;

  constructor(tail: RemoteTail, call: FetchCall, wish: RestWish) {
    this.#tail = tail;
    this.#call = call;
    this.#wish = wish;
    tail.waiters.add(this);
  }

  get highWatermark(): number {
    return this.#tail.highWatermark;
  }

  get logStartOffset(): number {
    return this.#tail.logStartOffset;
  }

  look(): void {
    const { terms, sleeper } = this.#wish;
    if (this.#tail.isQuiet(this.#call, terms)) return sleeper.moved(this);
    this.end();
    sleeper.wake();
  }

  end(): void {
    this.#tail.waiters.remove(this);
  }
}
