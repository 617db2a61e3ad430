// A leader's upload of one partition, from its log start offset to its high watermark.
//
// Segments from different moments must not be mixed freely:
// 1. A backup stores a key's value.
// 2. The key is deleted, and compaction later removes the tombstone.
// 3. The next backup adds the newer offsets. Its restore would resurrect the key.
// The same holds for transaction markers. So a segment with gaps is accepted only if everything
// before it comes from this log, with no compaction in between. Otherwise the upload starts again.

import { Fault, onAbort, sleep } from "@odradek/base";
import { BackupSource } from "@odradek/log/tier/backup_source";
import { Refusal } from "@odradek/protocol/refusal";
import type { BackedUpPartition } from "@odradek/protocol/schemas/backup";
import type { AppendRequest, SavedUpload, UploadBase } from "@odradek/tiered/backup/contract";
import type { Replica } from "../../replica/replica.ts";
import { uploadedEndOf } from "../../replica/tiering.ts";
import { backoffMs } from "../tiering/context.ts";
import { type BackupContext, callStore, configureStore, hasFailure, problemOf } from "./context.ts";
import {
  continues,
  earlierLogOf,
  firstReadableOffset,
  mergeStart,
  tieringHaltOf,
} from "./continuation.ts";
import type { PartitionPoll } from "./service.ts";

export interface LogUploadOptions extends Omit<PartitionPoll, "topicId" | "partition"> {
  readonly pointId: number;
  /** The log start offset when the point began. */
  readonly startOffset: number;
  readonly signal: AbortSignal;
  /** Called with the size of each uploaded segment. */
  readonly progress: (bytes: number) => void;
  /** Called with a failure that is being retried, and with null once that has succeeded. */
  readonly delayed: (problem: string | null) => void;
}

/** A download from tiered storage can also be corrupted in transit. */
const DAMAGED_READS_MAX = 3;
const LOST_RACES_MAX = 5;
const REMEDY = "If this recurs, raise odradek.backup.max.bytes.per.second";

export function emptyLogAt(offset: number): SavedUpload {
  const sizes = { startOffset: offset, endOffset: offset, sizeBytes: 0, uploadedBytes: 0 };
  return { ...sizes, manifest: null, lastBatch: null, firstTimestamp: -1, maxTimestamp: -1 };
}

export class LogUpload {
  readonly #context: BackupContext;
  readonly #partition: Replica;
  readonly #options: LogUploadOptions;
  readonly #source: BackupSource;
  /** While tiering is halted, only local records are uploaded, and the point is incomplete. */
  readonly #halt: string | undefined;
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
  /** The segments that the next upload may replace. */
  #tail: UploadBase["tail"] = [];
  #firstPointId: number;
  #damagedReads = 0;
  #damage: string | undefined;

  constructor(context: BackupContext, partition: Replica, options: LogUploadOptions) {
    this.#context = context;
    this.#partition = partition;
    this.#options = options;
    this.#source = partition.log.extend(BackupSource);
    this.#savedMs = context.clock.monotonic();
    this.#halt = tieringHaltOf(partition);
    const { previous, previousLog, pointId } = options;
    this.#firstPointId = previous === null ? pointId : (previousLog?.firstPointId ?? 0);
  }

