// Records where each transaction ends in the repartition topics, and compares a copy with that.
//
// An end belongs to its transaction, so one of its tasks commits it. It is dropped when a
// transaction that began after that one has written to the partition.

import { keyOf, type TopicPartition } from "@odradek/base";
import type { CommitHistory } from "../group/commit_metadata.ts";
import { readChunks } from "./log_reads.ts";
import type { InstanceContext } from "./options.ts";

export interface RepartitionEnd extends TopicPartition {
  readonly end: number;
}

/** The ends of one producer. */
export class RepartitionEnds {
  /** The history that has the last committed end, by `keyOf`. */
  readonly #holders = new Map<string, CommitHistory>();

  /**
   * Spreads the ends over the tasks of a transaction. Returns a function to call once it has
   * committed. If it fails, its tasks reload their histories.
   */
  record(ends: readonly RepartitionEnd[], histories: readonly CommitHistory[]): () => void {
    const ordered = ends.toSorted((a, b) => a.end - b.end);
    const latest = [...new Map(ordered.map((one) => [keyOf(one), one]))];
    const holderOf = (i: number) => histories[i % histories.length] as CommitHistory;
    for (const [i, [, { topic, partition, end }]] of latest.entries()) {
      for (const { sent } of histories) delete sent[topic]?.[partition];
      (holderOf(i).sent[topic] ??= {})[partition] = end;
    }
    return () => {
      for (const [i, [key, { topic, partition }]] of latest.entries()) {
        const former = this.#holders.get(key);
        if (former !== holderOf(i)) delete former?.sent[topic]?.[partition];
        this.#holders.set(key, holderOf(i));
      }
    };
  }
}

/** Compares the unprocessed records of a partition with the ends that were committed for it. */
export async function compareEnds(
  context: InstanceContext,
  range: RepartitionEnd & { readonly start: number },
  ends: readonly number[],
): Promise<"equal" | "newer" | "incomplete"> {
  const { start, end } = range;
  const last = Math.max(start, ...ends);
  const unseen = new Set(ends.filter((offset) => offset > start));
  /** The end of each producer's committed records whose marker has not been read yet. */
  const open = new Map<number, number>();
  for await (const chunk of readChunks(context, range, [start, end])) {
    const visible = new Set(chunk.visibleBatches());
    for (const batch of chunk.batches) {
      const { producerId, nextOffset } = batch;
      if (nextOffset <= start) continue;
      if (visible.has(batch)) {
        if (nextOffset > last) return "newer";
        unseen.delete(nextOffset);
        open.set(producerId, nextOffset);
      } else if (batch.isControl && open.has(producerId)) {
        // No transaction has followed this one, so a commit must still have its end.
        if (nextOffset > last && !ends.includes(open.get(producerId) as number)) return "newer";
        open.delete(producerId);
      }
    }
  }
  return unseen.size > 0 ? "incomplete" : "equal";
}
