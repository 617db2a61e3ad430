// A log directory: its identity (`meta.properties`), its lock, what it says of the last stop, and
// the checkpoint files that all its partitions share.

import { Fault, type FileLock, type Files, isUuid, reason, type Uuid } from "@odradek/base";
import { parseProperties, storedValue } from "@odradek/base/texts/properties";
import {
  CLEANER_FILE,
  formatOffsets,
  HIGH_WATERMARK_FILE,
  LOG_START_FILE,
  offsetLines,
  parseOffsets,
  type PartitionOffsets,
  readText,
  RECOVERY_POINT_FILE,
  replaceFile,
} from "./checkpoints.ts";

export const META_FILE = "meta.properties";
export const LOCK_FILE = ".lock";
export const CLEAN_SHUTDOWN_FILE = ".kafka_cleanshutdown";

/** The identity of a formatted directory, from `meta.properties`. */
export interface DirectoryIdentity {
  readonly clusterId: string;
  readonly nodeId: number;
  readonly directoryId: Uuid;
}

/** The identity as stored on disk, possibly by an older Kafka. */
export interface StoredIdentity extends Omit<DirectoryIdentity, "directoryId"> {
  /** Undefined if written by Kafka before 3.7, which had no directory ids. */
  readonly directoryId: Uuid | undefined;
  /** Whether the directory belongs, or once belonged, to a ZooKeeper cluster. */
  readonly isOfZooKeeper: boolean;
}

/** Undefined if the directory is not formatted. Throws Fault "corrupt" if the file is invalid. */
export async function readIdentity(
  files: Files,
  path: string,
): Promise<StoredIdentity | undefined> {
  const file = `${path}/${META_FILE}`;
  const text = await readText(files, file);
  if (text === undefined) return undefined;
  const values = propertiesOf(text, file);
  const isOfZooKeeper = !values.has("node.id");
  const nodeId = values.get(isOfZooKeeper ? "broker.id" : "node.id") ?? "";
  const clusterId = values.get("cluster.id") ?? "";
  const directoryId = values.get("directory.id");
  if (!/^\d+$/.test(nodeId) || clusterId === "") {
    throw unusable(file, "node.id or cluster.id is missing");
  }
  if (directoryId !== undefined && !isUuid(directoryId)) {
    throw unusable(file, `directory.id="${directoryId}" is not a UUID`);
  }
  return { clusterId, nodeId: Number(nodeId), directoryId, isOfZooKeeper };
}

function propertiesOf(text: string, file: string): Map<string, string> {
  try {
    return new Map(parseProperties(text).map((one) => [one.name, one.text.trim()]));
  } catch (error) {
    throw unusable(file, reason(error));
  }
}

function unusable(file: string, why: string): Fault {
  return new Fault("corrupt", `Cannot use "${file}": ${why}`);
}

/** Formats a directory or replaces its identity. Other content is left unchanged. */
export async function writeIdentity(
  files: Files,
  path: string,
  identity: DirectoryIdentity & { readonly now: number },
): Promise<void> {
  await files.makeDirectory(path);
  const lines = [
    "#",
    `#${javaDate(identity.now)}`,
    `node.id=${identity.nodeId}`,
    `directory.id=${identity.directoryId}`,
    "version=1",
    `cluster.id=${storedValue(identity.clusterId)}`,
  ];
  await replaceFile(files, `${path}/${META_FILE}`, lines.join("\n") + "\n");
}

/** `Sun Nov 22 16:13:55 UTC 2026`, as Java's properties are dated. */
function javaDate(now: number): string {
  const [weekday, day, month, year, time] = new Date(now).toUTCString().replace(
    ",",
    "",
  ).split(" ");
  return `${weekday} ${month} ${day} ${time} UTC ${year}`;
}

/** Locks a directory while the node runs. Throws Fault "in use" if another process holds it. */
export async function lockDirectory(
  files: Files,
  path: string,
): Promise<FileLock> {
  try {
    return await files.lock(`${path}/${LOCK_FILE}`);
  } catch (error) {
    if (!(error instanceof Fault) || error.kind !== "in use") throw error;
    throw new Fault(
      "in use",
      `Cannot use log directory "${path}": another process has locked it; stop that process, or ` +
        "set log.dirs to another directory",
      { cause: error },
    );
  }
}

export interface CleanShutdown {
  /** The epoch of the broker's last registration; -1 if it was not recorded. */
  readonly brokerEpoch: number;
}

/** Reads and removes the clean shutdown marker, so that a later crash is detected. */
export async function takeCleanShutdown(
  files: Files,
  path: string,
): Promise<CleanShutdown | undefined> {
  const file = `${path}/${CLEAN_SHUTDOWN_FILE}`;
  const text = await readText(files, file);
  if (text === undefined) return undefined;
  await files.remove(file);
  await files.syncDirectory(path);
  const epoch = /"brokerEpoch"\s*:\s*(-?\d+)/.exec(text)?.[1];
  return { brokerEpoch: epoch === undefined ? -1 : Number(epoch) };
}

/** Writes the clean shutdown marker. This must be the last write of a shutdown. */
export async function writeCleanShutdown(
  files: Files,
  path: string,
  { brokerEpoch }: CleanShutdown,
): Promise<void> {
  const text = JSON.stringify({ version: 0, brokerEpoch });
  await replaceFile(files, `${path}/${CLEAN_SHUTDOWN_FILE}`, text);
}

/** The checkpoints of all partitions in a log directory. */
export interface Checkpoints {
  readonly recoveryPoints: PartitionOffsets;
  readonly logStarts: PartitionOffsets;
  readonly highWatermarks: PartitionOffsets;
  /** The offsets at which compaction resumes. */
  readonly compactedTo: PartitionOffsets;
}

export async function readCheckpoints(
  files: Files,
  path: string,
): Promise<Checkpoints> {
  const read = async (name: string): Promise<PartitionOffsets> => {
    const text = await readText(files, `${path}/${name}`);
    return text === undefined ? new Map() : parseOffsets(text, `${path}/${name}`);
  };
  return {
    recoveryPoints: await read(RECOVERY_POINT_FILE),
    logStarts: await read(LOG_START_FILE),
    highWatermarks: await read(HIGH_WATERMARK_FILE),
    compactedTo: await read(CLEANER_FILE),
  };
}

/** One thread's newline-terminated lines for each checkpoint file. */
export type CheckpointLines = { readonly [Name in keyof Checkpoints]: string };

export function linesOf(checkpoints: Checkpoints): CheckpointLines {
  return {
    recoveryPoints: offsetLines(checkpoints.recoveryPoints),
    logStarts: offsetLines(checkpoints.logStarts),
    highWatermarks: offsetLines(checkpoints.highWatermarks),
    compactedTo: offsetLines(checkpoints.compactedTo),
  };
}

export async function writeCheckpoints(
  files: Files,
  path: string,
  checkpoints: CheckpointLines,
): Promise<void> {
  const write = (name: string, lines: string): Promise<void> =>
    replaceFile(files, `${path}/${name}`, formatOffsets(lines));
  await write(RECOVERY_POINT_FILE, checkpoints.recoveryPoints);
  await write(LOG_START_FILE, checkpoints.logStarts);
  await write(HIGH_WATERMARK_FILE, checkpoints.highWatermarks);
  await write(CLEANER_FILE, checkpoints.compactedTo);
}
