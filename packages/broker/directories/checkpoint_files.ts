// The checkpoint files that all partitions of a log directory share: written from what all reactors
// tell, one round after the other. They name partitions by their topic's name, not by its id:
//
// 1. A topic is deleted, and another is made with its name; power fails before the next checkpoint.
// 2. At the start the new topic's replica is found, and beside it the old one's log start.
// 3. The new log ends below that start: all of its records would go.
//
// So a new replica waits until no log directory has a line with its name; a line in another one
// would make it count as shortened at the next start. Likewise, a log that has become shorter
// accepts no append until the files have no offset above its new end.
//
// A replica that has not been opened since the start keeps its lines. Without them the next
// recovery would begin at offset 0, and would end the log at a torn segment below the log start.

import { Fault, type Files, type Uuid } from "@odradek/base";
import {
  type CheckpointLines,
  linesOf,
  offsetsKey,
  parsePartitionDirectory,
  partitionKeyOf as keyOf,
  writeCheckpoints,
} from "@odradek/log/directories/mod";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import { isOffline, type LogDirectory, takeOffline } from "./log_directories.ts";

/** Identifies a replica in checkpoints: its log directory's id and its `offsetsKey`. */
export interface CheckpointEntry {
  readonly directory: Uuid;
  readonly key: string;
  /** For `forget`: lower the replica's offsets to this one instead of removing them. */
  readonly above?: number;
  /** For `forget`: replace the directory's offsets with those that the reactors report now. */
  readonly isRefresh?: true;
  /** For `Broker.forget`: keep the offsets, and only claim the directory from `StraySweep`. */
  readonly isClaimOnly?: true;
}

export interface CheckpointFilesOptions {
  readonly directories: readonly LogDirectory[];
  readonly files: Files;
  /** Of each reactor: what it says of each directory, in their order. */
  readonly gather: () => Promise<readonly (readonly CheckpointLines[])[]>;
  /** Of each reactor: a number that is another one when it would say something else. */
  readonly marks: () => Promise<readonly number[]>;
}

interface Lowering {
  /** The new end offsets, by `CheckpointEntry.key`. */
  readonly limits: Map<string, number>;
  readonly done: Promise<void>;
}

/** All checkpoints are written together, at the shortest configured interval other than 0. */
export function checkpointIntervalMs(config: ResolvedConfig): number {
  const intervals = [
    config.value("replica.high.watermark.checkpoint.interval.ms"),
    config.value("log.flush.offset.checkpoint.interval.ms"),
    config.value("log.flush.start.offset.checkpoint.interval.ms"),
  ];
  return Math.min(Number.MAX_SAFE_INTEGER, ...intervals.filter((ms) => ms > 0));
}

export class CheckpointFiles {
  readonly #options: CheckpointFilesOptions;
  /** What each directory's files hold, or may hold while they are written. */
  readonly #written: Map<Uuid, readonly CheckpointLines[]>;
  /** By directory: the keys of the replicas found at the start that no reactor has reported yet. */
  readonly #unopened: ReadonlyMap<Uuid, Set<string>>;
  /** As of the files that were written last; undefined: not of all reactors, or a write failed. */
  #marks: readonly number[] | undefined;
  /** Reactors tell what they have: also of a replica that is deleted meanwhile. */
  #gathering: Promise<unknown> = Promise.resolve();
  /** The last round that was asked for. */
  #round: Promise<void> = Promise.resolve();
  /** By directory: the round that will lower offsets and has not started yet. */
  readonly #lowerings = new Map<Uuid, Lowering>();
  /** By directory: the round that will refresh it and has not started yet. */
  readonly #refreshes = new Map<Uuid, Promise<void>>();

