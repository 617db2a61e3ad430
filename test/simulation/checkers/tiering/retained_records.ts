// The acknowledged records of a tiered partition that no deletion or retention may have removed.

/** More than a record takes beyond its value, in a batch of its own. */
const OVERHEAD_BYTES = 100;

export interface RetainedRecord {
  readonly offset: number;
  readonly value: string;
  readonly timestamp: number;
}

/** -1: no limit. */
export interface Retention {
  readonly ms: number;
  readonly bytes: number;
}

export class RetainedRecords {
  readonly #retention: Retention;
  /** The latest time that any node's wall clock can have shown. */
  readonly #latestMs: () => number;
  /** In offset order, each with the bytes that were acknowledged before it. */
  readonly #records: (RetainedRecord & { readonly earlierBytes: number })[] = [];
  #sentBytes = 0;
  #acknowledgedBytes = 0;
  #deletedBelow = 0;

  constructor(retention: Retention, latestMs: () => number) {
    this.#retention = retention;
    this.#latestMs = latestMs;
  }

  sending(value: string): void {
    this.#sentBytes += OVERHEAD_BYTES + value.length;
  }

  /** Must be called in offset order. */
  acknowledged(record: RetainedRecord): void {
    this.#records.push({ ...record, earlierBytes: this.#acknowledgedBytes });
    this.#acknowledgedBytes += OVERHEAD_BYTES + record.value.length;
  }

  mayDeleteBelow(offset: number): void {
    this.#deletedBelow = Math.max(this.#deletedBelow, offset);
  }

  get all(): readonly RetainedRecord[] {
    const { ms, bytes } = this.#retention;
    const first = this.#records.findIndex(
      ({ offset, timestamp, earlierBytes }) =>
        offset >= this.#deletedBelow &&
        (ms < 0 || this.#latestMs() - timestamp <= ms) &&
        (bytes < 0 || this.#sentBytes - earlierBytes < bytes),
    );
    this.#records.splice(0, first < 0 ? Infinity : first);
    return this.#records;
  }

  /** Infinity if all records may be gone. */
  get firstOffset(): number {
    return this.all[0]?.offset ?? Infinity;
  }
}
