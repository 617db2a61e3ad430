// Acquires records of a loaded share partition: plans with the state machine, finds the batches in
// the log, and locks the offsets only once their bytes are leased.

import { type Clock, Fault, type Lease, type MemoryBudget } from "@odradek/base";
import type { BatchList, PartitionLog } from "@odradek/log";
import { Refusal } from "@odradek/protocol/refusal";
import type { ShareGroupConfig } from "../../../groups/share/config.ts";
import type { LogReader } from "../../../replica/reading/log_reader.ts";
import { bytesFor, isRemote } from "../../../replica/reading/fetch.ts";
import type { Replica } from "../../../replica/replica.ts";
import { BatchVerifier } from "./batch_verifier.ts";
import { readKeys } from "./record_keys.ts";
import { type AcquireOptions, type Acquisition, nothingAcquired } from "./service.ts";
import {
  type AcquireLimits,
  type Grant,
  planAcquisition,
  UNREAD,
  withoutSpans,
} from "./state/acquisition.ts";
import type { OffsetSpan } from "./state/ranges.ts";
import { fairShare, nextOffsetOf, WINDOW_FULL, windowEnd } from "./state/window.ts";
import type { StateDriver } from "./state_driver.ts";
import type { BatchTrimmer } from "./trimming.ts";

/** A member's attempt to acquire. */
export interface Demand {
  readonly memberId: string;
  readonly config: ShareGroupConfig;
  /** The number of members that consume the partition, and of other fetches that wait for it. */
  readonly members: number;
  readonly waiting: number;
}

interface ReaderOptions {
  readonly clock: Clock;
  readonly trimmer: BatchTrimmer;
  readonly memory: MemoryBudget | undefined;
  readonly logReader: LogReader;
  /** Called when a download from tiered storage has ended. */
  readonly downloaded: () => void;
  /** Called for damage in the local log, at most once in `DAMAGE_REPORT_MS`. */
  readonly damaged: (offset: number, fault: Fault) => void;
}

/** The local log, or a window of remote batches. */
type RecordSource = Pick<PartitionLog, "endOffset" | "read" | "withBatches">;

interface ChoiceLimits extends AcquireLimits {
  /** Whether the batches up to `lastOffset` are known to be intact. */
  readonly isVerified?: boolean;
}

interface Choice {
  readonly grants: readonly Grant[];
  /** Offsets without anything to deliver. */
  readonly skipped: readonly OffsetSpan[];
  readonly lease: Lease | undefined;
}

/** A long run of aborted or compacted records is skipped in slices of this many reads. */
const READS_MAX = 64;
/** The least number of records by which a read advances through an aborted transaction. */
const ABORTED_STRIDE = 500;
/** Damage is reported repeatedly, because the scrubber skips a segment with uncommitted records. */
const DAMAGE_REPORT_MS = 60_000;

export class ShareReader {
  readonly #partition: Replica;
  readonly #driver: StateDriver;
  readonly #options: ReaderOptions;
  readonly #scope: number;
  readonly #verifier = new BatchVerifier();
  #damageReportedMs = Number.NEGATIVE_INFINITY;
  #readingKeys: Promise<void> | undefined;
  #isDownloading = false;
  /** The error of the last download. One fetch gets it, and the next one downloads again. */
  #damage: { readonly offset: number; readonly error: Refusal } | undefined;

  constructor(partition: Replica, driver: StateDriver, options: ReaderOptions) {
    this.#partition = partition;
    this.#driver = driver;
    this.#options = options;
    this.#scope = options.trimmer.newScope();
  }

  /**
   * Returns a promise if it must wait, for the disk as a rule: call it again afterwards. Throws
   * Fault if the disk fails or a batch is corrupt, and Refusal for a damaged remote object.
   */
  acquire(options: AcquireOptions, demand: Demand): Acquisition | Promise<void> {
    const { ranges } = this.#driver.records;
    const { startOffset } = ranges;
    try {
      const result = this.#acquire(options, demand);
      const isEmpty = result instanceof Promise || result.lease === undefined;
      if (isEmpty && ranges.startOffset > startOffset) this.#driver.storeStartOffset();
      return result;
    } catch (error) {
      this.#reportDamage(this.#nextOffset(demand.config), error);
      throw error;
    }
  }

