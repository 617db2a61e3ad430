// What lies in a partition's directory: after a clean stop what the files say, after a crash what
// recovery finds. Runs as a job where there is much of it, for it reads and repairs; the thread
// that owns the log makes it from the survey without a look at the disk.

import { type DirectoryEntry, type Files, type Job, type Uuid, ZERO_UUID } from "@odradek/base";
import type { EpochEntry } from "../directories/checkpoints.ts";
import { readTopicId } from "../directories/partition_directory.ts";
import { loadEpochs } from "../epoch_file.ts";
import { LeaderEpochs } from "../epochs.ts";
import { loadProducers } from "../producers/load.ts";
import type { ProducerState } from "../producers/producer_state.ts";
import { hasFirstRecentOffset, lowerFirstRecentOffset } from "../producers/recent_writers.ts";
import { removeSnapshots, snapshotOffsetsAmong } from "../producers/snapshot_files.ts";
import { repairTransactions } from "../producers/transaction_repair.ts";
import { recoverLog, type Recovered, type RecoveryRequest } from "./recovery.ts";
import { completeEmptying } from "./emptying_mark.ts";
import { removeGaplessMarks } from "./gapless_mark.ts";
import { removeRollMarks, rollMarksAmong } from "./roll_marks.ts";
import { syncedMarksAmong } from "./synced_mark.ts";
import { repairIndexes } from "../segments/index_repair.ts";
import { segmentFileName } from "../segments/parts.ts";
import type { SegmentState } from "../segments/segment.ts";
import {
  removeLeftovers,
  removeSegmentFiles,
  segmentOffsetsAmong,
} from "../segments/segment_files.ts";
import { type SegmentsSurvey, surveySegments } from "../segments/survey.ts";

export interface SurveyRequest extends Omit<RecoveryRequest, "entries"> {
  /** The node was stopped in order: what is on disk is whole. */
  readonly wasClean: boolean;
  /** If the directory is another topic's, nothing in it is looked at. */
  readonly topicId?: Uuid | undefined;
  /** Whether the producer snapshot at the first segment counts: see `LogCore.snapshotFloor`. */
  readonly isTiered?: boolean;
}

export interface Survey {
  /** The topic id stored in the directory; undefined if there is none. */
  readonly topicId: Uuid | undefined;
  /** In ascending order; empty if no readable records remain. */
  readonly segments: readonly SegmentState[];
  readonly endOffset: number;
  readonly epochs: readonly EpochEntry[];
  readonly producers: readonly ProducerState[];
  /** Undefined if the log needed no recovery. */
  readonly recovered: Pick<Recovered, "fromOffset" | "bytesTruncated"> | undefined;
  /** The offsets of `synced_mark.ts`; undefined if there are none. */
  readonly syncedMarks?: readonly number[] | undefined;
}

export const surveyLog: Job<SurveyRequest, Survey | undefined> = {
  module: import.meta.url,
  name: "surveyLog",
  run: survey,
};

/** The same, where little has to be read. */
export const surveyWholeLog: typeof surveyLog = {
  ...surveyLog,
  name: "surveyWholeLog",
  isBrief: true,
};

/**
 * Like `surveyLog` after a crash, but batched with other logs. It returns "large" instead of
 * reading much, so that long recoveries stay spread over the workers.
 */
export const surveySmallLog: Job<SurveyRequest, Survey | undefined | "large"> = {
  module: import.meta.url,
  name: "surveySmallLog",
  isBrief: true,
  run: (request, files) => surveyUnless(request, files, isLarge),
};

/** Recovery reads this much in about the time that the rest of a survey takes. */
const SMALL_LOG_BYTES_MAX = 512 * 1024;

function isLarge(entries: readonly DirectoryEntry[], request: SurveyRequest): "large" | undefined {
  const offsets = segmentOffsetsAmong(entries);
  const first = offsets.findLast((offset) => offset <= request.recoveryPoint) ?? 0;
  const firstName = segmentFileName(first, "log");
  const read = entries.filter(({ name }) => name.endsWith(".log") && name >= firstName);
  return read.reduce((sum, { size }) => sum + size, 0) > SMALL_LOG_BYTES_MAX ? "large" : undefined;
}

/** Undefined if there is no such directory. Fault "disk" or "corrupt" if it cannot be used. */
function survey(request: SurveyRequest, files: Files): Promise<Survey | undefined> {
  return surveyUnless<never>(request, files, () => undefined);
}

/** Returns the result of `decline` without recovering anything, unless that is undefined. */
async function surveyUnless<Declined>(
  request: SurveyRequest,
  files: Files,
  decline: (entries: readonly DirectoryEntry[], request: SurveyRequest) => Declined | undefined,
): Promise<Survey | Declined | undefined> {
  const { directory, wasClean, recoveryPoint } = request;
  const topicId = await topicIdOf(request, files);
  if (request.topicId !== undefined && topicId !== undefined && topicId !== request.topicId) {
    return { ...EMPTY_SURVEY, topicId };
  }
  const entries = await completeEmptying(files, request, await removeLeftovers(files, directory));
  if (entries.length === 0 && await files.list(directory) === undefined) return undefined;
  const declined = decline(entries, request);
  if (declined !== undefined) return declined;
  if (wasClean || segmentOffsetsAmong(entries).length === 0) {
    const whole = await surveyWhole(request, files, entries);
    const { segments: { states, endOffset } } = whole;
    if (endOffset !== undefined) return { ...await complete(request, files, whole), topicId };
    // The stop was in order, but somebody has damaged what it left.
    const from = states.at(-1)?.baseOffset ?? 0;
    return { ...await recover({ ...request, recoveryPoint: from, entries }, files), topicId };
  }
  return { ...await recover({ ...request, recoveryPoint, entries }, files), topicId };
}

