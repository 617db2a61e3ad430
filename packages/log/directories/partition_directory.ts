// The directory of one replica: its name, its `partition.metadata`, and how it is taken away.

import {
  type DirectoryEntry,
  type Files,
  isUuid,
  METADATA_TOPIC,
  type TopicPartition,
  type Uuid,
} from "@odradek/base";
import { readText, replaceFile } from "./checkpoints.ts";

export const METADATA_FILE = "partition.metadata";
/** The longest file name on the usual file systems. */
export const NAME_BYTES_MAX = 255;

export function partitionDirectoryName(
  { topic, partition }: TopicPartition,
): string {
  return `${topic}-${partition}`;
}

/** Undefined if the directory is not a replica, or is one being deleted, moved or marked stray. */
export function parsePartitionDirectory(
  name: string,
): TopicPartition | undefined {
  if (/\.[0-9a-f]{32}-(delete|future|stray)$/.test(name)) return undefined;
  const match = /^(.+)-(\d+)$/.exec(name);
  return match === null ? undefined : { topic: match[1] ?? "", partition: Number(match[2]) };
}

/** The names of the replicas among a log directory's entries, without the metadata log. */
export function replicaNames(entries: readonly DirectoryEntry[] = []): Set<string> {
  const names = entries.filter(({ kind }) => kind === "directory").map(({ name }) => name);
  const isReplica = (name: string): boolean =>
    parsePartitionDirectory(name) !== undefined && name !== `${METADATA_TOPIC}-0`;
  return new Set(names.filter(isReplica));
}

/** When a replica's log was last written, in ms since 1970. Undefined: it ends at offset 0. */
export async function lastWriteMs(files: Files, directory: string): Promise<number | undefined> {
  return ((await files.list(directory)) ?? []).findLast(
    ({ name, size }) => name.endsWith(".log") && (size > 0 || Number.parseInt(name, 10) > 0),
  )?.modifiedMs;
}

/** Whether the directory holds a deleted replica whose files have yet to be removed. */
export function isDoomedDirectory(name: string): boolean {
  return /\.[0-9a-f]{32}-delete$/.test(name);
}

/** Returns `t-0.<32 hex>-delete`, with the topic shortened to fit the file name limit. */
export function doomedDirectoryName(
  name: string,
  { hex, fate }: { readonly hex: string; readonly fate: "delete" | "stray" },
): string {
  const suffix = `.${hex}-${fate}`;
  const dash = name.lastIndexOf("-");
  const partition = name.slice(dash);
  const room = NAME_BYTES_MAX - suffix.length - partition.length;
  return name.slice(0, Math.min(dash, room)) + partition + suffix;
}

export function topicIdPath(directory: string): string {
  return `${directory}/${METADATA_FILE}`;
}

/** Writes `partition.metadata`: two lines without a final newline, 43 bytes. */
export async function writeTopicId(
  files: Files,
  directory: string,
  topicId: Uuid,
): Promise<void> {
  await replaceFile(files, `${directory}/${METADATA_FILE}`, metadataOf(topicId));
}

/** Like `writeTopicId`, for a directory without records. Call `syncTopicId` before appending. */
export async function writeFirstTopicId(
  files: Files,
  directory: string,
  topicId: Uuid,
): Promise<void> {
  const text = new TextEncoder().encode(metadataOf(topicId));
  await files.writeWhole(`${directory}/${METADATA_FILE}`, text, { isSynced: false });
}

/** Syncs the topic id file, if there is one, so that it survives a power loss. */
export async function syncTopicId(files: Files, directory: string): Promise<void> {
  const path = `${directory}/${METADATA_FILE}`;
  const bytes = await files.readWhole(path);
  if (bytes === undefined) return;
  const file = files.known(path, bytes.length);
  try {
    // If an earlier sync has failed, Linux keeps the page as if it were on disk.
    file.write([bytes], 0);
    await file.sync();
  } finally {
    await file.close();
  }
}

function metadataOf(topicId: Uuid): string {
  return `version: 0\ntopic_id: ${topicId}`;
}

/** Undefined if the file is missing; "none" if it contains no id. */
export async function readTopicId(
  files: Files,
  directory: string,
): Promise<Uuid | "none" | undefined> {
  const text = await readText(files, `${directory}/${METADATA_FILE}`);
  if (text === undefined) return undefined;
  const id = /^topic_id: (\S+)$/m.exec(text)?.[1];
  return id !== undefined && isUuid(id) ? id : "none";
}
