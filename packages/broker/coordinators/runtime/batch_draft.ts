// Collects the records of several decisions for one batch.

import { buildMarker, type Marker } from "@odradek/log/producers/markers";
import { Batch, BATCH_HEADER_BYTES } from "@odradek/protocol/records/batch";
import { buildBatch, type RecordDraft } from "@odradek/protocol/records/builder";
import type { KeyValue } from "@odradek/protocol/schemas/key_value";
import type { ProducerTransaction } from "../fold.ts";

/** Upper limit of a record's size without key and value: lengths, deltas, attributes. */
const RECORD_OVERHEAD_BYTES = 32;

export class BatchDraft {
  readonly #records: RecordDraft[] = [];
  readonly #baseOffset: number;
  #sizeBytes = BATCH_HEADER_BYTES;
  /** The transaction of all records; undefined: they are in none. */
  readonly #transaction: ProducerTransaction | undefined;

  /** `baseOffset`: the offset of its first record, if only this coordinator writes. */
  constructor(baseOffset: number, transaction?: ProducerTransaction) {
    this.#baseOffset = baseOffset;
    this.#transaction = transaction;
  }

  isOf(transaction: ProducerTransaction | undefined): boolean {
    const own = this.#transaction;
    return (
      own?.producerId === transaction?.producerId &&
      own?.producerEpoch === transaction?.producerEpoch
    );
  }

  /** Upper limit of the batch's size, before compression. */
  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  get count(): number {
    return this.#records.length;
  }

  get endOffset(): number {
    return this.#baseOffset + this.#records.length;
  }

  add(records: readonly KeyValue[], timestamp: number): void {
    for (const { key, value } of records) this.#records.push({ key, value, timestamp });
    this.#sizeBytes += sizeOf(records);
  }

  toBatch(codec: number): Batch {
    const header = {
      producerId: this.#transaction?.producerId ?? -1,
      producerEpoch: this.#transaction?.producerEpoch ?? -1,
      isTransactional: this.#transaction !== undefined,
      codec,
      // Kafka's coordinators number their records, each batch from 0.
      baseSequence: 0,
    };
    return new Batch(buildBatch(this.#records, header));
  }
}

/** The marker of a transaction's end, which is a batch of its own. */
export class MarkerDraft {
  readonly count = 1;
  readonly endOffset: number;
  readonly #marker: Omit<Marker, "offset">;

  constructor(baseOffset: number, marker: Omit<Marker, "offset">) {
    this.endOffset = baseOffset + 1;
    this.#marker = marker;
  }

  toBatch(): Batch {
    return buildMarker(this.#marker);
  }
}

/** Upper limit of the records' size in a batch. */
export function sizeOf(records: readonly KeyValue[]): number {
  return records.reduce(
    (sum, { key, value }) => sum + RECORD_OVERHEAD_BYTES + key.length + (value?.length ?? 0),
    0,
  );
}
