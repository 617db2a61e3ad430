// A leader's upload of one partition, from its log start offset to its high watermark.
//
// Segments from different moments must not be mixed freely:
// 1. A backup stores a key's value.
// 2. The key is deleted, and compaction later removes the tombstone.
// 3. The next backup adds the newer offsets. Its restore would resurrect the key.
// The same holds for transaction markers. So a segment with gaps is accepted only if everything
// before it comes from this log, with no compaction in between. Otherwise the upload starts again.

import { onAbort } from "@odradek/base";
import { BackupSource } from "@odradek/log/tier/backup_source";
import { Refusal } from "@odradek/protocol/refusal";
import type { BackedUpPartition } from "@odradek/protocol/schemas/backup";
import type { AppendRequest, UploadBase } from "@odradek/tiered/backup/contract";
import type { Replica } from "../../replica/replica.ts";
import { uploadedEndOf } from "../../replica/tiering.ts";
import { type BackupContext, callStore, configureStore, problemOf } from "./context.ts";
import type { PartitionPoll } from "./service.ts";

export interface LogUploadOptions extends Pick<PartitionPoll, "leaderEpoch" | "previous"> {
  readonly pointId: number;
  /** The log start offset when the point began. */
  readonly startOffset: number;
  readonly signal: AbortSignal;
  /** Called with the size of each uploaded segment. */
  readonly progress: (bytes: number) => void;
}

/** A compacted log is uploaded again once its backup is this many times as large. */
const GROWTH_MAX = 2;
const LOST_RACES_MAX = 5;
const REMEDY = "If this recurs, raise odradek.backup.max.bytes.per.second";

export class LogUpload {
  readonly #context: BackupContext;
  readonly #partition: Replica;
  readonly #options: LogUploadOptions;
  readonly #source: BackupSource;
  #uploadId = "";
  /** The end of the manifest. */
  #endOffset = 0;
  /** Whether the manifest has no segment. */
  #isEmpty = true;
  /** The log's `swaps` when the manifest was last empty; undefined if it came from the bucket. */
  #swapsAtStart: number | undefined;
  #savedMs: number;
  /** The captures since the last upload whose segments changed before they were open. */
  #lostRaces = 0;

  constructor(context: BackupContext, partition: Replica, options: LogUploadOptions) {
    this.#context = context;
    this.#partition = partition;
    this.#options = options;
    this.#source = partition.log.extend(BackupSource);
    this.#savedMs = context.clock.monotonic();
  }

  /** Rejects with Refusal, or with Fault if the disk fails. */
  async run(): Promise<BackedUpPartition> {
    const context = this.#context;
    const { pointId, previous, signal } = this.#options;
    const { topic, topicId, partition } = this.#partition;
    this.#checkLeader();
    await configureStore(context);
    const request = { topicId, partition, pointId, previous, brokerEpoch: context.brokerEpoch() };
    const { uploadId, base, damage } = await callStore(context, "begin", request);
    this.#uploadId = uploadId;
    if (damage !== undefined) {
      const action = `Backup ${pointId} uploads ${topic}-${partition} again`;
      context.logger.warn(`${action}, and earlier points may be unable to restore it: ${damage}`);
    }
    const end = (): void => void callStore(context, "end", { uploadId }).catch(problemOf);
    const unsubscribe = onAbort(signal, end);
    try {
      return await this.#upload(base);
    } finally {
      unsubscribe();
      end();
    }
  }

