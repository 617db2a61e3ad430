// One partition as one share group consumes it, at the partition's leader. The first fetch, or an
// acknowledgement that reclaims a lock, loads it. It is dropped when the leader changes, or when it
// has no members and nothing in flight.

import { Fault, sleep } from "@odradek/base";
import { Refusal } from "@odradek/protocol/refusal";
import type { LogReader } from "../../../replica/reading/log_reader.ts";
import type { SharePartitionRef } from "../../../coordinators/share_state.ts";
import type { Replica } from "../../../replica/replica.ts";
import type { StoredProgress } from "../state_batches.ts";
import { type CallOutcome, isRefused, type Refused, refusedBy } from "../../../calls/refused.ts";
import type { MaybePromise } from "../../../partitions/service.ts";
import { type Waitable, Waiters, waitFor, type Watcher } from "../../../calls/waiters.ts";
import type { ShareContext } from "./context.ts";
import {
  type LoadedShareState,
  type LoadResult,
  loadState,
  NOT_LEADER,
  type WriteEpochs,
} from "./loading.ts";
import { type Demand, ShareReader } from "./reader.ts";
import {
  type Acknowledged,
  type AcquireOptions,
  type Acquisition,
  type LeaveCall,
  type LeaveOptions,
  nothingAcquired,
  type ShareLocks,
  type ShareWaitOptions,
} from "./service.ts";
import type { PauseDetector } from "./pauses.ts";
import type { Acknowledgements } from "./state/acknowledgement.ts";
import { type InFlightHandover, InFlightRecords } from "./state/in_flight.ts";
import { ACQUIRED, AVAILABLE, sizeOf } from "./state/ranges.ts";
import { DONE, StateDriver } from "./state_driver.ts";
import { RECLAIM_MS, type Takeovers } from "./takeovers.ts";
import type { BatchTrimmer } from "./trimming.ts";

export interface SharePartitionOptions {
  readonly partition: Replica;
  readonly groupId: string;
  readonly context: ShareContext;
  readonly trimmer: BatchTrimmer;
  readonly pauses: PauseDetector;
  readonly takeovers: Takeovers;
  readonly logReader: LogReader;
  /** Called once, when it is dropped. */
  readonly closed: () => void;
  readonly diskFailed: (fault: Fault) => void;
}

/** A share partition between two reactors. It can be cloned. */
export interface ShareHandover {
  readonly groupId: string;
  readonly epochs: WriteEpochs;
  readonly confirmed: StoredProgress;
  readonly records: InFlightHandover;
  readonly members: readonly string[];
}

/** A fetch waits at least this long for a load that it has started, whatever its MaxWaitMs. */
export const LOAD_WAIT_MS = 500;
const SEARCH_BACKOFF_MS = 500;
/** An acknowledgement that reclaims a lock waits so long for the load. */
const RECLAIM_LOAD_WAIT_MS = 5000;
const STILL_LOADING: Refused = {
  refused: "COORDINATOR_NOT_AVAILABLE",
  detail: "The new leader has not loaded the share partition yet",
};

export class SharePartition implements Watcher, Waitable {
  readonly partition: Replica;
  readonly groupId: string;
  /** The fetches that wait for records. */
  readonly waiters = new Waiters();
  readonly #options: SharePartitionOptions;
  readonly #ref: SharePartitionRef;
  /** The members that have the partition in their session, and whether since the last `sweep`. */
  readonly #members = new Map<string, boolean>();
  #leaderEpoch: number;
  #driver: StateDriver | undefined;
  #reader: ShareReader | undefined;
  /** When the load in progress began, in monotonic ms. */
  #loadingSinceMs: number | undefined;
  #loadError: Refused | undefined;
  /** Whether the load searches for its start offset. Another reactor could repeat that. */
  #isSearching = false;
  /** Whether a woken fetch is about to acquire. */
  #isClaimed = false;
  #isClosed = false;

  constructor(options: SharePartitionOptions) {
    const { partition, groupId } = options;
    this.partition = partition;
    this.groupId = groupId;
    this.#options = options;
    this.#ref = { groupId, topicId: partition.topicId, partition: partition.partition };
    this.#leaderEpoch = partition.leaderEpoch;
    partition.waiters.add(this);
  }

  /** The number of offsets from the start offset to the last one that was acquired. */
  get inFlightCount(): number {
    const ranges = this.#driver?.records.ranges;
    return ranges === undefined ? 0 : ranges.endOffset - ranges.startOffset;
  }

  get locks(): ShareLocks | undefined {
    const ranges = this.#driver?.records.ranges;
    if (ranges === undefined) return undefined;
    const locked = ranges.all.filter(({ state }) => state === ACQUIRED);
    const waiting = ranges.all.find(({ state }) => state === AVAILABLE);
    return {
      acquiredRecords: locked.reduce((sum, range) => sum + sizeOf(range), 0),
      firstWaitingOffset: waiting?.firstOffset ?? ranges.endOffset,
    };
  }

