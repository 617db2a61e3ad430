// Samples the keys of joined inputs in all their partitions. If the producers of two inputs
// partition differently, each task may see only keys of one kind, and find no conflict of its own.

import { withTimeout } from "@odradek/base/async/deadline";
import { BrokerRefused, type ConsumerRecord, Fault, type TopicPartition } from "@odradek/client";
import { askOffsets, OFFSET_TIMES } from "@odradek/client/internal";
import { toBinary } from "../../storage/row.ts";
import { readRange } from "../log_reads.ts";
import { type InstanceContext, resetOf } from "../options.ts";

export type KeyedRecord = ConsumerRecord & { readonly key: Uint8Array };

/** Another partitioner places this many keys alike with a probability of at most 2^-32. */
const KEYS_PER_TOPIC = 32;
/** Ends the survey of a topic that has few distinct keys. */
const RECORDS_PER_TOPIC = 10_000;
/** How far the survey reads back from a committed offset. */
const PROCESSED_OFFSETS = 100;
/** A fetch would wait indefinitely for a partition that has just lost its leader. */
const READ_MS_MAX = 30_000;

/** The first record of each distinct key in each partition, up to the limits. */
class KeySample {
  readonly records = new Map<string, KeyedRecord>();
  #readCount = 0;

  get isComplete(): boolean {
    return this.records.size >= KEYS_PER_TOPIC || this.#readCount >= RECORDS_PER_TOPIC;
  }

  add(record: ConsumerRecord): void {
    this.#readCount++;
    if (record.key === null) return;
    // The copies release the fetch response.
    const key = Buffer.from(record.key);
    this.records.getOrInsertComputed(`${record.partition} ${toBinary(key)}`, () => {
      const { topic, partition, offset } = record;
      const headers = record.headers.map(({ key: name, value }) => {
        return { key: name, value: value && Buffer.from(value) };
      });
      return { ...record, topic, partition, offset, key, value: null, headers };
    });
  }
}

interface Cursor extends TopicPartition {
  readonly timestamp: number;
  /** The next offset to sample; undefined until the processed records are sampled. */
  next: number | undefined;
}

export class KeySurvey {
  readonly #context: InstanceContext;
  readonly #topic: string;
  readonly #cursors: readonly Cursor[];
  readonly #processed = new KeySample();
  readonly #pending = new KeySample();
  #committed: ReadonlyMap<number, number> | undefined;

  constructor(context: InstanceContext, topic: string, partitionCount: number) {
    this.#context = context;
    this.#topic = topic;
    this.#cursors = Array.from({ length: partitionCount }, (_, partition) => {
      return { topic, partition, timestamp: OFFSET_TIMES.latest, next: undefined };
    });
  }

  /** Records that the application had processed when the survey began. */
  get processed(): KeyedRecord[] {
    return [...this.#processed.records.values()];
  }

  /** Later records. New ones are appended. */
  get pending(): KeyedRecord[] {
    return [...this.#pending.records.values()];
  }

  get isComplete(): boolean {
    return this.#pending.isComplete;
  }

  /** Reads to the current ends. One attempt: throws BrokerRefused and Fault "network". */
  async advance(signal: AbortSignal): Promise<void> {
    if (this.isComplete) return;
    const { cluster, settings } = this.#context;
    const committed = (this.#committed ??= await this.#committedOffsets());
    const { isolationLevel } = settings.consumer;
    const ends = await askOffsets(cluster, this.#cursors, { isolationLevel });
    let unavailable: BrokerRefused | undefined;
    for (const [cursor, found] of ends) {
      if (found instanceof BrokerRefused) {
        unavailable = found;
        continue;
      }
      const end = found.offset;
      if (cursor.next === undefined) {
        const reset = resetOf(this.#context, this.#topic) === "earliest" ? 0 : end;
        const start = Math.min(committed.get(cursor.partition) ?? reset, end);
        const back = committed.has(cursor.partition) ? PROCESSED_OFFSETS : 0;
        const range = [Math.max(0, start - back), start] as const;
        await this.#read(this.#processed, cursor, { range, signal });
        cursor.next = start;
      }
      await this.#read(this.#pending, cursor, { range: [cursor.next, end], signal });
      cursor.next = end;
    }
    // An offline partition delays the other tasks only while nothing is known about its topic.
    const isKnown = this.#processed.records.size + this.#pending.records.size > 0;
    if (unavailable !== undefined && !isKnown) throw unavailable;
  }

  async #committedOffsets(): Promise<Map<number, number>> {
    const { cluster, plan } = this.#context;
    const offsets = await cluster.admin.listGroupOffsets(plan.id);
    const own = offsets.filter(({ topic }) => topic === this.#topic);
    return new Map(own.map(({ partition, offset }) => [partition, offset]));
  }

  async #read(
    sample: KeySample,
    { topic, partition }: TopicPartition,
    { range, signal }: { readonly range: readonly [number, number]; readonly signal: AbortSignal },
  ): Promise<void> {
    if (sample.isComplete || range[0] >= range[1]) return;
    const timeout = new AbortController();
    const context = { ...this.#context, signal: AbortSignal.any([signal, timeout.signal]) };
    const read = async (): Promise<void> => {
      for await (const record of readRange(context, { topic, partition }, range)) {
        sample.add(record);
        if (sample.isComplete) return;
      }
    };
    const orElse = (): never => {
      timeout.abort();
      throw new Fault("network", `Timed out sampling the keys of ${topic}-${partition}`);
    };
    await withTimeout(read(), { clock: context.cluster.clock, timeoutMs: READ_MS_MAX, orElse });
  }
}
