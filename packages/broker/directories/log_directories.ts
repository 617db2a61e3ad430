// The log directories of a broker: which replicas are in each, which one gets a new replica, and
// which ones have failed.

import type { DiskSpace, NodeId, TopicPartition, Uuid } from "@odradek/base";
import type { Steps } from "@odradek/base/steps";
import {
  type Checkpoints,
  type ClosedLogs,
  offsetsKey,
  partitionDirectoryName,
  type PartitionOffsets,
} from "@odradek/log/directories/mod";
import { type ClusterImage, isUnassigned, topicNamed } from "@odradek/metadata";
import { isFull, unmeasuredSpace } from "./free_space.ts";

export interface LogDirectory {
  readonly path: string;
  readonly id: Uuid;
  /** Whether the last shutdown closed all logs in the directory. */
  readonly wasClean: boolean;
  /**
   * Present if the directory is a copy. It is complete up to the clean shutdown of `brokerEpoch`,
   * or, with -1, it was copied at some other time.
   */
  readonly copy?: { readonly brokerEpoch: number } | undefined;
  /** When a start with tiered storage last found the directory to be a copy, in wall clock ms. */
  readonly copyFoundMs?: number | undefined;
  /** The checkpoints of replicas that are not open yet. */
  readonly checkpoints: Checkpoints;
  /** The state saved at the last shutdown for logs that are not open yet. */
  readonly closedLogs: ClosedLogs;
  /** The state for `isOffline` and `isInOrder`, in memory that all threads share. */
  readonly offline: Int32Array;
  /** The state of `directories/free_space.ts`, in memory that all threads share. */
  readonly space: Int32Array;
  /** The names of the replicas that existed at startup and are not open yet. */
  readonly replicas: Set<string>;
  /** Those of `replicas` that were strays at the last shutdown, which therefore need recovery. */
  readonly restored: Set<string>;
  /** The number of its replicas on all reactors, in shared memory. */
  readonly replicaCount: Int32Array;
  /** The names of the replicas that were being moved here when the broker stopped. */
  readonly incoming?: ReadonlySet<string> | undefined;
  /** The result of `unfinishedMoves`, until those replicas are opened. */
  readonly unfinishedMoves?: Map<string, string> | undefined;
}

/** Drops what the start has found of a replica. Called when it is open, to free the memory. */
export function forgetFound(found: LogDirectory, id: TopicPartition): void {
  const key = offsetsKey(id.topic, id.partition);
  for (const offsets of offsetsIn(found.checkpoints)) offsets.delete(key);
  const name = partitionDirectoryName(id);
  found.closedLogs.delete(name);
  found.replicas.delete(name);
  found.restored.delete(name);
}

/** As `forgetFound`, for the replicas of other reactors. */
export function* forgetOthers(
  directories: readonly LogDirectory[],
  { topics }: ClusterImage,
  owns: (topicId: Uuid, partition: number) => boolean,
): Steps {
  for (const { id, name: topic, partitions } of topics.values()) {
    for (const { partition } of partitions.filter((one) => !owns(id, one.partition))) {
      for (const directory of directories) forgetFound(directory, { topic, partition });
      if (partition % 16 === 0) yield;
    }
    yield;
  }
}

/** As `forgetFound`, for all replicas. For a thread that opens none. */
export function forgetAllFound({ checkpoints, closedLogs, replicas }: LogDirectory): void {
  for (const offsets of offsetsIn(checkpoints)) offsets.clear();
  closedLogs.clear();
  replicas.clear();
}

function offsetsIn(checkpoints: Checkpoints): readonly PartitionOffsets[] {
  const { recoveryPoints, logStarts, highWatermarks, compactedTo } = checkpoints;
  return [recoveryPoints, logStarts, highWatermarks, compactedTo];
}

/** Returns `LogDirectory.offline` for a directory that works. */
export function online(): Int32Array {
  return new Int32Array(new SharedArrayBuffer(8));
}

/** The initial state of a directory that works, and has these replicas. */
export function directoryState(
  replicas: Set<string>,
): Pick<LogDirectory, "offline" | "space" | "replicas" | "restored" | "replicaCount"> {
  const replicaCount = new Int32Array(new SharedArrayBuffer(4)).fill(replicas.size);
  const shared = { offline: online(), space: unmeasuredSpace(), replicaCount };
  return { ...shared, replicas, restored: new Set() };
}

/** Records that a replica has entered or left a directory. `placeOf` counts a new one itself. */
export function countReplicas({ replicaCount }: LogDirectory, change: 1 | -1): void {
  Atomics.add(replicaCount, 0, change);
}

/** Whether a directory has failed. It then stays offline until the next start. */
export function isOffline({ offline }: Pick<LogDirectory, "offline">): boolean {
  // Every read and append calls this. A plain load may be late, but a flag needs no ordering.
  return offline[0] !== 0;
}

/** Marks a directory as failed. Returns whether it worked until now. */
export function takeOffline({ offline }: Pick<LogDirectory, "offline">): boolean {
  const worked = Atomics.exchange(offline, 0, 1) === 0;
  if (worked) Atomics.notify(offline, 0);
  return worked;
}

/** Has the next start recover the logs of a directory, because one could not be closed. */
export function needsRecovery({ offline }: Pick<LogDirectory, "offline">): void {
  Atomics.store(offline, 1, 1);
}

/** Whether the next start can skip recovery, as far as is known. */
export function isInOrder(directory: Pick<LogDirectory, "offline">): boolean {
  return !isOffline(directory) && Atomics.load(directory.offline, 1) === 0;
}

