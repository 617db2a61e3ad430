// The names and marks with which a replica moves between log directories (KIP-113), and the repair
// of an interrupted move at startup.
//
// | step                                   | after a crash                                   |
// |----------------------------------------|-------------------------------------------------|
// | 1. copy to `t-0.<id>-future`           | the copy is deleted, and the move starts again  |
// | 2. write the mark `moving`             | the same                                        |
// | 3. hold writes, finish and sync        | the same                                        |
// | 4. rename the copy to `t-0`            | both exist: the mark says that the source wins  |
// | 5. rename the source to `t-0.*-delete` | only the copy exists                            |
// | 6. remove the mark, and resume writes  | the move is complete                            |
//
// A copy that has the mark `moving` has never been appended to. If step 5 fails, the mark becomes
// `moved` before writes resume, which says that the copy wins. A mark contains the file id of the
// source's `partition.metadata`, so it never decides against any other directory of that name.
//
// If a start finds the mark `moving` without its source, either step 5 ran, or the move was
// abandoned after step 4 and the source's disk is gone. The broker decides from the metadata
// whether to trust the copy, and removes the mark before it opens the log.

import type { DirectoryEntry, Files, Random } from "@odradek/base";
import { readText } from "./checkpoints.ts";
import {
  doomedDirectoryName,
  NAME_BYTES_MAX,
  parsePartitionDirectory,
  readTopicId,
  topicIdPath,
} from "./partition_directory.ts";

export type MoveMark = "moving" | "moved";

type FoundMark = MoveMark | "unconfirmed";

/** A replica's directory, such as `t-0`, in a log directory. */
export interface ReplicaPath {
  readonly logDirectory: string;
  readonly name: string;
}

const FUTURE = /^(.+-\d+)\.[0-9a-f]{32}-future$/;
/** Release 0.5.0 renames a mark `moving` without a source to `unconfirmed`. */
const MARK = /^\.odradek_(moving|moved|unconfirmed)\.(.+)$/;
const FUTURE_SUFFIX_BYTES = 40;

/** As in Kafka, a topic with a very long name cannot move. */
export function hasFutureName(name: string): boolean {
  return name.length + FUTURE_SUFFIX_BYTES <= NAME_BYTES_MAX;
}

export function futurePath({ logDirectory, name }: ReplicaPath, random: Random): string {
  return `${logDirectory}/${name}.${randomHex(random)}-future`;
}

export function markPath({ logDirectory, name }: ReplicaPath, mark: FoundMark): string {
  return `${logDirectory}/.odradek_${mark}.${name}`;
}

/** Identifies a replica's directory across renames and reboots. A copy has another identity. */
export function replicaIdentity(files: Files, path: string): Promise<string> {
  return files.fileId(topicIdPath(path));
}

/** Renames a replica's directory or future directory durably. Returns the new path. */
export async function retireDirectory(
  path: string,
  fate: "delete" | "stray",
  { files, random }: { readonly files: Files; readonly random: Random },
): Promise<string> {
  const slash = path.lastIndexOf("/");
  const [parent, own] = [path.slice(0, slash), path.slice(slash + 1)];
  const name = FUTURE.exec(own)?.[1] ?? own;
  const target = `${parent}/${doomedDirectoryName(name, { hex: randomHex(random), fate })}`;
  await files.rename(path, target);
  // Without a sync the old name may return after a power failure, beside a new replica elsewhere.
  await files.syncDirectory(parent);
  return target;
}

export interface MoveRecovery {
  readonly files: Files;
  readonly random: Random;
  /** The paths of the usable log directories. */
  readonly logDirectories: readonly string[];
  /** Whether a configured log directory is unusable, so that it may hide the source of a move. */
  readonly isPartial: boolean;
  readonly warn: (line: string) => void;
}

/**
 * Leaves at most one directory for each replica that was moving. Returns the names of the replicas
 * whose move is to start again, by the path of their destination. Fault if a disk fails.
 */
