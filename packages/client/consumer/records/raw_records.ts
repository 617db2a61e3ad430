// Records of one partition that were fetched together, as bytes.

import type { TopicPartition } from "@odradek/base";
import type { ConsumerRecord } from "../record.ts";
import type { RecordSerdes } from "./decoding.ts";
import { AS_BYTES, RecordWalk, type UnpackedBatch } from "./record_walk.ts";

export interface FetchedRange extends TopicPartition {
  /** The offset from which on records are shown. */
  readonly firstOffset: number;
  /** The offset behind the last record, shown or not. */
  readonly nextOffset: number;
  /** Epoch of the leader that wrote the last record, shown or not; -1: unknown. */
  readonly leaderEpoch: number;
  /** How many readable offsets were behind it when it was fetched. */
  readonly lag: number;
}

export class RawRecords implements FetchedRange, Iterable<ConsumerRecord> {
  readonly topic: string;
  readonly partition: number;
  readonly firstOffset: number;
  readonly nextOffset: number;
  readonly leaderEpoch: number;
  readonly lag: number;
  readonly batches: readonly UnpackedBatch[];

  constructor(range: FetchedRange, batches: readonly UnpackedBatch[]) {
    this.topic = range.topic;
    this.partition = range.partition;
    this.firstOffset = range.firstOffset;
    this.nextOffset = range.nextOffset;
    this.leaderEpoch = range.leaderEpoch;
    this.lag = range.lag;
    this.batches = batches;
  }

  [Symbol.iterator](): RecordWalk<Uint8Array, Uint8Array> {
    return new RecordWalk(this, AS_BYTES);
  }

  /** Decodes keys and values, too. */
  walk<K, V>(serdes: RecordSerdes<K, V>): RecordWalk<K, V> {
    return new RecordWalk(this, serdes);
  }

  /** The number of records. Only a batch that begins earlier has to be walked for it. */
  get size(): number {
    const { topic, partition, firstOffset } = this;
    return this.batches.reduce((size, unpacked) => {
      const isWhole = unpacked.isTrimmed === true || unpacked.batch.baseOffset >= firstOffset;
      if (isWhole) return size + unpacked.count;
      const begun = new RecordWalk(
        { topic, partition, firstOffset, batches: [unpacked] },
        AS_BYTES,
      );
      return size + [...begun].length;
    }, 0);
  }

  /** Whether no record is shown: they may all be markers, or of aborted transactions. */
  get isEmpty(): boolean {
    return this[Symbol.iterator]().next().done === true;
  }
}