  async #upload(base: UploadBase): Promise<BackedUpPartition> {
    this.#checkLeader();
    const { log, leaderEpoch } = this.#partition;
    await this.#startFrom(this.#continues(base) ? base : undefined);
    let target = this.#target();
    let wasOvertaken = false;
    while (this.#endOffset < target.endOffset) {
      // Compaction may have removed records in favour of ones beyond the previous target.
      if (target.swaps !== this.#source.swaps) target = this.#target();
      if (this.#endOffset >= log.logStartOffset) await this.#uploadNext(target.endOffset);
      else {
        // A target that moved every time might never be reached.
        if (!wasOvertaken) target = this.#target();
        wasOvertaken = true;
        await this.#skipDeleted();
      }
    }
    const saved = await this.#save();
    const missedOffsets = Math.max(0, saved.startOffset - this.#options.startOffset);
    return { ...saved, leaderEpoch, missedOffsets, openTransactions: target.openTransactions };
  }

  /** Logs with the same leader epoch at an offset have had the same records up to it. */
  #continues(base: UploadBase): boolean {
    const { log, highWatermark, config } = this.#partition;
    return (
      base.startOffset <= log.logStartOffset &&
      base.endOffset > log.logStartOffset &&
      base.endOffset <= highWatermark &&
      base.lastEpoch === log.epochs.epochAt(base.endOffset - 1) &&
      !(config.cleanup.compact && base.sizeBytes > GROWTH_MAX * log.sizeBytes)
    );
  }

  #target() {
    const { log, highWatermark: endOffset } = this.#partition;
    const openTransactions = log.producers
      .all()
      .map(({ producerId, transactionFirstOffset: firstOffset }) => ({ producerId, firstOffset }))
      .filter(({ firstOffset }) => firstOffset >= 0 && firstOffset < endOffset);
    return { endOffset, openTransactions, swaps: this.#source.swaps };
  }

  async #startFrom(base: UploadBase | undefined): Promise<void> {
    const offset = this.#partition.log.logStartOffset;
    this.#endOffset = base?.endOffset ?? offset;
    this.#isEmpty = base === undefined;
    const request = { uploadId: this.#uploadId, offset, keepsSegments: !this.#isEmpty };
    await callStore(this.#context, "startAt", request);
    this.#checkLeader();
  }

  #skipDeleted(): Promise<void> {
    const { topic, partition, log } = this.#partition;
    const lack = `${topic}-${partition} below offset ${log.logStartOffset}`;
    this.#context.logger.warn(
      `Backup ${this.#options.pointId} lacks ${lack}, deleted during the upload. ${REMEDY}`,
    );
    return this.#startFrom(undefined);
  }

  #startAgain(): Promise<void> {
    if (this.#swapsAtStart === undefined) return this.#startFrom(undefined);
    throw new Refusal("OFFSET_NOT_AVAILABLE", `Compaction has overtaken the upload. ${REMEDY}`);
  }

  async #uploadNext(upTo: number): Promise<void> {
    const { swaps } = this.#source;
    if (this.#isEmpty) this.#swapsAtStart = swaps;
    const allowsGaps = this.#swapsAtStart === swaps;
    const epochs = this.#partition.log.epochs.entries;
    const { clock, config } = this.#context;
    for (const source of await this.#nextSources(upTo)) {
      const request = { uploadId: this.#uploadId, source, epochs };
      const { endOffset, sizeBytes, isGapless } = await callStore(this.#context, "append", request);
      this.#checkLeader();
      this.#options.progress(sizeBytes);
      if (!isGapless && !allowsGaps) return await this.#startAgain();
      this.#endOffset = endOffset;
      this.#isEmpty = false;
      this.#lostRaces = 0;
      const intervalMs = config().value("remote.log.manager.task.interval.ms");
      if (clock.monotonic() - this.#savedMs >= intervalMs) await this.#save();
    }
  }

  async #nextSources(upTo: number): Promise<readonly AppendRequest["source"][]> {
    const { tier, localStartOffset } = this.#partition.log;
    if (tier !== undefined && this.#endOffset < localStartOffset) return [{ tieringId: tier.id }];
    const captured = await this.#source.capture(this.#endOffset, upTo);
    const paths = captured?.ranges.map(({ path }) => path) ?? [];
    await callStore(this.#context, "pin", { uploadId: this.#uploadId, paths }).catch((error) => {
      if (captured?.isCurrent() !== false) throw error;
    });
    if (captured?.isCurrent() === true) return captured.ranges;
    this.#checkLeader();
    // Failing at once would discard the segments since the last saved manifest.
    if (++this.#lostRaces < LOST_RACES_MAX) return [];
    throw new Refusal("OFFSET_NOT_AVAILABLE", "The segments changed while they were opened");
  }

  async #save() {
    const saved = await callStore(this.#context, "save", { uploadId: this.#uploadId });
    this.#savedMs = this.#context.clock.monotonic();
    this.#checkLeader();
    return saved;
  }

  /** A leader is never truncated, so bytes that were read before this check are its log's. */
  #checkLeader(): void {
    const partition = this.#partition;
    this.#options.signal.throwIfAborted();
    if (partition.isGone) throw new Refusal("NOT_LEADER_OR_FOLLOWER");
    partition.check("lead", this.#options.leaderEpoch);
    // A new leader's high watermark can be lower than what its predecessor has acknowledged.
    if (!partition.isHighWatermarkKnown) throw new Refusal("OFFSET_NOT_AVAILABLE");
    // Until then, the log start offset may be above records that are in tiered storage.
    if (partition.log.tier !== undefined && uploadedEndOf(partition) === undefined) {
      throw new Refusal("OFFSET_NOT_AVAILABLE", "The leader has not confirmed its remote log");
    }
  }
}