  /** Rejects with Refusal, or with Fault if the disk fails. */
  async run(): Promise<BackedUpPartition> {
    const context = this.#context;
    const { pointId, previous, signal } = this.#options;
    const { topic, topicId, partition } = this.#partition;
    this.#checkLeader();
    const unchanged = await this.#unchanged();
    if (unchanged !== undefined) return unchanged;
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

  /** The result for a partition that needs no request to the store. */
  async #unchanged(): Promise<BackedUpPartition | undefined> {
    const { previousLog, isPreviousListed } = this.#options;
    const { log, highWatermark } = this.#partition;
    const { logStartOffset } = log;
    const target = this.#target();
    if (logStartOffset >= highWatermark) return this.#result(emptyLogAt(logStartOffset), target);
    if (previousLog === null || !isPreviousListed) return undefined;
    if (previousLog.startOffset !== logStartOffset || previousLog.endOffset !== highWatermark) {
      return undefined;
    }
    const isSame = await continues(this.#context, this.#partition, earlierLogOf(previousLog));
    this.#checkLeader();
    return isSame ? this.#result({ ...previousLog, uploadedBytes: 0 }, target) : undefined;
  }

  async #upload(base: UploadBase): Promise<BackedUpPartition> {
    this.#checkLeader();
    const { log } = this.#partition;
    const isContinued =
      (await continues(this.#context, this.#partition, base)) &&
      base.lastEpoch === log.epochs.epochAt(base.endOffset - 1);
    this.#checkLeader();
    await this.#startFrom(isContinued ? base : undefined);
    let target = this.#target();
    let wasOvertaken = false;
    while (this.#endOffset < target.endOffset && this.#damage === undefined) {
      // Compaction may have removed records in favour of ones beyond the previous target.
      if (target.swaps !== this.#source.swaps) target = this.#target();
      if (this.#endOffset >= firstReadableOffset(this.#partition)) {
        await this.#uploadNext(target.endOffset).catch((error: unknown) => this.#failed(error));
      } else {
        // A target that moved every time might never be reached.
        if (!wasOvertaken) target = this.#target();
        wasOvertaken = true;
        await this.#skipDeleted();
      }
    }
    return this.#result(await this.#save(), target);
  }

  #result(
    saved: SavedUpload,
    { openTransactions }: Pick<BackedUpPartition, "openTransactions">,
  ): BackedUpPartition {
    const lack = `It has only the leader's records from offset ${saved.startOffset} on`;
    const halt = this.#halt && `${lack}, because tiering is halted: ${this.#halt}`;
    return {
      ...saved,
      leaderEpoch: this.#options.leaderEpoch,
      missedOffsets: halt ? 0 : Math.max(0, saved.startOffset - this.#options.startOffset),
      openTransactions,
      firstPointId: this.#firstPointId,
      problem: [this.#damage, halt].filter(Boolean).join(". ") || null,
      isUnconfirmed: false,
      cutRange: null,
    };
  }

  /** Damaged records end the upload before them. The next point tries to read them again. */
  #failed(error: unknown): void {
    const isLocal = error instanceof Fault && error.kind === "corrupt";
    if (!isLocal && !hasFailure(error, "source corrupt", "missing", "corrupt")) throw error;
    this.#checkLeader();
    // The damage may be in records that the bucket has already.
    this.#tail = [];
    if (++this.#damagedReads < DAMAGED_READS_MAX) return;
    this.#damage = `Its backup ends at offset ${this.#endOffset}. ${problemOf(error)}`;
    if (this.#endOffset >= this.#partition.log.localStartOffset) {
      this.#context.damaged(this.#partition);
    }
  }

  /** Repeats a call while the store is unavailable, so that it resumes under the same keys. */
  async #retrying<Value>(call: () => Promise<Value>): Promise<Value> {
    const { signal, delayed } = this.#options;
    for (let failures = 0; ; failures++) {
      try {
        const value = await call();
        delayed(null);
        return value;
      } catch (error) {
        if (!hasFailure(error, "unavailable")) throw error;
        delayed(problemOf(error));
      }
      await sleep(this.#context.clock, backoffMs(failures), signal);
      this.#checkLeader();
    }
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
    const offset =
      base === undefined
        ? firstReadableOffset(this.#partition)
        : Math.max(base.startOffset, this.#partition.log.logStartOffset);
    this.#endOffset = base?.endOffset ?? offset;
    this.#isEmpty = base === undefined;
    this.#tail = base?.tail ?? [];
    if (this.#isEmpty) this.#firstPointId = this.#options.pointId;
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
      const append = () => callStore(this.#context, "append", request);
      const { endOffset, sizeBytes, isGapless } = await this.#retrying(append);
      this.#checkLeader();
      this.#options.progress(sizeBytes);
      if (!isGapless && !allowsGaps) return await this.#startAgain();
      this.#endOffset = endOffset;
      this.#isEmpty = false;
      this.#tail = [];
      this.#lostRaces = 0;
      this.#damagedReads = 0;
      const intervalMs = config().value("remote.log.manager.task.interval.ms");
      if (clock.monotonic() - this.#savedMs >= intervalMs) await this.#save();
    }
  }

  async #nextSources(upTo: number): Promise<readonly AppendRequest["source"][]> {
    const { tier, localStartOffset } = this.#partition.log;
    if (tier !== undefined && this.#endOffset < localStartOffset) return [{ tieringId: tier.id }];
    const captured = await this.#source.capture(this.#mergeStart() ?? this.#endOffset, upTo);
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

  #mergeStart(): number | undefined {
    const { log } = this.#partition;
    const { baseOffset = Number.POSITIVE_INFINITY } = log.segmentOf(this.#endOffset) ?? {};
    return mergeStart(this.#tail, Math.max(baseOffset, log.logStartOffset));
  }

  async #save(): Promise<SavedUpload> {
    const request = { uploadId: this.#uploadId };
    const saved = await this.#retrying(() => callStore(this.#context, "save", request));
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
    if (this.#halt !== undefined) {
      if (tieringHaltOf(partition) !== undefined) return;
      throw new Refusal("OFFSET_NOT_AVAILABLE", "Tiering has resumed during the upload");
    }
    // Until then, the log start offset may be above records that are in tiered storage.
    if (partition.log.tier !== undefined && uploadedEndOf(partition) === undefined) {
      throw new Refusal("OFFSET_NOT_AVAILABLE", "The leader has not confirmed its remote log");
    }
  }
}
