// Records where each transaction ends in the repartition topics, and compares a copy with that.
//
// An end belongs to its transaction, so one of its tasks commits it. It is dropped when a
// transaction that began after that one has written to the partition. A task depends on the
// commits that have its ends, so a copy cannot lack those unnoticed.

import { keyOf, type TopicPartition } from "@odradek/base";
import { type CommitHistory, type CommitId, dependOn } from "../group/commit_metadata.ts";
import { type CommittingTask, commitHeaderOf, commitIdOf } from "../group/commit_order.ts";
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
  record(ends: readonly RepartitionEnd[], tasks: readonly CommittingTask[]): () => void {
    const ordered = ends.toSorted((a, b) => a.end - b.end);
    const latest = [...new Map(ordered.map((one) => [keyOf(one), one]))];
    const taskAt = (i: number) => tasks[i % tasks.length] as CommittingTask;
    for (const [i, [, { topic, partition, end }]] of latest.entries()) {
      for (const { history } of tasks) delete history.sent[topic]?.[partition];
      (taskAt(i).history.sent[topic] ??= {})[partition] = end;
    }
    if (latest.length > 0 && tasks.length > 1) {
      // In a ring, each task depends on all others at the cost of one entry.
      for (const [i, { history }] of tasks.entries()) dependOn(history, commitIdOf(taskAt(i + 1)));
    }
    return () => {
      for (const [i, [key, { topic, partition }]] of latest.entries()) {
        const [former, holder] = [this.#holders.get(key), taskAt(i)];
        this.#holders.set(key, holder.history);
        if (former === holder.history || former?.sent[topic]?.[partition] === undefined) continue;
        delete former.sent[topic][partition];
        dependOn(former, commitIdOf(holder));
      }
    };
  }
}

/**
 * Reads the unprocessed records of a partition. Returns whether they include the transactions with
 * these ends, and the last commit of each writer.
 */
export async function readUnprocessed(
  context: InstanceContext,
  range: RepartitionEnd & { readonly start: number },
  ends: readonly number[],
): Promise<{ readonly isComplete: boolean; readonly writers: readonly CommitId[] }> {
  const { start, end } = range;
  const missing = new Set(ends.filter((offset) => offset > start));
  const aborted = new Set<number>();
  const writers = new Map<string, CommitId>();
  for await (const chunk of readChunks(context, range, [start, end])) {
    const visible = new Set(chunk.visibleBatches());
    for (const batch of chunk.batches) {
      if (visible.has(batch)) missing.delete(batch.nextOffset);
      else if (!batch.isControl && batch.nextOffset > start) aborted.add(batch.nextOffset);
    }
    for await (const records of chunk.records()) {
      for (const record of records) {
        const header = commitHeaderOf(record);
        if (header === undefined) continue;
        writers.set(keyOf(header), header);
        // A copy aborts a transaction whose marker it lacks, even if it has a later one.
        for (const offset of header.replacedEnds) if (aborted.has(offset)) missing.add(offset);
      }
    }
  }
  return { isComplete: missing.size === 0, writers: [...writers.values()] };
}
