// Gathers the records of one transaction, with the offsets that say which dead letters they were.

import type { GroupOffset, ProducerRecord } from "@odradek/client";
import { OperationFailed } from "../operation.ts";
import { type Letter, originalOf } from "./letter.ts";
import { type KeptOffsets, ResentOffsets } from "./resent_offsets.ts";

const RECORDS_MAX = 500;
const BYTES_MAX = 4 * 1024 * 1024;

export interface ResendBatch {
  readonly records: readonly ProducerRecord[];
  readonly offsets: readonly GroupOffset[];
}

type PartitionOffsets = KeptOffsets & { readonly partition: number };

export class ResendBatches {
  readonly #topic: string;
  readonly #keepsTimestamps: boolean;
  /** By partition. */
  readonly #resent: Map<number, ResentOffsets>;
  /** By partition, the offset behind the last letter that stays. */
  readonly #behindStaying = new Map<number, number>();
  readonly #touched = new Set<number>();
  #records: ProducerRecord[] = [];
  #bytes = 0;

  constructor(
    topic: string,
    offsets: readonly PartitionOffsets[],
    { keepsTimestamps = false } = {},
  ) {
    this.#topic = topic;
    this.#keepsTimestamps = keepsTimestamps;
    this.#resent = new Map(offsets.map((one) => [one.partition, ResentOffsets.from(one)]));
  }

  isResent({ record: { partition, offset } }: Letter): boolean {
    return this.#resent.get(partition)?.has(offset) === true;
  }

  /** The next letter of a partition, in order, is not resent. */
  leave({ record: { partition, offset } }: Letter): void {
    this.#behindStaying.set(partition, offset + 1);
  }

  /** The next letter of a partition, in order, is. */
  add(letter: Letter): void {
    const { partition, offset, key, value } = letter.record;
    const first = this.#behindStaying.get(partition) ?? 0;
    const known = this.#resent.getOrInsertComputed(partition, () => new ResentOffsets());
    known.add({ first, end: offset + 1 });
    this.#touched.add(partition);
    this.#records.push(originalOf(letter, this.#keepsTimestamps));
    this.#bytes += (key?.length ?? 0) + (value?.length ?? 0);
  }

  get isFull(): boolean {
    return this.#records.length >= RECORDS_MAX || this.#bytes >= BYTES_MAX;
  }

  /** All since the last time. Throws if Kafka cannot keep which they were. */
  take(): ResendBatch {
    const offsets = [...this.#touched].map((partition): GroupOffset => {
      const kept = this.#resent.get(partition)?.kept();
      if (kept !== undefined) return { topic: this.#topic, partition, ...kept };
      const where = `${this.#topic}-${partition}`;
      throw new OperationFailed(
        `Cannot track which records of ${where} were resent: too many gaps lie between them. ` +
          "Resend some of the skipped records first",
      );
    });
    const records = this.#records;
    this.#touched.clear();
    [this.#records, this.#bytes] = [[], 0];
    return { records, offsets };
  }
}
