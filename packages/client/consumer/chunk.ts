// The records of one partition in one fetch. They are decoded as they are taken.

import { Fault, safeInteger, type TopicPartition } from "@odradek/base";
import { type Batch, MAGIC, readBatches } from "@odradek/protocol/records/batch";
import { type AbortedRange, visibleBatches } from "./committed.ts";
import type { FetchedPartition } from "./fetch_request.ts";
import type { RawRecords } from "./records/raw_records.ts";
import { type Unpack, unpackedBatches } from "./records/unpacked_batches.ts";

export interface ChunkSource {
  readonly of: TopicPartition;
  /** The offset that was asked for. Records before it, in the first batch, are skipped. */
  readonly offset: number;
  readonly bytes: Uint8Array;
  /** Empty with isolation level "read_uncommitted". */
  readonly aborted: readonly AbortedRange[];
  readonly highWatermark: number;
  /** With isolation level "read_committed", where the first open transaction begins. */
  readonly readableEnd: number;
}

export class Chunk {
  readonly topic: string;
  readonly partition: number;
  /** Where to fetch next. */
  readonly nextOffset: number;
  /** The leader's high watermark at the time of its answer. */
  readonly highWatermark: number;
  readonly #source: ChunkSource;
  readonly #batches: readonly Batch[];

  /** Fault "corrupt" if a batch is not what was written. */
  constructor(source: ChunkSource) {
    this.topic = source.of.topic;
    this.partition = source.of.partition;
    this.highWatermark = source.highWatermark;
    this.#source = source;
    this.#batches = [...readBatches(source.bytes)];
    this.nextOffset = Math.max(source.offset, this.#batches.at(-1)?.nextOffset ?? 0);
    for (const batch of this.#batches) checkBatch(batch, source.of);
  }

  /** The very object of the source, by which a fetcher recognizes outdated chunks. */
  get of(): TopicPartition {
    return this.#source.of;
  }

  /** Where it was fetched from: earlier records are not shown. */
  get firstOffset(): number {
    return this.#source.offset;
  }

  /** Leader epoch of the last record, shown or not; -1: there is none. */
  get leaderEpoch(): number {
    return this.#batches.at(-1)?.leaderEpoch ?? -1;
  }

  /**
   * How many offsets were behind it that the consumer may read. With isolation level
   * "read_committed" they end before the first open transaction.
   */
  get lag(): number {
    return Math.max(0, this.#source.readableEnd - this.nextOffset);
  }

  /**
   * The same from a later offset on, to be handed out again. Fault "corrupt" if a program has
   * written to its bytes since.
   */
  from(offset: number): Chunk {
    return new Chunk({ ...this.#source, offset });
  }

  get isEmpty(): boolean {
    return this.#batches.length === 0;
  }

  /** Includes transaction markers and aborted batches. */
  get batches(): readonly Batch[] {
    return this.#batches;
  }

  visibleBatches(): Generator<Batch> {
    return visibleBatches(this.#batches, this.#source.aborted);
  }

  /** Some at a time: a few kilobytes may unpack to more than there is memory for. */
  records(unpack?: Unpack): AsyncGenerator<RawRecords> {
    const { topic, partition, nextOffset, leaderEpoch, lag } = this;
    const { offset: firstOffset } = this.#source;
    const range = { topic, partition, firstOffset, nextOffset, leaderEpoch, lag };
    return unpackedBatches(range, this.visibleBatches(), unpack);
  }
}

/** The chunk in one partition of a fetch response. Throws like the constructor. */
export function chunkOf(
  { records, abortedTransactions, highWatermark }: FetchedPartition,
  request: Pick<ChunkSource, "of" | "offset" | "readableEnd">,
): Chunk {
  return new Chunk({
    ...request,
    bytes: records ?? new Uint8Array(0),
    aborted: abortedTransactions ?? [],
    highWatermark: safeInteger(highWatermark),
  });
}

function checkBatch(batch: Batch, { topic, partition }: TopicPartition): void {
  const where = `${topic}-${partition} at offset ${batch.headerOffset}`;
  if (batch.magic > MAGIC) {
    throw new Fault("corrupt", `Cannot read ${where}: unsupported message format ${batch.magic}`);
  }
  if (!batch.isCrcValid()) throw new Fault("corrupt", `Cannot read ${where}: CRC mismatch`);
}
