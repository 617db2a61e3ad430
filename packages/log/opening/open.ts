// Opens a partition's log from its directory, or makes an empty one: from what a survey of the
// directory has found.

import { type Clock, type Files, type Jobs, type Uuid, wallTime } from "@odradek/base";
import type { JournalOf } from "../confirmation.ts";
import type { LowerCheckpoints } from "../core.ts";
import { LeaderEpochs } from "../epochs.ts";
import { type LogConfig, PartitionLog } from "../log.ts";
import { emptySegment, makeDirectory } from "./making.ts";
import { ProducerStates } from "../producers/producers.ts";
import { FEW_PRODUCERS, readFirstRecentOffset } from "../producers/recent_writers.ts";
import { openSegment, reopenSegment } from "../segments/segment_files.ts";
import type { TierState } from "../tier/state.ts";
import {
  EMPTY_SURVEY,
  type Survey,
  surveyLog,
  type SurveyRequest,
  surveySmallLog,
  surveyWholeLog,
} from "./survey.ts";
import { removeSyncedMarks } from "./synced_mark.ts";

export interface OpenRequest {
  readonly directory: string;
  readonly config: LogConfig;
  /** Whether the node shut down cleanly, so that the files on disk are complete. */
  readonly wasClean: boolean;
  /** From the checkpoint files of the log directory; 0 if they do not name the partition. */
  readonly recoveryPoint: number;
  readonly logStartOffset: number;
  /** The checkpointed log start offset under the tiering id of `config`. */
  readonly tieredStartOffset?: number | undefined;
  readonly compactedTo?: number | undefined;
  readonly highWatermark?: number | undefined;
  /** Called before the next append whenever the log has become shorter. */
  readonly lowerCheckpoints?: LowerCheckpoints;
  /** The expected topic id. If the directory has a different one, a survey reports only that. */
  readonly topicId?: Uuid;
  /** Whether the survey that the caller passes comes from `closedLog`. */
  readonly isAsClosed?: boolean;
  /** Whether many logs are being opened, so that worker threads help, as after a crash. */
  readonly isOneOfMany?: boolean;
}

export interface OpenContext {
  readonly files: Files;
  readonly clock: Clock;
  readonly jobs: Jobs;
  /** As `LogState.journalOf`. */
  readonly journalOf?: JournalOf | undefined;
  /** Receives a log line for each log that needed recovery, except for many small, intact ones. */
  readonly note?: (line: string) => void;
}

/**
 * Inspects a partition's directory; undefined if it does not exist. Runs on a worker after a crash
 * or when many partitions are opened. Throws Fault "disk" or "corrupt" if it is unusable.
 */
export async function surveyDirectory(
  request: OpenRequest,
  { jobs, files, clock, note, journalOf }: OpenContext,
): Promise<Survey | undefined> {
  const { directory, wasClean, recoveryPoint, logStartOffset, config } = request;
  const order: SurveyRequest = {
    directory,
    wasClean,
    recoveryPoint,
    logStartOffset,
    indexIntervalBytes: config.indexIntervalBytes,
    mayHaveGaps: config.compaction !== undefined || request.compactedTo !== undefined,
    wasCompacted: (request.compactedTo ?? 0) > 0,
    topicId: request.topicId,
    rewritesUnsynced: journalOf !== undefined,
    isTiered: config.tiering !== undefined,
  };
  const isOneOfMany = request.isOneOfMany === true;
  const noted = (survey: Survey | undefined): Survey | undefined => {
    const line = survey && recoveryText(directory, survey);
    if (line !== undefined) note?.(line);
    return survey;
  };
  if (!wasClean && isOneOfMany) {
    const small = await jobs.run(surveySmallLog, order);
    // Thousands of lines for small, intact logs would hide those of the truncated ones.
    if (small !== "large") return small?.recovered?.bytesTruncated ? noted(small) : small;
  }
  const job = wasClean ? surveyWholeLog : surveyLog;
  const isJob = !wasClean || isOneOfMany;
  return noted(isJob ? await jobs.run(job, order) : await job.run(order, files, clock));
}