  constructor(options: CheckpointFilesOptions) {
    this.#options = options;
    this.#written = new Map(
      options.directories.map(({ id, checkpoints }) => [id, [linesOf(checkpoints)]]),
    );
    this.#unopened = new Map(options.directories.map((one) => [one.id, replicaKeysOf(one)]));
  }

  /** Writes what holds now. Fault if a disk fails; its directory is offline then. */
  write(): Promise<void> {
    return this.#next(() => {
      this.#marks = undefined;
      return this.#writeAll(undefined);
    });
  }

  /** As `write`, but not if the files say so already, as of idle partitions they do. */
  writeChanges(): Promise<void> {
    return this.#next(async () => {
      const marks = await this.#options.marks();
      if (this.#marks?.join() === marks.join()) return;
      this.#marks = undefined;
      await this.#writeAll(undefined);
      // What has changed since they were made is written by the next round.
      this.#marks = marks;
    });
  }

  /**
   * Resolves when the files have no offset of a replica, or none above `entry.above`. Writes
   * nothing if that is so already. Rejects as `write`.
   */
  async forget(entry: CheckpointEntry): Promise<void> {
    if (entry.isRefresh) return await this.#refresh(entry.directory);
    await this.#gathering;
    if (!this.#hasOffsets(entry)) return;
    if (entry.above === undefined) await this.#next(() => this.#writeUnlessForgotten(entry));
    else await this.#lower(entry, entry.above);
  }

  /** Writes only this directory: the caller would take the fault of another one for its own. */
  #refresh(id: Uuid): Promise<void> {
    const round = this.#refreshes.get(id) ?? this.#next(() => {
      this.#refreshes.delete(id);
      this.#marks = undefined;
      return this.#writeAll(undefined, id);
    });
    this.#refreshes.set(id, round);
    return round;
  }

  /** A leader change truncates many logs at once, so they share a round. */
  #lower({ directory, key }: CheckpointEntry, endOffset: number): Promise<void> {
    const lowering = this.#lowerings.getOrInsertComputed(directory, () => {
      const limits = new Map<string, number>();
      return { limits, done: this.#next(() => this.#writeLowered(directory, limits)) };
    });
    lowering.limits.set(key, Math.min(endOffset, lowering.limits.get(key) ?? endOffset));
    return lowering.done;
  }

  /** Edits the last lines, because a log that is being opened reports no lines of its own. */
  async #writeLowered(id: Uuid, limits: ReadonlyMap<string, number>): Promise<void> {
    this.#lowerings.delete(id);
    const directory = this.#options.directories.find((one) => one.id === id) as LogDirectory;
    if (isOffline(directory)) {
      throw new Fault("disk", `Cannot write checkpoints: "${directory.path}" is offline`);
    }
    const written = this.#written.get(id) ?? [];
    const checkpoints = lowered(written[0] as CheckpointLines, limits);
    this.#marks = undefined;
    this.#written.set(id, [checkpoints, ...written]);
    await this.#writeDirectory(directory, checkpoints);
  }

  #next(round: () => Promise<void>): Promise<void> {
    const result = this.#round.then(round);
    this.#round = result.catch(() => undefined);
    return result;
  }

  /** The round before may have done it. */
  async #writeUnlessForgotten(entry: CheckpointEntry): Promise<void> {
    if (!this.#hasOffsets(entry)) return;
    this.#marks = undefined;
    await this.#writeAll(entry);
  }

  #hasOffsets({ directory, key, above }: CheckpointEntry): boolean {
    const isAbove = (lines: CheckpointLines): boolean => highestOf(lines, key) > (above ?? -1);
    return this.#options.directories.some((one) => {
      const isConcerned = one.id === directory || (above === undefined && !isOffline(one));
      return isConcerned && this.#written.get(one.id)?.some(isAbove) === true;
    });
  }

  async #writeAll(without: CheckpointEntry | undefined, only?: Uuid): Promise<void> {
    const gathered = this.#gather(without, only);
    this.#gathering = gathered.then(() => undefined, () => undefined);
    for (const { directory, checkpoints } of await gathered) {
      await this.#writeDirectory(directory, checkpoints);
    }
  }

  async #writeDirectory(directory: LogDirectory, checkpoints: CheckpointLines): Promise<void> {
    try {
      await writeCheckpoints(this.#options.files, directory.path, checkpoints);
    } catch (error) {
      if (error instanceof Fault && error.kind === "disk") takeOffline(directory);
      throw error;
    }
    this.#written.set(directory.id, [checkpoints]);
  }

  /** What is to be written now. From here on the files may speak of it. */
  async #gather(without: CheckpointEntry | undefined, only: Uuid | undefined) {
    const { directories, gather } = this.#options;
    const parts = await gather();
    return directories.flatMap((directory, i) => {
      const { id } = directory;
      if (isOffline(directory) || (only !== undefined && id !== only)) return [];
      const reported = parts.map((part) => part[i] as CheckpointLines);
      const checkpoints = merged([...reported, this.#unopenedLines(id, reported)], without?.key);
      this.#written.set(id, [checkpoints, ...this.#written.get(id) ?? []]);
      return [{ directory, checkpoints }];
    });
  }

  /** The last lines of the replicas that no reactor has reported so far. */
  #unopenedLines(id: Uuid, reported: readonly CheckpointLines[]): CheckpointLines {
    const keys = this.#unopened.get(id) as Set<string>;
    for (const { recoveryPoints } of reported) {
      if (keys.size === 0) break;
      for (const line of recoveryPoints.split("\n")) keys.delete(keyOf(line));
    }
    const last = this.#written.get(id)?.[0] as CheckpointLines;
    const kept = (text: string): string =>
      keys.size === 0 ? "" : text.replace(/.+\n/g, (line) => (keys.has(keyOf(line)) ? line : ""));
    return {
      recoveryPoints: kept(last.recoveryPoints),
      logStarts: kept(last.logStarts),
      highWatermarks: kept(last.highWatermarks),
      compactedTo: kept(last.compactedTo),
    };
  }
}