/**
 * That the directory names, undefined if it names none. Records behind a file that a loss of power
 * has torn are nobody's: it is synced before the first of them is, so that none was promised, and
 * the topic may be another one of the same name by now.
 */
async function topicIdOf(
  { directory, wasClean }: SurveyRequest,
  files: Files,
): Promise<Uuid | undefined> {
  const named = await readTopicId(files, directory);
  if (named !== "none") return named;
  const entries = wasClean ? [] : await files.list(directory) ?? [];
  const hasRecords = entries.some(({ name, size }) => name.endsWith(".log") && size > 0);
  return hasRecords ? ZERO_UUID : undefined;
}

/** Of a directory in which nothing is. */
export const EMPTY_SURVEY: Survey = {
  topicId: undefined,
  segments: [],
  endOffset: 0,
  epochs: [],
  producers: [],
  recovered: undefined,
};

interface Whole {
  /** Undefined: there was nothing to recover. */
  readonly recovered?: Recovered;
  readonly entries: readonly DirectoryEntry[];
  readonly segments: SegmentsSurvey;
}

async function surveyWhole(
  { directory, indexIntervalBytes: intervalBytes, logStartOffset }: SurveyRequest,
  files: Files,
  entries: readonly DirectoryEntry[],
): Promise<Whole> {
  const hasRepaired = await repairIndexes(files, { directory, entries, intervalBytes });
  const hasRewritten = await repairTransactions(files, { directory, entries, logStartOffset });
  const now = hasRepaired || hasRewritten ? await files.list(directory) ?? [] : entries;
  return { entries: now, segments: await surveySegments(files, directory, now) };
}

async function recover(
  request: SurveyRequest & RecoveryRequest,
  files: Files,
): Promise<Survey> {
  const recovered = await recoverLog(request, files);
  const entries = await files.list(request.directory) ?? [];
  const whole = await surveyWhole(request, files, entries);
  return await complete(request, files, { ...whole, recovered });
}

async function complete(
  { directory, logStartOffset, isTiered }: SurveyRequest,
  files: Files,
  { entries, segments: { states, endOffset: lastEnd }, recovered }: Whole,
): Promise<Survey> {
  await removeGaplessMarks(files, directory, entries);
  await removeRollMarks(files, directory, rollMarksAmong(entries));
  let endOffset = recovered?.endOffset ?? lastEnd ?? 0;
  let segments = states;
  if (states.length === 0 || endOffset < logStartOffset) {
    // Everything that was left lies below what readers may see: start empty there. For good, before
    // anything else is made: a loss of power must not bring back the old beside the new.
    await removeAll(files, directory, states);
    segments = [];
    endOffset = logStartOffset;
  } else if (snapshotOffsetsAmong(entries).some((offset) => offset > endOffset)) {
    // The log has lost writes, or was truncated into a gap left by compaction. Its offsets from the
    // end on are used again, so a later truncation must not load these snapshots.
    await removeSnapshots(files, directory, (offset) => offset > endOffset);
  }
  if (hasFirstRecentOffset(entries)) await lowerFirstRecentOffset(files, directory, endOffset);
  const { fromOffset = Number.POSITIVE_INFINITY } = recovered ?? {};
  const epochs = recovered === undefined
    ? await loadEpochs(files, directory)
    : new LeaderEpochs(recovered.epochs);
  epochs.truncateFromEnd(endOffset);
  const producers = recovered?.producers ?? (await loadProducers(files, {
    directory,
    segments: segments.map(({ baseOffset }) => baseOffset),
    snapshots: segments.length === 0 ? [] : snapshotOffsetsAmong(entries),
    logStartOffset: Math.max(logStartOffset, (segments[0]?.baseOffset ?? 0) - (isTiered ? 1 : 0)),
    offset: endOffset,
    epochs,
  })).all();
  const syncedMarks = syncedMarksAmong(entries);
  return {
    ...(syncedMarks.length > 0 && { syncedMarks }),
    topicId: undefined,
    segments: segments.map((state) => ({
      ...state,
      hasUnsyncedIndexes: state.baseOffset >= fromOffset,
    })),
    endOffset,
    epochs: epochs.entries,
    producers,
    recovered: recovered && { fromOffset, bytesTruncated: recovered.bytesTruncated },
  };
}

async function removeAll(
  files: Files,
  directory: string,
  states: readonly SegmentState[],
): Promise<void> {
  for (const { baseOffset } of states) await removeSegmentFiles(files, directory, baseOffset);
  await removeSnapshots(files, directory, () => true);
  if (states.length > 0) await files.syncDirectory(directory);
}
