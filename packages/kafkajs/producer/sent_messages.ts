// A call of `send` or `sendBatch` while its messages are on their way.

import type { WrittenBatch } from "@odradek/client/internal";
import type { RecordMetadata } from "../types/producer.ts";

/** Messages for a partition are in one batch, unless they are too many: then the first counts. */
function onePerPartition(batches: RecordMetadata[]): RecordMetadata[] {
  if (batches.length < 2) return batches;
  const isSame = (a: RecordMetadata, b: RecordMetadata | undefined) =>
    a.partition === b?.partition && a.topicName === b.topicName;
  return batches.sort(inOrder).filter((one, i) => !isSame(one, batches[i - 1]));
}

/** Keeps the order of what is for the same partition. */
function inOrder(a: RecordMetadata, b: RecordMetadata): number {
  if (a.topicName === b.topicName) return a.partition - b.partition;
  return a.topicName < b.topicName ? -1 : 1;
}

export class SentMessages {
  /** Resolves with one entry for each partition; rejects with the first failure, as it is. */
  readonly promise: Promise<RecordMetadata[]>;
  /** Messages without an outcome. */
  #open: number;
  readonly #isTold: boolean;
  /** In the order of the answers. */
  readonly #batches: RecordMetadata[] = [];
  #resolve!: (partitions: RecordMetadata[]) => void;
  #reject!: (error: unknown) => void;

  /** `isTold`: whether brokers answer. */
  constructor(count: number, isTold: boolean) {
    this.#open = count;
    this.#isTold = isTold;
    this.promise = new Promise((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
    });
    if (count === 0) this.#resolve([]);
  }

  written(batch: WrittenBatch, at: number, count: number): void {
    if (this.#isTold) this.#note(batch, at);
    this.#open -= count;
    if (this.#open === 0) this.#resolve(onePerPartition(this.#batches));
  }

  failed(_index: number, error: unknown): void {
    this.#reject(error);
  }

  #note({ topic, partition, offset, timestamp, startOffset }: WrittenBatch, at: number): void {
    this.#batches.push({
      topicName: topic,
      partition,
      errorCode: 0,
      baseOffset: String(offset < 0 ? -1 : offset + at),
      logAppendTime: String(timestamp),
      logStartOffset: String(startOffset),
    });
  }
}
