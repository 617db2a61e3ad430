// Kafka's small text files: first line version, second line count, then one entry a line. They are
// replaced as a whole: written beside, synced, renamed over.

import { Fault, type Files } from "@odradek/base";

/** Offsets by `topic partition`: recovery points, high watermarks or log start offsets. */
export type PartitionOffsets = Map<string, number>;

export const RECOVERY_POINT_FILE = "recovery-point-offset-checkpoint";
export const LOG_START_FILE = "log-start-offset-checkpoint";
export const HIGH_WATERMARK_FILE = "replication-offset-checkpoint";
export const CLEANER_FILE = "cleaner-offset-checkpoint";
export const LEADER_EPOCH_FILE = "leader-epoch-checkpoint";

/** The key of a partition in `PartitionOffsets`. */
export function offsetsKey(topic: string, partition: number): string {
  return `${topic} ${partition}`;
}

/**
 * The key of a tiered log's start offset in `LOG_START_FILE`, where the plain key has the local
 * one. No topic name contains "@", so Kafka and older releases ignore the entry.
 */
export function tieredStartKey(topic: string, partition: number, tieringId: string): string {
  return offsetsKey(`${topic}@${tieringId}`, partition);
}

/** The `offsetsKey` of the partition that an entry's line belongs to. */
export function partitionKeyOf(line: string): string {
  return line.slice(0, line.lastIndexOf(" ")).replace(/@\S+/, "");
}

/** An entry's line, with its newline. For many partitions a string is much cheaper than a map. */
export function offsetLine(topic: string, partition: number, offset: number): string {
  return `${topic} ${partition} ${offset}\n`;
}

export function offsetLines(offsets: ReadonlyMap<string, number>): string {
  return [...offsets].map(([key, offset]) => `${key} ${offset}\n`).join("");
}

/** Returns the content of a checkpoint file for newline-terminated entry lines. */
export function formatOffsets(lines: string): string {
  let count = 0;
  for (let at = lines.indexOf("\n"); at >= 0; at = lines.indexOf("\n", at + 1)) count++;
  return `0\n${count}\n${lines}`;
}

/** Parses a checkpoint file, which may be empty. Throws Fault "corrupt" if it is invalid. */
export function parseOffsets(text: string, path: string): PartitionOffsets {
  return new Map(
    parse(text, path, /^(\S+ \d+) (-?\d+)$/).map(([key, offset]) => [
      key,
      Number(offset),
    ]),
  );
}

export interface EpochEntry {
  readonly epoch: number;
  readonly startOffset: number;
}

export function formatEpochs(entries: readonly EpochEntry[]): string {
  return format(
    entries.map(({ epoch, startOffset }) => `${epoch} ${startOffset}`),
  );
}

export function parseEpochs(text: string, path: string): EpochEntry[] {
  return parse(text, path, /^(\d+) (\d+)$/).map(([epoch, startOffset]) => ({
    epoch: Number(epoch),
    startOffset: Number(startOffset),
  }));
}

function format(lines: readonly string[]): string {
  return [0, lines.length, ...lines].join("\n") + "\n";
}

function parse(
  text: string,
  path: string,
  pattern: RegExp,
): [string, string][] {
  if (text === "") return [];
  const [version, count, ...lines] = text.split("\n");
  const entries = lines.filter((line) => line !== "").map((line) => pattern.exec(line));
  if (
    version !== "0" || count !== `${entries.length}` ||
    entries.includes(null)
  ) {
    throw new Fault(
      "corrupt",
      `Cannot read "${path}": it is not a version 0 checkpoint file`,
    );
  }
  return entries.map((match) => [match?.[1] ?? "", match?.[2] ?? ""]);
}

/** The checkpoint of a million partitions with the longest topic names has about half of it. */
const TEXT_BYTES_MAX = 500 * 1024 * 1024;

/** A text file that a node wrote; undefined if it is missing. Throws Fault "disk" if too large. */
export async function readText(
  files: Files,
  path: string,
): Promise<string | undefined> {
  try {
    const bytes = await files.readWhole(path, TEXT_BYTES_MAX);
    return bytes === undefined ? undefined : new TextDecoder().decode(bytes);
  } catch (cause) {
    if (!(cause instanceof Fault) || cause.kind !== "configuration") throw cause;
    // No setting names this file, so the log directory is at fault.
    throw new Fault("disk", cause.message, { cause });
  }
}

/** After a crash the file holds either the old content or the new. */
export async function replaceFile(
  files: Files,
  path: string,
  content: string,
): Promise<void> {
  const beside = `${path}.tmp`;
  await files.writeWhole(beside, new TextEncoder().encode(content));
  await files.rename(beside, path);
  await files.syncDirectory(path.slice(0, path.lastIndexOf("/")));
}