export async function recoverMoves(recovery: MoveRecovery): Promise<Map<string, Set<string>>> {
  const { files, logDirectories } = recovery;
  const resumed = new Map(logDirectories.map((path) => [path, new Set<string>()]));
  const entries = [];
  for (const logDirectory of logDirectories) {
    for (const { name } of (await files.list(logDirectory)) ?? []) {
      entries.push({ logDirectory, entry: name });
    }
  }
  for (const { logDirectory, entry } of entries) {
    const [, mark, name = ""] = MARK.exec(entry) ?? [];
    if (parsePartitionDirectory(name) === undefined) continue;
    const isUndone = await resolveMark({ logDirectory, name }, mark as FoundMark, recovery);
    if (isUndone) resumed.get(logDirectory)?.add(name);
  }
  for (const { logDirectory, entry } of entries) {
    const name = FUTURE.exec(entry)?.[1];
    if (name === undefined) continue;
    const hasSource = await retireFuture(`${logDirectory}/${entry}`, name, recovery);
    if (hasSource) resumed.get(logDirectory)?.add(name);
  }
  return resumed;
}

/** After `recoverMoves`: the file names of the marks without a source, by replica name. */
export function unfinishedMoves(entries: readonly DirectoryEntry[]): Map<string, string> {
  const marks = new Map<string, string>();
  for (const { name: entry } of entries) {
    const [, mark, name] = MARK.exec(entry) ?? [];
    if (name !== undefined && mark !== "moved") marks.set(name, entry);
  }
  return marks;
}

/** Returns true if it has undone the move. */
async function resolveMark(
  copy: ReplicaPath,
  mark: FoundMark,
  recovery: MoveRecovery,
): Promise<boolean> {
  const { files, logDirectories, isPartial, warn } = recovery;
  const path = `${copy.logDirectory}/${copy.name}`;
  const identity = await readText(files, markPath(copy, mark));
  const isThere = async (at: string) => (await readTopicId(files, at)) !== undefined;
  const hasCopy = await isThere(path);
  if (hasCopy && mark === "unconfirmed") return false;
  let source: string | undefined;
  for (const other of hasCopy ? logDirectories : []) {
    const at = `${other}/${copy.name}`;
    if (at === path || !(await isThere(at))) continue;
    if ((await replicaIdentity(files, at)) === identity) source = at;
  }
  if (source !== undefined && mark === "moving") await retireDirectory(path, "delete", recovery);
  if (source !== undefined && mark === "moved") {
    const stray = await retireDirectory(source, "stray", recovery);
    warn(`"${source}" was replaced by "${path}": renamed to "${stray}"`);
  }
  if (hasCopy && source === undefined && mark === "moving") return false;
  if (source !== undefined || mark !== "moved" || !isPartial) {
    await files.remove(markPath(copy, mark));
    await files.syncDirectory(copy.logDirectory);
  }
  return source !== undefined && mark === "moving";
}

/** Returns whether the replica that the future directory copies still exists. */
async function retireFuture(path: string, name: string, recovery: MoveRecovery): Promise<boolean> {
  const { files, logDirectories, warn } = recovery;
  const topicId = await readTopicId(files, path);
  let hasSource = false;
  for (const other of logDirectories) {
    const found = await readTopicId(files, `${other}/${name}`);
    hasSource ||= found !== undefined && found === topicId;
  }
  const entries = (await files.list(path)) ?? [];
  const isLastCopy = !hasSource && entries.some((one) => one.name.endsWith(".log") && one.size > 0);
  const target = await retireDirectory(path, isLastCopy ? "stray" : "delete", recovery);
  if (isLastCopy) warn(`"${path}" is a partial copy of a missing replica: renamed to "${target}"`);
  return hasSource;
}

function randomHex(random: Random): string {
  return Buffer.from(random.bytes(16)).toString("hex");
}