  get isLoading(): boolean {
    return this.#loadingSinceMs !== undefined && !this.#isClosed;
  }

  get isMovable(): boolean {
    return (!this.isLoading || this.#isSearching) && this.#driver?.isMovable !== false;
  }

  /** Called by the partition when its high watermark, log start offset or leader changes. */
  look(): void {
    const { isLeader, leaderEpoch } = this.partition;
    // Between epochs that are further apart, another leader may have changed the stored state.
    if (!isLeader || leaderEpoch > this.#leaderEpoch + 1) return this.close();
    this.#leaderEpoch = leaderEpoch;
    this.waiters.wake();
  }

  /** As `ShareReader.acquire`. */
  acquire(options: AcquireOptions): CallOutcome<Acquisition> | Promise<void> {
    const { memberId, recordsMax, bytesMax } = options;
    // After an offset reset all members are new, and an idle partition has no write to be fenced.
    if (!this.#members.has(memberId)) void this.#driver?.verify();
    this.#members.set(memberId, true);
    const reader = this.#reader;
    if (reader === undefined) return this.#awaitLoad(options);
    const demand = this.#demand(memberId);
    if (recordsMax === 0) return nothingAcquired("read", reader.availableBytes(demand, bytesMax));
    return reader.acquire(options, demand);
  }

  acknowledge(request: Acknowledgements): MaybePromise<CallOutcome<Acknowledged>> {
    if (this.#driver !== undefined) return this.#driver.acknowledge(request);
    if (this.#inheritedEnd > 0) return this.#reclaim(request);
    const detail = "The share partition is not loaded, so it has no acquired records";
    return { refused: "INVALID_RECORD_STATE", detail };
  }

  async #reclaim(request: Acknowledgements): Promise<CallOutcome<Acknowledged>> {
    const { clock } = this.#options.context;
    this.#members.set(request.memberId, true);
    if (this.#loadingSinceMs === undefined) void this.#load(clock.monotonic());
    const isReady = (): boolean => !this.isLoading;
    await waitFor({ waitables: [this], isReady, timeoutMs: RECLAIM_LOAD_WAIT_MS, clock });
    if (this.#isClosed) return NOT_LEADER;
    return (await this.#driver?.acknowledge(request)) ?? this.#loadError ?? STILL_LOADING;
  }

  get #inheritedEnd(): number {
    const { takeovers, context } = this.#options;
    const { lockDurationMs } = context.configOf(this.groupId);
    return takeovers.inheritedEnd(this.partition, this.groupId, lockDurationMs);
  }

  leave({ unsent }: LeaveCall, options: LeaveOptions): MaybePromise<CallOutcome<Acknowledged>> {
    const { memberId, releasesLocks } = options;
    this.#members.delete(memberId);
    if (unsent !== undefined) this.#driver?.records.giveBack(unsent, memberId);
    const released = releasesLocks ? this.#driver?.releaseMember(memberId) : undefined;
    this.#changed();
    return (options.awaitsWrite ? released : undefined) ?? DONE;
  }

  /** The bytes that a waiting fetch could acquire; Infinity if it must learn of an error. */
  bytesFor({ memberId, bytesMin, bytesMax }: ShareWaitOptions): number {
    if (this.#isClosed || this.#loadError !== undefined) return Number.POSITIVE_INFINITY;
    const reader = this.#reader;
    if (reader === undefined || this.#isClaimed) return 0;
    const demand = this.#demand(memberId);
    return bytesMin > 1 ? reader.availableBytes(demand, bytesMax) : Number(reader.isReady(demand));
  }

  /**
   * Keeps the other fetches waiting until the end of the turn, because one has been woken for the
   * records. Otherwise each record would wake all consumers of the partition.
   */
  claim(): void {
    if (this.#isClaimed || this.waiters.size === 0) return;
    this.#isClaimed = true;
    this.#options.context.clock.soon(() => {
      this.#isClaimed = false;
      this.waiters.wake();
    });
  }

  /** Forgets the members that have not fetched since the last call, such as those that hang. */
  sweep(): void {
    for (const [memberId, hasFetched] of this.#members) {
      if (hasFetched) this.#members.set(memberId, false);
      else this.#members.delete(memberId);
    }
    this.#changed();
  }

  /** As `StateDriver.verifyIfIdle`. */
  async verifyIfIdle(): Promise<void> {
    if (!this.#isClosed) await this.#driver?.verifyIfIdle();
  }

  /** It must be movable, and have no write pending. Undefined if it is not loaded. */
  handOver(): ShareHandover | undefined {
    if (this.#driver === undefined) return undefined;
    const { epochs, confirmed, records } = this.#driver;
    const nowMs = this.#options.context.clock.monotonic();
    const members = [...this.#members.keys()];
    return { groupId: this.groupId, epochs, confirmed, records: records.handOver(nowMs), members };
  }

  resume({ epochs, confirmed, records, members }: ShareHandover): void {
    for (const memberId of members) this.#members.set(memberId, true);
    const nowMs = this.#options.context.clock.monotonic();
    this.#start({ epochs, confirmed, records: InFlightRecords.resume(records, nowMs) });
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.partition.waiters.remove(this);
    this.#driver?.close();
    this.#options.closed();
    this.waiters.wake();
  }

  #demand(memberId: string): Demand {
    const config = this.#options.context.configOf(this.groupId);
    return { memberId, config, members: this.#members.size, waiting: this.waiters.size };
  }

  #awaitLoad({ isRetry }: AcquireOptions): CallOutcome<Acquisition> {
    if (this.#loadError !== undefined && isRetry) return this.#loadError;
    const nowMs = this.#options.context.clock.monotonic();
    if (this.#loadingSinceMs === undefined) void this.#load(nowMs);
    const isSlow = nowMs - (this.#loadingSinceMs ?? nowMs) >= LOAD_WAIT_MS;
    return nothingAcquired(isSlow ? "blocked" : "loading");
  }

  async #load(startMs: number): Promise<void> {
    const { context, diskFailed } = this.#options;
    this.#loadingSinceMs = startMs;
    this.#loadError = undefined;
    const findOffset = (timestamp: number) => this.#findOffset(timestamp);
    const loading = loadState(this.partition, this.#ref, { ...context, findOffset });
    const loaded = await loading.catch((error: unknown) => {
      if (error instanceof Fault) diskFailed(error);
      return refusedBy(error);
    });
    this.#loadingSinceMs = undefined;
    if (this.#isClosed) return;
    if (isRefused(loaded)) this.#loadError = loaded;
    else {
      context.counts.shareLoads++;
      context.counts.shareLoadMs += context.clock.monotonic() - startMs;
      if (context.supportsDeadLetters()) context.deadLetters.checkTopic(this.groupId);
      this.#inherit(loaded);
      this.#start(loaded);
    }
    this.#changed();
  }

  #inherit({ records, isFirst }: LoadResult): void {
    const { takeovers, context } = this.#options;
    const endOffset = this.#inheritedEnd;
    if (endOffset === 0) return;
    takeovers.inherited(this.partition, this.groupId);
    if (!isFirst) records.inherit(endOffset, context.clock.monotonic() + RECLAIM_MS);
  }

  /** Retries while tiered storage is unavailable, because any other offset could skip records. */
  async #findOffset(timestamp: number): Promise<number | undefined> {
    const { logReader, context } = this.#options;
    this.#isSearching = true;
    try {
      while (!this.#isClosed && this.#members.size > 0) {
        try {
          const found = await logReader.search(this.partition, { timestamp });
          if (!this.#isClosed) return found?.offset;
        } catch (error) {
          if (!(error instanceof Refusal && error.error === "REQUEST_TIMED_OUT")) throw error;
          await sleep(context.clock, SEARCH_BACKOFF_MS);
        }
      }
      throw new Refusal("NOT_LEADER_OR_FOLLOWER");
    } finally {
      this.#isSearching = false;
    }
  }

  #start(loaded: LoadedShareState): void {
    const { context, partition, trimmer, pauses, logReader } = this.#options;
    this.#driver = new StateDriver(loaded, {
      ref: this.#ref,
      context,
      pauses,
      replica: partition,
      changed: () => this.#changed(),
      fenced: () => this.close(),
    });
    this.#reader = new ShareReader(partition, this.#driver, {
      clock: context.clock,
      trimmer,
      memory: context.memory,
      logReader,
      downloaded: () => this.waiters.wake(),
      damaged: (offset, fault) => this.#damaged(offset, fault),
    });
  }

  #damaged(offset: number, fault: Fault): void {
    const { context, partition } = this.#options;
    const name = `${partition.topic}-${partition.partition}`;
    context.log.warn(
      `corrupt ${name}`,
      `Share group ${this.groupId} has stopped in ${name} at offset ${offset}: ${fault.message}; ` +
        "let scrubbing repair it, or move the leadership to another replica",
    );
    context.damaged(partition, offset);
  }

  /** An unused partition is dropped at once, because its group's offsets can be reset now. */
  #changed(): void {
    const isUnused = this.#members.size === 0 && !this.isLoading;
    if (isUnused && this.#driver?.isIdle !== false) this.close();
    else this.waiters.wake();
  }
}
