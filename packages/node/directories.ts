// Prepares the log directories at a start: locks and formats them, and reads whether the last stop
// was clean.

import { Fault, type FileLock, type Files } from "@odradek/base";
import type { FoundCopy, FoundDirectory } from "@odradek/broker/identity/found_directory";
import { directoryState } from "@odradek/broker/directories/log_directories";
import { withoutInheritedOffsets } from "@odradek/log/directories/inherited_offsets";
import {
  type LastIncarnation,
  lockDirectory,
  readCheckpoints,
  readClosedLogs,
  readCopyMark,
  trackCopyTime,
  readIdentity,
  readTopicId,
  replicaNames,
  takeCleanShutdown,
  unfinishedMoves,
} from "@odradek/log/directories/mod";
import type { Logger } from "@odradek/network";
import type { FormattedDirectory } from "./formatting/format.ts";
import { replayJournal } from "./journal_replay.ts";
import { makeSpaceForStart } from "./volumes/ballast_file.ts";

export interface OpenedDirectories {
  readonly logs: readonly FoundDirectory[];
  /** The directory of the metadata log. */
  readonly metadata: { readonly directory: FormattedDirectory; readonly wasClean: boolean };
  /** Broker epoch of the last registration, if its shutdown was clean; otherwise -1. */
  readonly previousBrokerEpoch: number;
}

export interface DirectoriesOfNode {
  readonly logDirs: readonly string[];
  readonly metadataLogDir: string;
}

/** Locks directories until the process ends. Throws Fault, with the remedy, if that fails. */
export async function lockDirectories(
  files: Files,
  paths: readonly string[],
): Promise<FileLock[]> {
  const locks: FileLock[] = [];
  for (const path of paths) {
    try {
      await makeDurably(files, path);
      locks.push(await lockDirectory(files, path));
      await makeSpaceForStart(files, path);
      // The start relies on the names that it finds, and a killed process may not have synced them.
      await files.syncDirectory(path);
    } catch (error) {
      if (error instanceof Fault && error.kind === "disk") throw unusable(path, error);
      throw error;
    }
  }
  return locks;
}

/**
 * Locks the usable log directories until the process ends, and returns them. One whose disk has
 * failed is left out with a warning. Throws Fault, with the remedy, if all disks or that of the
 * metadata log have failed, or if a directory cannot be used for another reason.
 */
export async function lockUsable(
  files: Files,
  { logDirs, metadataLogDir }: DirectoriesOfNode,
  logger: Pick<Logger, "info" | "error">,
): Promise<readonly string[]> {
  await lockDirectories(files, [metadataLogDir]);
  const usable: string[] = [];
  let failure: Fault | undefined;
  for (const path of logDirs) {
    try {
      if (path !== metadataLogDir) await lockDirectories(files, [path]);
      await readIdentity(files, path);
      await replayJournal(files, path, logger);
      usable.push(path);
    } catch (error) {
      const cause = error instanceof Fault && error.cause instanceof Fault ? error.cause : error;
      if (!(cause instanceof Fault) || cause.kind !== "disk") throw error;
      if (path === metadataLogDir) throw error;
      failure ??= error as Fault;
      logger.error(`Log directory "${path}" is offline until the next start: ${cause.message}`);
    }
  }
  if (usable.length === 0 && failure !== undefined) throw failure;
  return usable;
}

/** Creates a directory so that its name survives a crash of the machine, as its files must. */
async function makeDurably(files: Files, path: string): Promise<void> {
  const made: string[] = [];
  for (let at = path; await files.list(at) === undefined; at = parentOf(at)) made.push(at);
  await files.makeDirectory(path);
  for (const one of made) await files.syncDirectory(parentOf(one));
  if (made.length > 0) return;
  // A killed process may have created it. A parent that is unreadable or read-only cannot be
  // synced, which must not prevent a start.
  await files.syncDirectory(parentOf(path)).catch((error: unknown) => {
    if (!(error instanceof Fault)) throw error;
  });
}

function parentOf(path: string): string {
  const slash = path.lastIndexOf("/");
  return slash < 0 ? "." : path.slice(0, slash) || "/";
}

function unusable(path: string, cause: Fault): Fault {
  return new Fault(
    "configuration",
    `Cannot use log directory "${path}": ${cause.message}; ` +
      `make it writable for this user, or set log.dirs to another directory`,
    { cause },
  );
}

/**
 * Reads the state that the last stop has left, and removes the marks of a clean one. If directories
 * were left out, do not report `previousBrokerEpoch`, since records in them may be missing.
 */
