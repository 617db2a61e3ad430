// A restore source with handwritten logs, for shapes that are hard to produce in a real backup.

import { Fault, type Uuid } from "@odradek/base";
import { emptyLogAt } from "@odradek/broker/features/backup/log_upload";
import { textBatch } from "@odradek/log/testing/batches";
import { type ClusterImage, EMPTY_IMAGE } from "@odradek/metadata";
import type { RestoreSource } from "@odradek/operations/restore/source";
import type { Batch } from "@odradek/protocol/records/batch";
import type { BatchOptions } from "@odradek/protocol/records/builder";
import type { BackedUpGroup } from "@odradek/protocol/schemas/backup";

/** The only partition of a topic. */
export interface SourceLog {
  readonly batches: readonly Batch[];
  readonly startOffset?: number;
  readonly endOffset?: number;
}

export interface SourceOptions {
  readonly groups?: BackedUpGroup[];
  readonly image?: ClusterImage;
  readonly inherited?: Readonly<Record<string, string>>;
}

export const SOURCE_EPOCH = 7;

/** A batch of one record, whose value is its offset. */
export function batchAt(offset: number, options: BatchOptions = {}): Batch {
  return placed(textBatch([String(offset)], { timestamp: 1, ...options }), offset);
}

export function placed(batch: Batch, offset: number): Batch {
  batch.setBaseOffset(offset);
  batch.setLeaderEpoch(Math.min(SOURCE_EPOCH, Math.floor(offset / 10)));
  return batch;
}

export class MemorySource implements RestoreSource {
  readonly point: RestoreSource["point"];
  readonly image: ClusterImage;
  readonly hasSecrets = true;
  /** The offset of each batch that was read. */
  readonly reads: number[] = [];
  damagedOffset: number | undefined;
  readonly #logs: readonly SourceLog[];

  constructor(logs: Readonly<Record<string, SourceLog>>, options: SourceOptions = {}) {
    const { groups = [], image = EMPTY_IMAGE, inherited = { "retention.ms": "-1" } } = options;
    const sizes = { sizeBytes: 1000, uploadedBytes: 0 };
    const inheritedConfigs = Object.entries(inherited).map(([name, value]) => ({ name, value }));
    const topics = Object.entries(logs).map(([name, log], i) => {
      const { batches, startOffset = 0, endOffset = batches.at(-1)?.nextOffset ?? 0 } = log;
      const extent = { ...sizes, startOffset, endOffset, leaderEpoch: SOURCE_EPOCH };
      const rest = { missedOffsets: 0, openTransactions: [], firstPointId: 1, problem: null };
      const partitions = [
        { ...emptyLogAt(0), ...extent, ...rest, isUnconfirmed: false, cutRange: null },
      ];
      return { name, topicId: `source${i}`.padEnd(22, "A") as Uuid, inheritedConfigs, partitions };
    });
    const counts = {
      topicCount: topics.length,
      partitionCount: topics.length,
      shortenedPartitions: 0,
      skippedTopicCount: 0,
      exceptionCount: 0,
      isDamaged: false,
      isHeld: false,
      holders: [],
      savedTopicIds: [],
      verifiedMs: 0,
    };
    const summary = { ...sizes, ...counts, id: 1, startedMs: 0, completedMs: 0 };
    const omitted = { skippedTopics: [], excludedTopics: [], exceptions: [] };
    this.point = { clusterId: "source", summary, topics, groups, transactionCut: null, ...omitted };
    this.image = image;
    this.#logs = Object.values(logs);
  }

  async *read({ topicId }: { readonly topicId: Uuid }, offset: number) {
    const log = this.#logs[this.point.topics.findIndex((one) => one.topicId === topicId)];
    for (const batch of log?.batches.filter(({ nextOffset }) => nextOffset > offset) ?? []) {
      if (batch.baseOffset === this.damagedOffset) throw new Fault("corrupt", "x.log is damaged");
      this.reads.push(batch.baseOffset);
      yield Uint8Array.from(batch.bytes);
    }
  }
}