/** Resolves when all directories have failed. */
export async function allOffline(
  directories: readonly Pick<LogDirectory, "offline">[],
): Promise<void> {
  for (const { offline } of directories) {
    while (Atomics.load(offline, 0) === 0) await Atomics.waitAsync(offline, 0, 0).value;
  }
}

/** Returns an entry for a directory that could not be read at the start. It is offline. */
export function unusableDirectory(path: string, id: Uuid): LogDirectory {
  const none = (): PartitionOffsets => new Map();
  const state = directoryState(new Set());
  takeOffline(state);
  return {
    path,
    id,
    wasClean: false,
    checkpoints: {
      recoveryPoints: none(),
      logStarts: none(),
      highWatermarks: none(),
      compactedTo: none(),
    },
    closedLogs: new Map(),
    ...state,
  };
}

/**
 * Lets reactors wait until the others have dropped their deleted replicas. Without it records could
 * be lost, because a replica's directory is named after its topic:
 *
 * 1. A topic is deleted and created again. Another reactor owns the new partition.
 * 2. That reactor is faster, and opens the new log in the directory of the old one.
 * 3. The old owner renames the directory for deletion, with the new records in it.
 */
export interface Drops {
  /** Called when this reactor has dropped everything that was deleted below a metadata offset. */
  dropped(endOffset: number): void;
  /** Resolves when all reactors have done so. */
  untilDropped(endOffset: number): Promise<void>;
}

/** The directory in which a replica is to be created. */
export interface DirectoryPreference extends TopicPartition {
  readonly directoryId: Uuid;
}

/** Preferences can name topics that are never created, so the oldest ones are evicted. */
export const PREFERENCES_MAX = 10_000;

export class LogDirectories {
  readonly all: readonly LogDirectory[];
  /** The directories that had no replicas at startup. */
  readonly #blank: readonly LogDirectory[];
  /** The directories that AlterReplicaLogDirs has named for replicas that are yet to come. */
  readonly #preferred = new Map<string, DirectoryPreference>();

  constructor(all: readonly LogDirectory[]) {
    this.all = all;
    this.#blank = all.filter(({ replicas }) => replicas.size === 0);
  }

  /**
   * Returns the directory that a replica is in. A new one goes to the preferred or the assigned
   * directory, or to the one with the fewest replicas. Full and cordoned ones are the last choice.
   */
  placeOf(name: string, assigned?: Uuid, cordoned: readonly Uuid[] = []): LogDirectory {
    const present = this.all.find(({ replicas }) => replicas.has(name));
    const preferredId = this.#preferred.get(name)?.directoryId;
    const preferred = this.all.find(({ id }) => id === preferredId && !cordoned.includes(id));
    this.#preferred.delete(name);
    const isUsable = preferred !== undefined && !isOffline(preferred) && !isFull(preferred);
    if (present !== undefined) return present;
    const chosen = isUsable ? preferred : this.all.find(({ id }) => id === assigned);
    if (chosen === undefined) return claimEmptiest(this.#candidates(assigned, cordoned));
    countReplicas(chosen, 1);
    return chosen;
  }

  prefer(preference: DirectoryPreference): void {
    this.#preferred.set(partitionDirectoryName(preference), preference);
    if (this.#preferred.size <= PREFERENCES_MAX) return;
    const [oldest = ""] = this.#preferred.keys();
    this.#preferred.delete(oldest);
  }

  /** A preference that another reactor has used must not apply to a later topic of that name. */
  dropUsedPreferences(image: ClusterImage, nodeId: NodeId): void {
    for (const [name, { topic, partition }] of this.#preferred) {
      const replicas = topicNamed(image, topic)?.partitions[partition]?.replicas;
      if (replicas?.includes(nodeId)) this.#preferred.delete(name);
    }
  }

  /** Whether a replica may be in a directory that is offline, because no other one has it. */
  mayHide(name: string): boolean {
    return this.all.some(isOffline) && !this.all.some(({ replicas }) => replicas.has(name));
  }

  #candidates(assigned: Uuid | undefined, cordoned: readonly Uuid[]): readonly LogDirectory[] {
    const usable = this.all.filter((directory) => !isOffline(directory));
    const open = usable.filter(({ id }) => !cordoned.includes(id));
    const spacious = open.filter((directory) => !isFull(directory));
    // A blank directory has probably replaced the assigned one. If it is only the mount point, a
    // replica on another disk would be a duplicate once the volume is back.
    const blank = isUnassigned(assigned) ? [] : spacious.filter((one) => this.#blank.includes(one));
    // If all are offline, the caller finds that out from the one that is returned.
    return [blank, spacious, open, usable].find((some) => some.length > 0) ?? this.all;
  }
}

/** Counts a new replica in the directory with the fewest. Retries if another reactor was faster. */
function claimEmptiest(candidates: readonly LogDirectory[]): LogDirectory {
  for (;;) {
    const counts = candidates.map(({ replicaCount }) => Atomics.load(replicaCount, 0));
    const least = Math.min(...counts);
    const chosen = candidates[counts.indexOf(least)] as LogDirectory;
    if (Atomics.compareExchange(chosen.replicaCount, 0, least, least + 1) === least) return chosen;
  }
}

/** The log directories of this broker, as requests see them. */
export interface LogDirs {
  readonly all: readonly Pick<LogDirectory, "id" | "path" | "offline">[];
  space(path: string): Promise<DiskSpace>;
}
