// Opens the log of a replica, or creates it if there is none. A directory with the same name may be
// left from a deleted topic. It is then renamed, and kept.

import { type Files, type PartitionRef, type Random, type Uuid, ZERO_UUID } from "@odradek/base";
import {
  closedLog,
  type LogConfig,
  makeLog,
  offsetsKey,
  type OpenContext,
  openLog,
  type OpenRequest,
  partitionDirectoryName,
  type PartitionLog,
  retireDirectory,
  type Survey,
  surveyDirectory,
  tieredStartKey,
  untouchedLog,
  writeTopicId,
} from "@odradek/log";
import type { ClusterImage } from "@odradek/metadata";
import type { CheckpointEntry } from "../../directories/checkpoint_files.ts";
import type { LogDirectory } from "../../directories/log_directories.ts";
import {
  type FoundLog,
  type Judgement,
  judgeReplica,
  NO_HISTORY,
} from "../../directories/recovery_table.ts";
import { claimDirectoryName } from "./case_collisions.ts";

export interface PlacedReplica {
  readonly topic: { readonly name: string; readonly id: Uuid };
  readonly partition: number;
  /** The log directory of the replica. */
  readonly directory: LogDirectory;
  readonly config: LogConfig;
  /** Many replicas are opened now, so other threads help. */
  readonly isOneOfMany: boolean;
}

export interface NamedReplica extends PartitionRef {
  readonly topic: string;
}

/** What opening and deleting replicas needs. */
export interface ReplicaDisk {
  readonly context: OpenContext;
  readonly random: Random;
  /** Returns the newest metadata. */
  readonly image: () => ClusterImage;
  /** As `CheckpointFiles.forget`. */
  readonly forget: (entry: CheckpointEntry) => Promise<void>;
  /**
   * Judges an existing log before a checkpoint is lowered or its directory is set aside, and
   * records the verdict. If it rejects, the log is not opened. Absent: no log has a history.
   */
  readonly judge?: ((replica: PartitionRef, log: FoundLog) => Promise<Judgement>) | undefined;
  /** Resolves when all reactors have dropped their deleted replicas: see `Drops`. */
  readonly untilDropped: () => Promise<void>;
}

/** Returns the open log. Fault "disk" or "corrupt" if the directory cannot be used. */
export async function openReplicaLog(
  replica: PlacedReplica,
  disk: ReplicaDisk,
): Promise<PartitionLog> {
  const { topic, partition, directory: place, config, isOneOfMany } = replica;
  const { context, forget, untilDropped } = disk;
  const { path, checkpoints, closedLogs, replicas } = place;
  const name = partitionDirectoryName({ topic: topic.name, partition });
  const wasClean = place.wasClean && !place.restored.has(name);
  const directory = `${path}/${name}`;
  const key = offsetsKey(topic.name, partition);
  const lowerCheckpoints = checkpointLowering(forget, place.id, key);
  const request = { directory, config, wasClean, topicId: topic.id, isOneOfMany, lowerCheckpoints };
  const tierKey = config.tiering && tieredStartKey(topic.name, partition, config.tiering.tieringId);
  const kept = {
    ...request,
    recoveryPoint: checkpoints.recoveryPoints.get(key) ?? 0,
    logStartOffset: checkpoints.logStarts.get(key) ?? 0,
    tieredStartOffset: tierKey === undefined ? undefined : checkpoints.logStarts.get(tierKey),
    compactedTo: checkpoints.compactedTo.get(key),
    highWatermark: checkpoints.highWatermarks.get(key),
  };
  const isKept = async (survey: Survey | undefined): Promise<boolean> => {
    const log = foundLog(survey, kept);
    const judgement = await disk.judge?.({ topicId: topic.id, partition }, log);
    await endUnfinishedMove(place, name, context.files);
    return (judgement ?? judgeReplica({ ...NO_HISTORY, log })).keepOffset !== undefined;
  };
  const isFound = replicas.has(name);
  const savedStateOf = place.wasClean ? closedLog : untouchedLog;
  const closed = isFound ? await savedStateOf(context.files, directory, closedLogs) : undefined;
  let survey = isFound ? closed ?? await surveyDirectory(kept, context) : undefined;
  if (!isFound || !(await isKept(survey)) || survey === undefined) {
    await untilDropped();
    await claimDirectoryName(replica, context.files, disk.image);
    await forget({ directory: place.id, key });
    const log = await makeLog({ ...request, recoveryPoint: 0, logStartOffset: 0 }, context);
    if (log !== undefined) return log;
    survey = await surveyDirectory(kept, context);
    if (survey !== undefined && !(await isKept(survey))) {
      const stray = await moveAway(directory, "stray", disk);
      const hasId = (survey.topicId ?? ZERO_UUID) !== ZERO_UUID;
      const cause = hasId ? "belongs to a deleted topic" : "has lost its topic id";
      context.note?.(`"${directory}" ${cause}: renamed to "${stray}"`);
      return await openReplicaLog(replica, disk);
    }
  }
  const isAsClosed = survey !== undefined && survey === closed;
  const log = await openLog({ ...kept, isAsClosed }, context, survey);
  if (survey?.topicId === undefined) await writeTopicId(context.files, directory, topic.id);
  return log;
}

/** A directory that has vanished since the start counts as an empty log. */
function foundLog(survey: Survey | undefined, request: OpenRequest): FoundLog {
  if (survey === undefined) return { topicId: "own", endOffset: 0, wasSynced: false };
  const { topicId: id, endOffset, segments, syncedMarks = [] } = survey;
  const wasSynced = request.wasClean || request.recoveryPoint > 0 || segments.length > 1;
  const foreign = id === undefined ? "missing" : id === ZERO_UUID ? "torn" : "other";
  const syncedOffset = Math.max(0, ...syncedMarks);
  return { topicId: id === request.topicId ? "own" : foreign, endOffset, wasSynced, syncedOffset };
}

/** The mark would make a returning source replace this replica, which is about to be written. */
async function endUnfinishedMove(place: LogDirectory, name: string, files: Files): Promise<void> {
  const mark = place.unfinishedMoves?.get(name);
  if (mark === undefined) return;
  await files.remove(`${place.path}/${mark}`);
  await files.syncDirectory(place.path);
  place.unfinishedMoves?.delete(name);
}

/** A separate function, so that the closure that each log keeps retains only these three values. */
export function checkpointLowering(
  forget: ReplicaDisk["forget"],
  directory: Uuid,
  key: string,
): (endOffset: number | "current") => Promise<void> {
  return (above) =>
    forget({ directory, key, ...(above === "current" ? { isRefresh: true } : { above }) });
}

/** Renames the directory of a replica, so that its name says why. Returns the new path. */
export function moveAway(
  path: string,
  fate: "delete" | "stray",
  { context: { files }, random }: Pick<ReplicaDisk, "context" | "random">,
): Promise<string> {
  return retireDirectory(path, fate, { files, random });
}