function replicaKeysOf({ replicas }: LogDirectory): Set<string> {
  const found = [...replicas].flatMap((name) => parsePartitionDirectory(name) ?? []);
  return new Set(found.map(({ topic, partition }) => offsetsKey(topic, partition)));
}

const NAMES = ["recoveryPoints", "logStarts", "highWatermarks", "compactedTo"] as const;

/** The highest offset that any file has for a replica; -Infinity if none has a line for it. */
function highestOf(lines: CheckpointLines, key: string): number {
  return Math.max(...NAMES.map((name) => offsetIn(lines[name], key)));
}

function offsetIn(text: string, key: string): number {
  const isFirst = text.startsWith(`${key} `);
  const start = isFirst ? 0 : text.indexOf(`\n${key} `) + 1;
  if (!isFirst && start === 0) return Number.NEGATIVE_INFINITY;
  return Number(text.slice(start + key.length + 1, text.indexOf("\n", start)));
}

function lowered(lines: CheckpointLines, limits: ReadonlyMap<string, number>): CheckpointLines {
  const lower = (text: string): string =>
    text.replace(/^(.+) (\d+)$/gm, (line, key: string, offset: string) => {
      const limit = limits.get(key);
      return limit !== undefined && Number(offset) > limit ? `${key} ${limit}` : line;
    });
  return {
    recoveryPoints: lower(lines.recoveryPoints),
    logStarts: lower(lines.logStarts),
    highWatermarks: lower(lines.highWatermarks),
    compactedTo: lower(lines.compactedTo),
  };
}

function merged(parts: readonly CheckpointLines[], without: string | undefined): CheckpointLines {
  const join = (name: keyof CheckpointLines): string => {
    const all = parts.map((part) => part[name]).join("");
    return without === undefined ? all : withoutLineOf(all, without);
  };
  return {
    recoveryPoints: join("recoveryPoints"),
    logStarts: join("logStarts"),
    highWatermarks: join("highWatermarks"),
    compactedTo: join("compactedTo"),
  };
}

function withoutLineOf(text: string, key: string): string {
  return text.split("\n").filter((line) => !line.startsWith(`${key} `)).join("\n");
}