  #reportDamage(offset: number, error: unknown): void {
    if (!(error instanceof Fault && error.kind === "corrupt")) return;
    const nowMs = this.#options.clock.monotonic();
    if (nowMs < this.#damageReportedMs + DAMAGE_REPORT_MS) return;
    this.#damageReportedMs = nowMs;
    this.#options.damaged(offset, error);
  }

  #acquire(options: AcquireOptions, demand: Demand): Acquisition | Promise<void> {
    const { log } = this.#partition;
    const { records } = this.#driver;
    const { config } = demand;
    for (let reads = 0; reads < READS_MAX; reads++) {
      const offset = this.#nextOffset(config);
      if (offset < log.logStartOffset) {
        this.#driver.followLogStart(log.logStartOffset);
        return nothingAcquired("deleted");
      }
      if (offset === WINDOW_FULL) return nothingAcquired("blocked");
      const upTo = this.#readableEnd(config);
      if (offset >= upTo) return nothingAcquired("read");
      if (config.isKeyOrdered && this.#lacksKeys(offset, config)) return this.#readKeys(config);
      const limits = this.#limitsOf(options, demand);
      const through = planAcquisition(records.ranges, limits, UNREAD).at(-1)?.lastOffset;
      if (through === undefined) return nothingAcquired("blocked");
      const request = {
        offset,
        through: reads === 0 ? through : Math.max(through, offset + ABORTED_STRIDE),
        upTo,
        bytesMax: options.bytesMax,
        minOneBatch: options.minOneBatch,
        isOnlySent: true,
        memory: this.#options.memory,
        listsAborted: config.isReadCommitted,
      };
      const source = this.#sourceOf(offset);
      if (source === undefined) return nothingAcquired("blocked");
      const choice = source.withBatches(request, (batches) =>
        this.#choose(offset, limits, batches),
      );
      if (choice instanceof Promise) return choice;
      const { grants, skipped, lease } = choice;
      if (skipped.length > 0) this.#driver.skip(skipped);
      if (lease !== undefined) {
        this.#driver.acquire(grants, demand.memberId, config.lockDurationMs);
        return { status: "read", acquired: grants, lease, availableBytes: 0 };
      }
      // The first batch does not fit in the response.
      if (skipped.length === 0) return nothingAcquired("read");
    }
    return new Promise((resolve) => this.#options.clock.soon(resolve));
  }

  /**
   * Returns undefined while the offset is being downloaded. A fetch then continues with its other
   * partitions, and waits for this one as it does for new records.
   */
  #sourceOf(offset: number): RecordSource | undefined {
    const partition = this.#partition;
    if (!isRemote(partition.log, offset)) return partition.log;
    const { windows } = this.#options.logReader.remote;
    const window = windows.find(partition, offset);
    if (window !== undefined || this.#isDownloading) return window;
    const damage = this.#damage;
    this.#damage = undefined;
    if (damage?.offset === offset) throw damage.error;
    this.#isDownloading = true;
    void windows.load(partition, offset, this.#driver.records.ranges).then((error) => {
      this.#damage = error && { offset, error };
      this.#isDownloading = false;
      this.#options.downloaded();
    });
    return undefined;
  }