/** Undefined: there was nothing to recover. Most logs are like that, and would hide the others. */
function recoveryText(
  directory: string,
  { recovered, endOffset }: Survey,
): string | undefined {
  const { fromOffset = endOffset, bytesTruncated = 0 } = recovered ?? {};
  const cut = bytesTruncated > 0 ? `; truncated ${bytesTruncated} invalid bytes` : "";
  if (fromOffset === endOffset && cut === "") return undefined;
  return `Recovered "${directory}" from offset ${fromOffset} to ${endOffset}${cut}`;
}

/** Like `openLog`, for a new directory. Does nothing and returns undefined if it already exists. */
export async function makeLog(
  request: OpenRequest & { readonly topicId: Uuid },
  context: OpenContext,
): Promise<PartitionLog | undefined> {
  const { directory, topicId, logStartOffset: baseOffset, isOneOfMany } = request;
  const order = { directory, topicId, baseOffset };
  const isMade = isOneOfMany
    ? await context.jobs.run(makeDirectory, order)
    : await makeDirectory.run(order, context.files, context.clock);
  if (!isMade) return undefined;
  return await openLog(request, context, {
    ...EMPTY_SURVEY,
    segments: [emptySegment(baseOffset)],
    endOffset: baseOffset,
  });
}

/** Opens a log, reusing `survey` if given. Throws Fault "disk" or "corrupt" if it is unusable. */
export async function openLog(
  request: OpenRequest,
  context: OpenContext,
  survey?: Survey,
): Promise<PartitionLog> {
  const { files, clock } = context;
  const { directory, config, logStartOffset, compactedTo, isAsClosed = false } = request;
  if (survey === undefined) await files.makeDirectory(directory);
  const found = survey ?? await surveyDirectory(request, context);
  const createdMs = clock.now();
  const segments = (found?.segments ?? [])
    .map((state) => reopenSegment(files, directory, { state, createdMs }));
  if (segments.length === 0) {
    segments.push(await openSegment(files, directory, { baseOffset: logStartOffset, createdMs }));
  }
  const endOffset = found?.endOffset ?? logStartOffset;
  const { recoveryPoint, highWatermark = 0, lowerCheckpoints } = request;
  // Recovery has cut the log, or the process died between a truncation and its checkpoint.
  if (Math.max(recoveryPoint, highWatermark, compactedTo ?? 0) > endOffset) {
    await lowerCheckpoints?.(endOffset);
  }
  if (found?.syncedMarks) await removeSyncedMarks(files, directory, found.syncedMarks);
  const known = found?.producers ?? [];
  const producers = known.length === 0 ? undefined : new ProducerStates(known);
  const isMany = known.length > FEW_PRODUCERS;
  const keptOffset = isMany ? await readFirstRecentOffset(files, directory) : 0;
  producers?.expire(wallTime(clock), config.producerIdleMsMax, keptOffset);
  const localStartOffset = Math.max(logStartOffset, segments[0]?.baseOffset ?? 0);
  return new PartitionLog(
    {
      directory,
      config,
      segments,
      producers,
      epochs: new LeaderEpochs(found?.epochs ?? []),
      hasNewEpochs: found?.recovered !== undefined,
      localStartOffset,
      tier: recoveredTier(request, found, localStartOffset),
      endOffset,
      recoveryPoint: request.wasClean || isAsClosed
        ? endOffset
        : Math.min(recoveryPoint, endOffset),
      compactedTo: compactedTo && Math.min(compactedTo, endOffset),
      isAsClosed,
      lowerCheckpoints,
      journalOf: context.journalOf,
    },
    files,
    clock,
  );
}

/**
 * Without a checkpoint, the leader epochs show how far back the log reached. The manifest corrects
 * the offset later. Until then, one that is too high would reset consumers.
 */
function recoveredTier(
  { config: { tiering }, logStartOffset, tieredStartOffset }: OpenRequest,
  survey: Survey | undefined,
  localStartOffset: number,
): TierState | undefined {
  if (tiering === undefined) return undefined;
  const estimate = Math.max(logStartOffset, survey?.epochs[0]?.startOffset ?? localStartOffset);
  return {
    id: tiering.tieringId,
    startOffset: Math.min(tieredStartOffset ?? estimate, localStartOffset),
    isAttached: tieredStartOffset !== undefined,
    uploadedEndOffset: 0,
    openedOffset: survey?.segments.at(-1)?.baseOffset,
  };
}