export async function openDirectories(
  files: Files,
  formatted: readonly FormattedDirectory[],
  { logDirs, metadataLogDir, incoming, copyTimeMs }: DirectoriesOfNode & {
    /** The result of `recoverMoves`. */
    readonly incoming?: ReadonlyMap<string, ReadonlySet<string>>;
    /** The current time, on a broker with tiered storage: see `LogDirectory.copyFoundMs`. */
    readonly copyTimeMs?: number | undefined;
  },
): Promise<OpenedDirectories> {
  const logs: FoundDirectory[] = [];
  let metadata: OpenedDirectories["metadata"] | undefined;
  const epochs = new Set<number>();
  for (const directory of formatted) {
    const { path, directoryId: id } = directory;
    const { brokerEpoch, wasClean, isCopy } = await takeLastRun(files, path);
    if (path === metadataLogDir) metadata = { directory, wasClean };
    if (!logDirs.includes(path)) continue;
    epochs.add(brokerEpoch);
    const closedLogs = await readClosedLogs(files, path, { brokerEpoch, wasClean });
    const entries = (await files.list(path)) ?? [];
    const stored = await readCheckpoints(files, path);
    const checkpoints = await withoutInheritedOffsets(files, { path, entries }, stored);
    const replicas = replicaNames(entries);
    const strays = entries.map(({ name }) => name).filter((name) => name.endsWith("-stray"));
    const copy = isCopy ? { brokerEpoch } : undefined;
    const copyFoundMs =
      copyTimeMs === undefined ? undefined : await trackCopyTime(files, path, copy && copyTimeMs);
    const lastRun = { wasClean, copy, copyFoundMs };
    const moves = { incoming: incoming?.get(path), unfinishedMoves: unfinishedMoves(entries) };
    const found = { checkpoints, closedLogs, strays, ...moves };
    logs.push({ path, id, ...lastRun, ...found, ...directoryState(replicas) });
  }
  if (metadata === undefined) throw new Fault("configuration", "There is no metadata.log.dir");
  // A new or replaced directory lacks records.
  const [previousBrokerEpoch = -1, ...others] = epochs;
  return {
    logs: await Promise.all(logs.map((log) => withDuplicates(files, log, logs))),
    metadata,
    previousBrokerEpoch: others.length > 0 ? -1 : previousBrokerEpoch,
  };
}

/** Adds the topic ids and log ends of the replicas whose names are in several log directories. */
async function withDuplicates(
  files: Files,
  log: FoundDirectory,
  all: readonly FoundDirectory[],
): Promise<FoundDirectory> {
  const duplicates = new Map<string, FoundCopy>();
  for (const name of log.replicas) {
    if (!all.some((other) => other !== log && other.replicas.has(name))) continue;
    const topicId = await readTopicId(files, `${log.path}/${name}`);
    // Few starts need the code that reads segments on this thread.
    const { readLogEnd } = await import("@odradek/log/directories/log_end");
    const end = await readLogEnd(files, `${log.path}/${name}`);
    duplicates.set(name, { ...end, topicId: topicId === "none" ? undefined : topicId });
  }
  return { ...log, duplicates };
}

/** With it, 0.5.0 trusts a killed broker. It proves nothing, and must not survive a rollback. */
const OBSOLETE_MARK = ".odradek_incarnation";

interface LastRun extends LastIncarnation {
  readonly isCopy: boolean;
}

/**
 * A copy is trusted only if it was taken after a clean shutdown. A live copy that was written over
 * a stopped node's files has that node's clean shutdown file, but its own copy mark.
 */
async function takeLastRun(files: Files, path: string): Promise<LastRun> {
  const copy = await readCopyMark(files, path);
  const clean = await takeCleanShutdown(files, path);
  const brokerEpoch = clean?.brokerEpoch ?? -1;
  await files.remove(`${path}/${OBSOLETE_MARK}`);
  const isCopy = copy !== undefined;
  // Kafka leaves the mark as it is, so a later clean shutdown after a marked one was Kafka's.
  const isStoppedByKafka =
    isCopy && copy.stoppedEpoch >= 0 && brokerEpoch > copy.stoppedEpoch;
  if (isCopy && copy.stoppedEpoch !== brokerEpoch && !isStoppedByKafka) {
    return { brokerEpoch: -1, wasClean: false, isCopy };
  }
  return { brokerEpoch, wasClean: clean !== undefined, isCopy };
}