  /** Whether `acquire` would get records or make other progress. It reads no file. */
  isReady(demand: Demand): boolean {
    const { config } = demand;
    const offset = this.#nextOffset(config);
    if (offset < this.#partition.log.logStartOffset) return true;
    if (this.#isDownloading) return false;
    return offset < this.#readableEnd(config) && this.#fairShare(demand) > 0;
  }

  /** The bytes from the next offset on. Infinity if a fetch should not wait for more. */
  availableBytes(demand: Demand, bytesMax: number): number {
    if (!this.isReady(demand)) return 0;
    const { config } = demand;
    const fetchOffset = this.#nextOffset(config);
    const wish = { fetchOffset, leaderEpoch: -1, lastFetchedEpoch: -1, bytesMax };
    try {
      const { isReadCommitted } = config;
      return Math.max(1, bytesFor(this.#partition, wish, { replicaId: -1, isReadCommitted }));
    } catch (error) {
      // The read reports it.
      if (error instanceof Fault) return Number.POSITIVE_INFINITY;
      throw error;
    }
  }

  #nextOffset(config: ShareGroupConfig): number {
    const { records } = this.#driver;
    records.orderByKey(config.isKeyOrdered);
    return nextOffsetOf(records.ranges, config);
  }

  #readableEnd({ isReadCommitted }: ShareGroupConfig): number {
    return isReadCommitted ? this.#partition.lastStableOffset : this.#partition.highWatermark;
  }

  #fairShare({ config, memberId, members, waiting }: Demand): number {
    const competition = { memberId, members, waiting, readableEnd: this.#readableEnd(config) };
    return fairShare(this.#driver.records.ranges, config, competition);
  }

  #limitsOf(options: AcquireOptions, demand: Demand): AcquireLimits {
    const { ranges, keysEndOffset } = this.#driver.records;
    const { config } = demand;
    let endOffset = Math.min(this.#readableEnd(config), windowEnd(ranges, config));
    if (config.isKeyOrdered) endOffset = Math.min(endOffset, keysEndOffset);
    return {
      recordsMax: Math.min(options.recordsMax, this.#fairShare(demand)),
      lastOffset: endOffset - 1,
      deliveryCountLimit: config.deliveryCountLimit,
    };
  }

  /** It is abandoned if bytes are not in memory, so it must not change anything. */
  #choose(offset: number, limits: ChoiceLimits, batches: BatchList): Choice {
    if (batches.firstOffset > offset) {
      const skipped = [{ firstOffset: offset, lastOffset: batches.firstOffset - 1 }];
      return { grants: [], skipped, lease: undefined };
    }
    let grants = planAcquisition(this.#driver.records.ranges, limits, batches);
    let skipped = batches.aborted;
    if (skipped.length > 0) {
      const plannedEnd = grants.at(-1)?.lastOffset ?? offset;
      grants = withoutSpans(grants, skipped);
      // Batches beyond the plan would widen the window, unless they follow without a gap.
      let end = plannedEnd;
      skipped = skipped.filter(({ firstOffset, lastOffset }) => {
        if (firstOffset > end + 1) return false;
        end = Math.max(end, lastOffset);
        return true;
      });
    }
    // A download has verified the remote batches.
    if (grants.length > 0 && !limits.isVerified && !isRemote(this.#partition.log, offset)) {
      const limit = this.#verifier.findLimit(batches, grants);
      if (limit !== undefined) {
        const lastOffset = limit - 1;
        return this.#choose(offset, { ...limits, lastOffset, isVerified: true }, batches);
      }
    }
    const { trimmer } = this.#options;
    const lease = grants.length > 0 ? trimmer.lease(this.#scope, batches, grants) : undefined;
    return { grants, skipped, lease };
  }

  #lacksKeys(offset: number, config: ShareGroupConfig): boolean {
    const { keysEndOffset } = this.#driver.records;
    return keysEndOffset <= offset && keysEndOffset < this.#readableEnd(config);
  }

  /** Fetches that come meanwhile wait for the same read. */
  #readKeys(config: ShareGroupConfig): Acquisition | Promise<void> {
    if (this.#readingKeys !== undefined) return this.#readingKeys;
    // Locked records below the log start offset are not delivered again, so they hold nothing back.
    this.#driver.followLogStart(this.#partition.log.logStartOffset);
    const source = this.#sourceOf(this.#driver.records.keysEndOffset);
    if (source === undefined) return nothingAcquired("blocked");
    const adding = this.#addKeys(source, config);
    return (this.#readingKeys = adding.finally(() => (this.#readingKeys = undefined)));
  }

  async #addKeys(source: RecordSource, config: ShareGroupConfig): Promise<void> {
    const { records } = this.#driver;
    const firstOffset = records.keysEndOffset;
    const upTo = Math.min(this.#readableEnd(config), source.endOffset);
    // Reading ahead by a window saves decompressing a batch again whenever the window moves.
    const lastOffset = windowEnd(records.ranges, config) + config.maxRecordLocks - 1;
    try {
      if (firstOffset < upTo)
        records.addKeys(await readKeys(source, { firstOffset, lastOffset, upTo }));
    } catch (error) {
      this.#reportDamage(firstOffset, error);
      if (!(error instanceof Refusal && error.error === "OFFSET_OUT_OF_RANGE")) throw error;
    }
    await new Promise<void>((resolve) => this.#options.clock.soon(resolve));
  }
}
