// Tracks which open records share a key, for `odradek.share.key.order.enable`. Keys are compared
// by their hashes: a collision only makes a record wait needlessly.

import { type OffsetSpan, sizeOf } from "./ranges.ts";

/** The key hashes of the records in a span of the log. Records without a key are left out. */
export interface RecordKeys extends OffsetSpan {
  readonly offsets: readonly number[];
  readonly hashes: readonly number[];
}

export class KeyOrder {
  /** The keys of all records below this offset are known. */
  endOffset = 0;
  /** The key hash of each open record, by ascending offset. */
  readonly #hashes = new Map<number, number>();
  /** The open offsets of each key hash, in ascending order. */
  readonly #queues = new Map<number, number[]>();

  /** Adds an open record. Returns whether it must wait for an earlier one. */
  add(offset: number, hash: number): boolean {
    this.#hashes.set(offset, hash);
    const queue = this.#queues.get(hash);
    if (queue === undefined) this.#queues.set(hash, [offset]);
    else queue.push(offset);
    return queue !== undefined;
  }

  /** Removes records that will not be delivered again. Returns those that no longer wait. */
  close(span: OffsetSpan): number[] {
    const freed: number[] = [];
    for (const offset of this.#offsetsIn(span)) {
      const hash = this.#hashes.get(offset);
      if (hash === undefined) continue;
      this.#hashes.delete(offset);
      const queue = this.#queues.get(hash) as number[];
      const index = queue.indexOf(offset);
      queue.splice(index, 1);
      if (queue.length === 0) this.#queues.delete(hash);
      else if (index === 0) freed.push(queue[0] as number);
    }
    return freed;
  }

  /** A span can be far larger than the number of records, after compaction or retention. */
  #offsetsIn(span: OffsetSpan): number[] {
    const { firstOffset, lastOffset } = span;
    if (sizeOf(span) <= this.#hashes.size) {
      return Array.from({ length: sizeOf(span) }, (_, i) => firstOffset + i);
    }
    return [...this.#hashes.keys()].filter((one) => one >= firstOffset && one <= lastOffset);
  }
}
