// Writes the records of a coordinator's decisions. It collects them into batches, appends those in
// order, and reports when they are committed. Each loaded state has its own writer; both are
// dropped after a failed append.

import type { Clock } from "@odradek/base";
import { BATCH_HEADER_BYTES } from "@odradek/protocol/records/batch";
import { Refusal } from "@odradek/protocol/refusal";
import type { KeyValue } from "@odradek/protocol/schemas/key_value";
import { fullVolumeFault, isExhausted } from "../../directories/free_space.ts";
import { waitFor } from "../../calls/waiters.ts";
import type { Replica } from "../../replica/replica.ts";
import { appendOwn, checkOwnAppend } from "../../replica/writing/append.ts";
import type { TransactionMarker } from "../../replica/writing/transaction_marker.ts";
import { BatchDraft, MarkerDraft, sizeOf } from "./batch_draft.ts";
import { Pace } from "./pace.ts";
import type { ProducerTransaction } from "../fold.ts";
import { appendRefusal } from "../refusals.ts";

export interface WriterSettings {
  /** Time for which records are collected; -1: by the load, see pace.ts. */
  readonly lingerMs: number;
  /** The longest that a caller waits for the replicas. */
  readonly commitTimeoutMs: number;
  /** Kafka's number of the compression of batches. */
  readonly codec: number;
}

export interface WriterOptions {
  readonly partition: Replica;
  /** The epoch in which this broker leads the partition, as far as the coordinator knows. */
  readonly leaderEpoch: () => number;
  readonly settings: () => WriterSettings;
  readonly clock: Clock;
  /** Aborts when the state is dropped. Nothing is written or reported after that. */
  readonly signal: AbortSignal;
  /** Called when everything below the offset is committed. */
  readonly committed: (endOffset: number) => void;
  /** Called when replicas are late. The records below the offset may still be committed. */
  readonly late: (endOffset: number) => void;
  /** Called when an append has failed. */
  readonly failed: (error: unknown) => void;
}

export interface WriteTerms {
  /** Wall clock, ms. */
  readonly timestamp: number;
  /** Whether the records may be written in several batches. */
  readonly mayBeSplit: boolean;
  /** The transaction of the records, which get a batch of their own. Default: none. */
  readonly transaction?: ProducerTransaction | undefined;
}

export class ShardWriter {
  readonly #options: WriterOptions;
  readonly #pace: Pace;
  #gathered: BatchDraft | MarkerDraft;

  /** `endOffset`: the log's. */
  constructor(options: WriterOptions, endOffset: number) {
    this.#options = options;
    this.#gathered = new BatchDraft(endOffset);
    this.#pace = new Pace(options.clock, () => this.#flush());
  }

  /** The end offset after everything that was written, appended or not. */
  get endOffset(): number {
    return this.#gathered.endOffset;
  }

  /**
   * Takes records for the next batch. Throws the Refusal of a coordinator if the log would not take
   * them; then nothing has changed. Throws the signal's reason if the state was dropped.
   */
  write(records: readonly KeyValue[], terms: WriteTerms): void {
    const { timestamp, mayBeSplit, transaction } = terms;
    const { partition, leaderEpoch, settings } = this.#options;
    checkAppend(partition, leaderEpoch());
    const { messageBytesMax, segmentBytes } = partition.config;
    const bytesMax = Math.min(messageBytesMax, segmentBytes);
    const units = mayBeSplit ? records.map((one) => [one]) : [records];
    if (units.some((unit) => BATCH_HEADER_BYTES + sizeOf(unit) > bytesMax)) {
      const limit = `the limit of ${bytesMax} bytes for a batch of ${partition.topic}`;
      const detail = `The request's records exceed ${limit}: raise the topic's max.message.bytes`;
      throw appendRefusal(new Refusal("RECORD_LIST_TOO_LARGE", detail));
    }
    for (const unit of units) {
      this.#batchFor(unit, { bytesMax, transaction }).add(unit, timestamp);
    }
    this.#pace.plan(settings().lingerMs);
  }

