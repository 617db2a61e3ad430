// One mirrored partition during one local leader epoch: where it fetches, what it does with a
// response, and why it does not advance. One fetcher at a time calls it.

import { safeInteger } from "@odradek/base";
import { fingerprintOf, hasGaps } from "@odradek/log/history/fingerprint";
import { exponentialBackoff } from "@odradek/base/async/backoff";
import { storedTopicConfigs } from "@odradek/metadata";
import { producerIdRange } from "@odradek/metadata/copies";
import { startTimeOf } from "@odradek/metadata/mirroring/selection";
import type { Mirror, MirrorLink } from "@odradek/metadata/mirroring/state";
import { errorName } from "@odradek/protocol/errors";
import { Fetch } from "@odradek/protocol/messages/fetch";
import type { MirrorPartitionStatus } from "@odradek/protocol/messages/odradek/mirrors";
import type { Batch } from "@odradek/protocol/records/batch";
import { isFiller } from "@odradek/protocol/records/writing/fillers";
import { Refusal } from "@odradek/protocol/refusal";
import { hasIsrFetched } from "../../../replica/isr/copied_tails.ts";
import type { Replica } from "../../../replica/replica.ts";
import { failureText, Halt, type MirrorContext, updateMirror } from "../context.ts";
import { checked } from "../source/connection.ts";
import {
  fetchOne,
  offsetAtTime,
  type SourceFetchResult,
  type SourcePartition,
} from "../source/partitions.ts";
import type { SourceCluster } from "../source/source_cluster.ts";
import { fillers, mirroredBatches } from "./batches.ts";
import {
  checkContinuity,
  type ContinuityCheck,
  findLaterStart,
  type LastBatch,
} from "./continuity.ts";
import { Lag, type EndSample } from "./lag.ts";
import { LocalLog } from "./local_log.ts";
import { producerStatus } from "./producers.ts";
import { type ProgressFiles, progressKey } from "./progress_file.ts";

export interface FetchRound {
  readonly cluster: SourceCluster;
  readonly link: MirrorLink;
  readonly source: SourcePartition;
  /** Whether a topic id proves that the records are not those of a recreated topic. */
  readonly isIdentified: boolean;
  /** Whether no size limit or quota can have kept a batch out of the response. */
  readonly hasSpace: boolean;
  /** Monotonic. */
  readonly sentMs: number;
}

const BACKOFF_MS = { first: 100, max: 2000 };
const STALL_MS = 10_000;
const WAITING = "Waiting for a response of the source";
const STALLED = "The source returns no records, although its high watermark shows some";
/** Before Kafka 4.0, compaction can remove the last batches of a log (KAFKA-17076). */
const GAP_REMEDY = "If compaction has removed them, write a record to the source's partition";
const SKIP_REMEDY = "To continue without them, set --follow-log-start, and resume";
const TIMESTAMP_CONFIGS = ["message.timestamp.type", "message.timestamp.after.max.ms"];
const NO_RECORDS = new Uint8Array(0);

export class MirrorLeader {
  readonly partition: Replica;
  readonly local: LocalLog;
  mirror: Mirror;
  /** Undefined until the source's leader is looked up, which follows every failure. */
  source: SourcePartition | undefined;
  /** Monotonic. */
  retryAtMs = 0;
  halt: Halt | undefined;
  /** Whether a fetch or a load is in flight. */
  isFetching = false;
  readonly #context: MirrorContext;
  readonly #lag = new Lag();
  /** The progress of earlier leaders. */
  #stored: EndSample | undefined;
  #restoring: Promise<void> | undefined;
  #isStopped = false;
  #problem: string | null = WAITING;
  #retries = 0;
  /** The value of `source` that was found to continue this log. */
  #verified: SourcePartition | undefined;
  #last: LastBatch | undefined;
  /** The log end offset that `#last` and `#isBlank` describe. */
  #knownEnd = -1;
  /** Whether the log has no record to keep, so that the mirror may begin at any offset. */
  #isBlank = false;
  /** When a request last found the log blank; monotonic. */
  #blankMs = -Infinity;
  #hasSoughtStartTime = false;
  /** Where the copy began: at the source's log start, or at the link's start time. */
  #firstOffset = 0;
  /** The log end offset before the last append. */
  #previousEnd = 0;
  #sourceStart = -1;
  /** Since when the source returns no bytes at an offset below its high watermark. */
  #emptySinceMs = Infinity;

  constructor(context: MirrorContext, partition: Replica, mirror: Mirror) {
    this.#context = context;
    this.partition = partition;
    this.mirror = mirror;
    this.local = new LocalLog(context, partition);
  }

