// Fills one partition from the backup, and seals it. Every response has the leader's log end
// offset, and the copy continues from there, even if an election has lowered it.

import { type PartitionRef, safeInteger, type TopicPartition, type Uuid } from "@odradek/base";
import type { Lane } from "@odradek/client/cluster/links";
import { mayRetry } from "@odradek/client/refused";
import { AppendCopy } from "@odradek/protocol/messages/odradek/copies";
import type { BackedUpPartition } from "@odradek/protocol/schemas/backup";
import type { OperationContext } from "../operation.ts";
import { placeName } from "../texts.ts";
import { appendsOf, RETIRED_PRODUCER_IDS } from "./batches.ts";
import { persist, send } from "./requests.ts";
import { isDamage, type RestoreSource, type SkippedRange } from "./source.ts";
import type { CutTimes } from "./transactions.ts";

/** A transaction whose marker is not in a partition's backup. It is aborted there. */
export interface CutTransaction extends TopicPartition {
  /** As in the source cluster. */
  readonly producerId: number;
  readonly firstOffset: number;
}

export interface PartitionCopyOptions extends TopicPartition, PartitionRef {
  readonly source: RestoreSource;
  readonly sourceTopicId: Uuid;
  readonly stored: BackedUpPartition;
  readonly cutTimes: CutTimes;
  readonly retiresProducers: boolean;
  readonly skipsDamage: boolean;
  /** Receives changes of the restored bytes, which are estimated from offsets. */
  readonly progress: (bytes: number) => void;
}

export interface WorkerContext extends OperationContext {
  /** A broker handles the requests of a connection in turn, so each worker has its own. */
  readonly lane: Lane;
}

/** A download can also be corrupted in transit. */
const DAMAGED_READS_MAX = 3;

export class PartitionCopy {
  /** The leader epoch in which the partition was last sealed; -1 before. */
  sealedEpoch = -1;
  cutTransactions: readonly CutTransaction[] = [];
  /** By start offset, since a resumed download finds a range again. */
  readonly skipped = new Map<number, SkippedRange>();
  readonly options: PartitionCopyOptions;
  #endOffset = 0;
  #damagedReads = 0;

  constructor(options: PartitionCopyOptions) {
    this.options = options;
  }

  /** For a sealed partition it costs one request. Rejects like `RestoreSource.read` and `send`. */
  async run(context: WorkerContext): Promise<void> {
    while (!(await this.#seal(context))) await persist(context, () => this.#fill(context));
  }

  /** Resolves with false if records are missing. */
  async #seal(context: WorkerContext): Promise<boolean> {
    const { topic, partition, stored } = this.options;
    const request = { offset: stored.endOffset, records: null, logStartOffset: stored.startOffset };
    const { leaderEpoch, aborted } = await this.#append(context, request);
    if (this.#endOffset < stored.endOffset) return false;
    this.sealedEpoch = leaderEpoch;
    this.cutTransactions = aborted.map((one) => ({
      topic,
      partition,
      producerId: safeInteger(one.producerId) % RETIRED_PRODUCER_IDS,
      firstOffset: safeInteger(one.firstOffset),
    }));
    return true;
  }

  /** Returns early if the log does not end where it should, or a failure merits a new attempt. */
  async #fill(context: WorkerContext): Promise<void> {
    const { source, sourceTopicId, partition, stored, cutTimes, retiresProducers } = this.options;
    const fromOffset = this.#endOffset;
    const skip = (range: SkippedRange): void => {
      if (range.startOffset >= stored.endOffset || this.skipped.has(range.startOffset)) return;
      this.skipped.set(range.startOffset, range);
      const offsets = `offsets ${range.startOffset} to ${range.endOffset - 1}`;
      const message = `Skipped ${offsets} of ${placeName(this.options)}: ${range.problem}`;
      context.report({ type: "warning", message });
    };
    const ref = { topicId: sourceTopicId, partition };
    const chunks = source.read(ref, fromOffset, this.options.skipsDamage ? skip : undefined);
    const appends = appendsOf(chunks, { ...stored, fromOffset, cutTimes, retiresProducers });
    try {
      for await (const { records, endOffset } of appends) {
        await this.#append(context, { offset: this.#endOffset, records, logStartOffset: -1 });
        if (this.#endOffset !== endOffset) return;
      }
    } catch (error) {
      const hasProgressed = this.#endOffset !== fromOffset;
      if (hasProgressed) this.#damagedReads = 0;
      if (isDamage(error) && ++this.#damagedReads < DAMAGED_READS_MAX) return;
      if (!mayRetry(error) || !hasProgressed) throw error;
    }
  }

  async #append(
    context: WorkerContext,
    append: { offset: number; records: Uint8Array | null; logStartOffset: number },
  ) {
    const { topic, topicId, partition, progress } = this.options;
    const target = { leaderOf: { topic, partition }, lane: context.lane };
    const request = {
      topicId,
      partition,
      offset: BigInt(append.offset),
      records: append.records,
      logStartOffset: BigInt(append.logStartOffset),
    };
    const response = await persist(context, () =>
      send({ ...context, target }, AppendCopy, request),
    );
    const bytesBefore = this.#restoredBytes;
    this.#endOffset = safeInteger(response.endOffset);
    progress(this.#restoredBytes - bytesBefore);
    return response;
  }

  get #restoredBytes(): number {
    const { startOffset, endOffset, sizeBytes } = this.options.stored;
    const share = (this.#endOffset - startOffset) / Math.max(1, endOffset - startOffset);
    return Math.round(sizeBytes * Math.max(0, Math.min(1, share)));
  }
}