  /**
   * Writes the end of a transaction after everything before. Throws as `write`, and Refusal if the
   * marker is outdated.
   */
  end(marker: TransactionMarker): void {
    const { partition, leaderEpoch, clock, settings, signal } = this.#options;
    checkAppend(partition, leaderEpoch());
    this.#flush();
    signal.throwIfAborted();
    // A conditional marker is checked against the log, so no earlier batch may still be queued.
    if (marker.expectedLastOffset !== undefined && partition.log.endOffset !== this.endOffset) {
      throw new Refusal("CONCURRENT_TRANSACTIONS");
    }
    partition.log.producers.checkEnd(marker, marker.raisesEpoch);
    const { timestamp = clock.now() } = marker;
    this.#gathered = new MarkerDraft(this.endOffset, { ...marker, timestamp });
    this.#pace.plan(settings().lingerMs);
  }

  /**
   * Waits until everything below an offset is committed, however long it takes, and reports that.
   * Resolves with false if the state was dropped or another broker leads the partition.
   */
  async follow(endOffset: number): Promise<boolean> {
    const { partition, clock, settings, signal, committed, late } = this.#options;
    const { commitTimeoutMs: timeoutMs } = settings();
    const isReady = (): boolean => partition.highWatermark >= endOffset || !partition.isLeader;
    while (!isReady()) {
      const end = await waitFor({ waitables: [partition], isReady, timeoutMs, clock, signal });
      if (signal.aborted) return false;
      if (end === "timeout") late(endOffset);
    }
    // `Shard.close` tells the coordinator if another broker leads the partition.
    if (partition.highWatermark < endOffset) return false;
    committed(endOffset);
    return true;
  }

  /** The batch that is being collected, if the records may join it, else a new one. */
  #batchFor(
    records: readonly KeyValue[],
    { bytesMax, transaction }: Pick<WriteTerms, "transaction"> & { readonly bytesMax: number },
  ): BatchDraft {
    const last = this.#gathered;
    const mayJoin = last instanceof BatchDraft && last.isOf(transaction) &&
      last.sizeBytes + sizeOf(records) <= bytesMax;
    if (mayJoin) return last;
    this.#flush();
    const { partition, signal } = this.#options;
    // The append of the earlier batch may have failed at once.
    signal.throwIfAborted();
    if (transaction !== undefined) partition.log.producers.checkEpoch(transaction);
    const next = new BatchDraft(this.endOffset, transaction);
    this.#gathered = next;
    return next;
  }

  #flush(): void {
    const gathered = this.#gathered;
    if (gathered.count === 0 || this.#options.signal.aborted) return;
    this.#gathered = new BatchDraft(gathered.endOffset);
    void this.#append(gathered);
  }

  async #append(gathered: BatchDraft | MarkerDraft): Promise<void> {
    const { partition, leaderEpoch, settings, signal, failed } = this.#options;
    try {
      if (isExhausted(partition.directory)) throw fullVolumeFault(partition.directory);
      const batch = gathered.toBatch(settings().codec);
      const appending = appendOwn(partition, batch, { leaderEpoch: leaderEpoch() });
      const { nextOffset } = appending instanceof Promise ? await appending : appending;
      if (signal.aborted) return;
      if (nextOffset !== gathered.endOffset) {
        throw new Refusal(
          "NOT_LEADER_OR_FOLLOWER",
          "The partition was written to by something other than its coordinator",
        );
      }
    } catch (error) {
      if (!signal.aborted) failed(error);
      return;
    }
    if (partition.highWatermark >= gathered.endOffset) this.#options.committed(gathered.endOffset);
    else void this.follow(gathered.endOffset);
  }
}

/** Throws the Refusal of a coordinator if the partition does not take appends. */
function checkAppend(partition: Replica, leaderEpoch: number): void {
  try {
    checkOwnAppend(partition, "write", leaderEpoch);
  } catch (error) {
    throw appendRefusal(error);
  }
}