  /** Reads the stored progress in the background, once. A halted mirror needs it too. */
  restore(files: ProgressFiles): void {
    const { clock } = this.#context;
    this.#restoring ??= files.read(this.partition.directory.path).then((progress) => {
      const { completeMs: atMs, emptyPartitions } = this.mirror;
      const wasEmpty = emptyPartitions?.includes(this.partition.partition);
      const initial = atMs === undefined || wasEmpty ? undefined : { atMs, offset: 0 };
      const stored = progress.get(progressKey(this.partition, this.mirror)) ?? initial;
      if (stored === undefined) return;
      const ageMs = Math.max(0, clock.now() - stored.atMs);
      this.#stored = { sentMs: clock.monotonic() - ageMs, sourceEnd: stored.offset };
    });
  }

  get isActive(): boolean {
    const isHalted = this.halt?.isPermanent === true || this.mirror.haltReason !== undefined;
    return this.local.isMirroring && !isHalted && !this.#isStopped;
  }

  /** Its fetcher then drops it, and ignores a response that is in flight. */
  stop(): void {
    this.#isStopped = true;
  }

  /** Followers may be one append behind. With more, they would drop out of the ISR. */
  get isReplicated(): boolean {
    return this.partition.highWatermark >= this.#previousEnd && hasIsrFetched(this.partition);
  }

  get fetchOffset(): number {
    return Math.max(this.partition.log.endOffset, this.#firstOffset);
  }

  /** -1 before the first response. */
  get sourceStart(): number {
    return this.#sourceStart;
  }

  get hasBacklog(): boolean {
    return this.fetchOffset < this.#lag.sourceEnd;
  }

  get isLoaded(): boolean {
    return this.#knownEnd === this.partition.log.endOffset;
  }

  /** Reads the state of the log, unless it is known. It must precede a fetch. */
  async load(): Promise<void> {
    await this.#restoring;
    const { endOffset, epochs } = this.partition.log;
    if (epochs.latest >= this.mirror.firstEpoch) {
      throw new Halt("The mirror was writable, as after a rollback to an older release");
    }
    if (this.#knownEnd === endOffset) return;
    const [last, fillersEnd] = [await this.local.readLast(), await this.local.readFillersEnd()];
    this.#last = last && lastBatchOf(last);
    this.#firstOffset = Math.max(this.#firstOffset, fillersEnd);
    this.#isBlank = fillersEnd === endOffset;
    this.#knownEnd = endOffset;
  }

  /** Handles the response to a fetch at `fetchOffset`. Returns the bytes that it has appended. */
  async receive(fetched: SourceFetchResult, round: FetchRound): Promise<number> {
    const { source, sentMs, link } = round;
    if (this.#needsStartTime(link)) {
      const { connection } = await this.#comparison(round);
      this.#firstOffset = await offsetAtTime(connection, source, this.#startTimeMs(link));
      this.#hasSoughtStartTime = true;
      return 0;
    }
    if (errorName(fetched.errorCode) === "OFFSET_OUT_OF_RANGE") {
      this.#skipTo(await findLaterStart(await this.#comparison(round)), link);
      return 0;
    }
    const records = checked(Fetch, fetched).records ?? NO_RECORDS;
    const sourceEnd = safeInteger(fetched.highWatermark);
    const needsCheck = this.#verified !== source || (!round.isIdentified && records.length > 0);
    if (this.#isBlank) this.#blankMs = sentMs;
    else if (needsCheck && !(await checkContinuity(await this.#comparison(round)))) {
      throw new Refusal("OFFSET_NOT_AVAILABLE", this.#stallText());
    }
    if (sourceEnd < this.fetchOffset) {
      const message = `The source's high watermark ${sourceEnd} is below the mirror's end offset`;
      throw new Refusal("OFFSET_NOT_AVAILABLE", message);
    }
    this.#verified = source;
    const batches = this.#batchesOf(records, sourceEnd);
    if (batches.length > 0) await this.#append(batches, link);
    if (this.#lacksMarker(fetched)) await this.#checkMarker(round);
    this.#sourceStart = safeInteger(fetched.logStartOffset);
    this.local.advanceStart(this.#wantedStart(link));
    this.#lag.add({ sentMs, sourceEnd });
    this.#lag.reached(this.partition.highWatermark);
    // An empty response is legal, as during a slow remote read. Only a later batch proves a gap.
    if (batches.length > 0 || !this.hasBacklog) this.#emptySinceMs = Infinity;
    else if (round.hasSpace) this.#emptySinceMs = Math.min(this.#emptySinceMs, sentMs);
    [this.#problem, this.halt, this.#retries] = [null, undefined, 0];
    return batches.reduce((sum, { bytes }) => sum + bytes.length, 0);
  }

  /** Schedules a retry. */
  fail(error: unknown): void {
    this.#problem = failureText(error);
    this.halt = error instanceof Halt ? error : undefined;
    this.source = undefined;
    const backoffMs = exponentialBackoff(this.#retries++, BACKOFF_MS.first, BACKOFF_MS.max);
    this.retryAtMs = this.#context.clock.monotonic() + backoffMs;
  }

  status(isPaused: boolean): Omit<MirrorPartitionStatus, "oldRecords"> {
    const { topic, topicId, partition, leaderEpoch, log, highWatermark } = this.partition;
    const haltReason = this.mirror.haltReason ?? this.halt?.message;
    const problem = this.#problem ?? (this.#verified === this.source ? null : WAITING);
    const running = problem === null ? "mirroring" : "retrying";
    const isStalled = this.#context.clock.monotonic() - this.#emptySinceMs >= STALL_MS;
    const stall = isStalled ? this.#stallText() : null;
    const complete = this.#complete();
    return {
      topic,
      topicId,
      partition,
      leaderEpoch,
      state: haltReason !== undefined ? "halted" : isPaused ? "paused" : running,
      problem: haltReason ?? (isPaused ? null : (problem ?? stall)),
      startOffset: log.logStartOffset,
      highWatermark,
      sourceStartOffset: this.#sourceStart,
      sourceEndOffset: this.#lag.sourceEnd,
      lagMs: Math.ceil(this.#lagMs()),
      lastEpoch: log.epochs.epochAt(highWatermark - 1),
      ...producerStatus(this.#context.metadata.image, this.partition, this.mirror),
      isFirstCopy: complete === undefined,
      completeOffset: complete?.sourceEnd ?? -1,
    };
  }

  /** When the partition was last complete. A log that has since become shorter may never be. */
  #complete(): EndSample | undefined {
    const { highWatermark, log } = this.partition;
    const hasStored = this.#stored !== undefined && this.#stored.sourceEnd <= log.endOffset;
    return this.#lag.reached(highWatermark) ?? (hasStored ? this.#stored : undefined);
  }

  /** Producers choose the timestamps of records, so these are never used as a clock. */
  #lagMs(): number {
    const [{ clock }, complete] = [this.#context, this.#complete()];
    if (complete !== undefined) return clock.monotonic() - complete.sentMs;
    return Math.max(0, clock.now() - this.mirror.createdMs);
  }

  #stallText(): string {
    return this.partition.config.cleanup.compact ? `${STALLED}. ${GAP_REMEDY}` : STALLED;
  }

  #startTimeMs({ settings }: MirrorLink): number {
    return startTimeOf(settings, this.partition.config.cleanup.compact);
  }

  #needsStartTime(link: MirrorLink): boolean {
    const isNew = this.#knownEnd === 0 && !this.#hasSoughtStartTime;
    return isNew && this.#startTimeMs(link) >= 0 && this.#complete() === undefined;
  }

  #wantedStart(link: MirrorLink): number {
    const startMax = this.#followsStart(link) ? Infinity : this.#firstOffset;
    const startMin = this.#startTimeMs(link) >= 0 ? this.#firstOffset : 0;
    return Math.max(startMin, Math.min(startMax, this.#sourceStart));
  }

  async #comparison({ cluster, source }: FetchRound): Promise<ContinuityCheck> {
    const connection = await cluster.broker(source.leaderId);
    return { connection, source, partition: this.partition, last: this.#last };
  }

  /** Kafka Streams bounds its repartition topics only with DeleteRecords. */
  #followsStart({ settings }: MirrorLink): boolean {
    const { topic, config } = this.partition;
    return settings.followsLogStart || (topic.endsWith("-repartition") && config.retentionMs < 0);
  }

  /** Whether the mirror may begin again at the source's log start, which drops its records. */
  #mayRestart(link: MirrorLink): boolean {
    const { log } = this.partition;
    if (log.producers.oldestOpenOffset !== undefined) return false;
    return log.logStartOffset >= log.endOffset || this.#followsStart(link);
  }

  #skipTo(sourceStart: number, link: MirrorLink): void {
    const range = `offsets ${this.#knownEnd} to ${sourceStart - 1}`;
    const message = `The source has deleted ${range} before they were copied`;
    // A plan needs it to count the records that following the log start would delete.
    this.#sourceStart = sourceStart;
    const wasComplete = this.#complete() !== undefined;
    const isFirstCopy = !wasComplete && (this.#isBlank || this.#blankMs > -Infinity);
    const { logStartOffset, endOffset } = this.partition.log;
    // An empty mirror has nothing to drop, but its consumers would still miss these records.
    if (
      (this.#isBlank || logStartOffset >= endOffset) &&
      !isFirstCopy &&
      !this.#followsStart(link)
    ) {
      throw new Halt(`${message}. ${SKIP_REMEDY}`);
    }
    if (!this.#isBlank && !this.#mayRestart(link)) {
      if (!isFirstCopy) throw new Halt(message);
      // Retention often overtakes a first copy, and then soon deletes the same records here.
      const remedy =
        "The first copy continues once retention, or --follow-log-start, has emptied it";
      throw new Halt(`${message}. ${remedy}`, { isPermanent: false });
    }
    if (!this.#isBlank || wasComplete) {
      const { topic, partition } = this.partition;
      this.#context.logger.warn(`${message}: ${topic}-${partition} now starts after them`);
    }
    [this.#isBlank, this.#firstOffset] = [true, sourceStart];
  }

  #batchesOf(records: Uint8Array, sourceEnd: number): Batch[] {
    const [endOffset, lastEpoch] = [this.#knownEnd, this.partition.log.epochs.latest];
    // A log start within a batch must not be filled, so this waits until the source is empty.
    if (this.#isBlank && sourceEnd === this.#firstOffset) {
      return fillers(endOffset, sourceEnd, Math.max(0, lastEpoch));
    }
    const [firstOffset, { firstEpoch }] = [this.#firstOffset, this.mirror];
    return mirroredBatches(records, { endOffset, lastEpoch, firstOffset, firstEpoch, sourceEnd });
  }

  async #append(batches: readonly Batch[], link: MirrorLink): Promise<void> {
    const [endOffset, last] = [this.#knownEnd, batches.at(-1) as Batch];
    this.#checkTombstones(batches, link);
    const ownRange = producerIdRange(this.#context.metadata.image.nextProducerId);
    const id = batches.find((one) => producerIdRange(one.producerId) === ownRange)?.producerId;
    if (id !== undefined) await updateMirror(this.#context, link, { producer: { id } });
    await this.local.append(batches, endOffset);
    if (this.partition.log.endOffset !== last.nextOffset) {
      throw new Refusal("NOT_LEADER_OR_FOLLOWER", "The log changed during a fetch");
    }
    [this.#previousEnd, this.#knownEnd, this.#isBlank] = [endOffset, last.nextOffset, false];
    this.#last = isFiller(last) ? undefined : lastBatchOf(last);
  }

  /** A gap may have had the tombstone of a key that the mirror has, or a transaction's marker. */
  #checkTombstones(batches: readonly Batch[], link: MirrorLink): void {
    const { cleanup, deleteRetentionMs } = this.partition.config;
    if (!cleanup.compact || this.#isBlank || !hasGaps(batches, this.#knownEnd)) return;
    const ageMs = this.#context.clock.monotonic() - this.#blankMs;
    if (Math.min(ageMs, this.#lagMs()) <= deleteRetentionMs) return;
    if (this.#complete() === undefined && this.#lastBatchAgeMsMax(link) <= deleteRetentionMs)
      return;
    const cause = `The mirror lags by more than delete.retention.ms (${deleteRetentionMs})`;
    throw new Halt(`${cause}, so the source may have removed tombstones that it needs`);
  }

  /**
   * The source rejects a timestamp that is too far ahead, which limits how long ago it accepted the
   * last batch, and so any later tombstone. This serves a mirror of 0.4.0, which has no progress.
   */
  #lastBatchAgeMsMax({ settings }: MirrorLink): number {
    const { clock, metadata } = this.#context;
    const isOverridden = settings.topicConfigs.some(({ name }) => TIMESTAMP_CONFIGS.includes(name));
    if (isOverridden || this.#last === undefined) return Infinity;
    const copied = storedTopicConfigs(metadata.image, this.partition.topic);
    const [type, limit] = TIMESTAMP_CONFIGS.map((name) => copied?.get(name));
    const aheadMsMax = type === "LogAppendTime" ? 0 : Number(limit ?? Infinity);
    const ageMs = clock.now() - this.#last.maxTimestamp + aheadMsMax;
    return ageMs < 0 ? Infinity : ageMs;
  }

  #lacksMarker({ highWatermark, lastStableOffset, logStartOffset }: SourceFetchResult): boolean {
    const { log } = this.partition;
    const openOffset = log.producerCount === 0 ? undefined : log.producers.oldestOpenOffset;
    const isDecided = Math.max(openOffset ?? Infinity, Number(logStartOffset)) < lastStableOffset;
    return isDecided && log.endOffset === Number(highWatermark);
  }

  /** Kafka does not read its offsets atomically, so a second response must agree. */
  async #checkMarker(round: FetchRound): Promise<void> {
    const { connection, source } = await this.#comparison(round);
    const fetched = await fetchOne(connection, { source, offset: this.fetchOffset }, 1);
    if (!this.#lacksMarker(fetched)) return;
    const { oldestOpenOffset } = this.partition.log.producers;
    throw new Halt(`The source has removed the marker of the transaction at ${oldestOpenOffset}`);
  }
}

function lastBatchOf(batch: Batch): LastBatch {
  return { ...fingerprintOf(batch), sizeBytes: batch.bytes.length };
}
