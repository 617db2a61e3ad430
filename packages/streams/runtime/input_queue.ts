// The fetched records of one input partition. It holds one chunk, while the fetcher gets the next.

import type { ConsumerRecord, GroupOffset, TopicPartition } from "@odradek/client";
import type { Chunk, Fetcher, RawRecords } from "@odradek/client/internal";

export interface InputQueueOptions {
  readonly fetcher: Fetcher;
  /** Called when records have become available, or the position has moved without any. */
  readonly changed: (queue: InputQueue) => void;
  readonly failed: (error: unknown) => void;
}

export class InputQueue implements TopicPartition {
  readonly topic: string;
  readonly partition: number;
  /** The next record to process. */
  head: ConsumerRecord | undefined;
  /** All earlier records are processed. Undefined until the start offset is known. */
  offset: number | undefined;
  committed: number | undefined;
  readonly #options: InputQueueOptions;
  #leaderEpoch = -1;
  #source: { readonly chunk: Chunk; readonly parts: AsyncIterator<RawRecords> } | undefined;
  #records: Iterator<ConsumerRecord, undefined> | undefined;

  constructor({ topic, partition }: TopicPartition, options: InputQueueOptions) {
    this.topic = topic;
    this.partition = partition;
    this.#options = options;
  }

  get lag(): number | undefined {
    const end = this.#options.fetcher.endOf(this);
    return end === undefined || this.offset === undefined
      ? undefined
      : Math.max(0, end - this.offset);
  }

  /** Requires a known offset. */
  get position(): GroupOffset {
    const { topic, partition, offset } = this;
    return { topic, partition, offset: offset as number, leaderEpoch: this.#leaderEpoch };
  }

  start(from: GroupOffset | "earliest" | "latest"): void {
    if (typeof from === "string") return this.#options.fetcher.assign(this, from);
    this.offset = this.committed = from.offset;
    this.#leaderEpoch = from.leaderEpoch ?? -1;
    this.#options.fetcher.assign(this, from.offset, this.#leaderEpoch);
  }

  accept(chunk: Chunk): void {
    this.#options.fetcher.hold(this);
    this.#jumpTo(chunk.firstOffset);
    this.#source = { chunk, parts: chunk.records() };
    this.#refill().catch(this.#options.failed);
  }

  /** Follows a reset of the fetcher. It must have no chunk ready. */
  adoptPosition(): void {
    if (this.#source === undefined) this.#jumpTo(this.#options.fetcher.positionOf(this));
  }

  /** Marks the head as processed. */
  shift(): void {
    const { offset, leaderEpoch } = this.head as ConsumerRecord;
    this.offset = offset + 1;
    this.#leaderEpoch = leaderEpoch;
    this.head = this.#records?.next().value;
    if (this.head === undefined) this.#refill().catch(this.#options.failed);
  }

  #jumpTo(offset: number | undefined): void {
    if (offset === undefined || offset === this.offset) return;
    this.offset = offset;
    this.#leaderEpoch = -1;
  }

  async #refill(): Promise<void> {
    const { fetcher, changed } = this.#options;
    while (this.head === undefined && this.#source !== undefined) {
      const { chunk, parts } = this.#source;
      const part = await parts.next();
      if (fetcher.isStale(chunk)) return;
      this.#records = part.done ? undefined : part.value[Symbol.iterator]();
      this.head = this.#records?.next().value;
      if (!part.done) continue;
      // This passes transaction markers and aborted records.
      this.offset = chunk.nextOffset;
      this.#leaderEpoch = chunk.leaderEpoch;
      this.#source = undefined;
      fetcher.letGo(this);
    }
    changed(this);
  }
}
