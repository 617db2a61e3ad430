// The partitions that one reactor owns. The reactor applies new metadata here, and request handlers
// and replication find their partitions. `partition_table.ts` keeps them, `reconciler.ts` opens and
// drops them, and `closing/log_shutdown.ts` closes them at a stop.

import { Fault, type NodeId, type Uuid } from "@odradek/base";
import { type BrokerImage, type ClusterImage, hasDirectories } from "@odradek/metadata";
import { Refusal } from "@odradek/protocol/refusal";
import type { ReplicaFeatures } from "../replica/feature.ts";
import type { Replica } from "../replica/replica.ts";
import type { Traffic } from "../replica/traffic.ts";
import { LogReader } from "../replica/reading/log_reader.ts";
import { CheckpointMark } from "./checkpoint_mark.ts";
import { LogShutdown } from "./closing/log_shutdown.ts";
import { isFull } from "../directories/free_space.ts";
import { Journals } from "../directories/journals.ts";
import {
  type DirectoryPreference,
  isOffline,
  type LogDirectories,
} from "../directories/log_directories.ts";
import { DirectoryMoves } from "./directory_moves/directory_moves.ts";
import type { OfflineReplicas } from "./offline/offline_replicas.ts";
import type { PartitionHandover } from "./opening/handover.ts";
import { PartitionTable } from "./partition_table.ts";
import type { PartitionsOptions } from "./partitions_options.ts";
import { Reconciler } from "./reconciler.ts";
import type { DirectoryCall } from "./service.ts";
import { type FailedWork, Failures } from "./upkeep/failures.ts";

export class Partitions {
  readonly reader = new LogReader();
  /** The moves between log directories. */
  readonly moves: DirectoryMoves;
  readonly #table = new PartitionTable();
  readonly #reconciler: Reconciler;
  readonly #failures: Failures;
  readonly #shutdown: LogShutdown;
  /** Undefined with `odradek.fsync=kafka`. */
  readonly #journals: Journals | undefined;
  readonly #directories: LogDirectories;
  readonly #features: ReplicaFeatures;
  readonly #nodeId: NodeId;
  #hasResumedMoves = false;

  constructor(given: PartitionsOptions, image: ClusterImage) {
    const { warn } = given;
    this.#journals = this.#makeJournals(given);
    const context = { ...given.context, journalOf: this.#journals?.of };
    const options = { ...given, context };
    const moves = new DirectoryMoves(options, {
      isReady: (one) => this.#isHealthy(one),
      switched: (one) => {
        this.#table.changed();
        this.offline.relocated(one);
        this.#failures.check(one);
        if (hasDirectories(this.#reconciler.image)) options.placed?.(one, one.directory.id);
      },
      sourceFailed: (one, fault) => this.failed(one, fault, "maintenance"),
    });
    this.moves = moves;
    this.#reconciler = new Reconciler(options, {
      table: this.#table,
      image,
      failed: (one, fault) => this.failed(one, fault),
    });
    this.#features = options.features;
    this.#nodeId = options.nodeId;
    this.#directories = options.directories;
    this.#shutdown = new LogShutdown(context.files);
    this.#failures = new Failures({
      clock: context.clock,
      warn,
      partitionsIn: ({ id }) => this.inDirectory(id),
      offline: this.offline,
      damaged: options.damaged,
    });
  }

  #makeJournals(options: PartitionsOptions): Journals | undefined {
    const { fsync, context, directories, random, warn, journalOverflowed } = options;
    if (fsync.kind === "kafka") return undefined;
    return new Journals({
      directories: directories.all,
      files: context.files,
      clock: context.clock,
      random,
      warn,
      overflowed: () => journalOverflowed?.(),
      failed: (directory, fault) => this.#failures.takeOffline(directory, fault),
    });
  }

  /** Takes single replicas out of service, and reopens them. */
  get offline(): OfflineReplicas {
    return this.#reconciler.offline;
  }

  get(topicId: Uuid, partition: number): Replica | undefined {
    return this.#table.get(topicId, partition);
  }

  /** As `PartitionTable.usable`. */
  usable(topicId: Uuid, partition: number): Replica | undefined {
    return this.#table.usable(topicId, partition);
  }

  /** Reports a fault. It may take the replica or its whole log directory offline. */
  failed(partition: Replica, fault: Fault, work: FailedWork = "request"): void {
    const owned = this.get(partition.topicId, partition.partition);
    // A dropped partition has lost its files, which is no fault of the disk.
    if (owned === partition) this.#failures.met(owned, fault, work);
  }

  /** Stops using the partitions in log directories that went offline, also on another thread. */
  checkDirectories(): void {
    this.#table.each((partition) => this.#failures.check(partition));
  }

  get hasFullDirectory(): boolean {
    return this.#directories.all.some((directory) => isFull(directory) && !isOffline(directory));
  }

  *all(): Generator<Replica> {
    yield* this.#table.all();
  }

  *inDirectory(id: Uuid): Generator<Replica> {
    for (const partition of this.#table.all()) {
      if (partition.directory.id === id) yield partition;
    }
  }

  /** Includes the replicas that are about to switch to the directory. */
  *checkpointedIn(id: Uuid): Generator<Replica> {
    for (const partition of this.#table.all()) {
      if (partition.directory.id === id || this.moves.isSwitching(partition, id)) yield partition;
    }
  }

  /** Returns false if the replica is not here. Throws Refusal if it cannot move. */
  moveToDirectory(call: DirectoryCall): boolean {
    const destination = this.#directories.all.find(({ id }) => id === call.directoryId);
    const partition = this.usable(call.topicId, call.partition);
    if (destination === undefined) return false;
    if (call.isCordoned && partition?.directory !== destination) {
      throw new Refusal("INVALID_REPLICA_ASSIGNMENT");
    }
    if (partition === undefined) this.preferDirectory(call);
    else this.moves.start(partition, destination, call.bytesPerSecond);
    return partition !== undefined;
  }

  preferDirectory(preference: DirectoryPreference): void {
    this.#directories.prefer(preference);
  }

  get count(): number {
    return this.#table.all().length;
  }

  /** As `PartitionTable.changes`. */
  get changes(): number {
    return this.#table.changes;
  }

  /** Returns a hash of what checkpoint files say of the partitions: another one if that changed. */
  checkpointMark(): number {
    const mark = new CheckpointMark();
    mark.add(this.#table.changes);
    this.#table.each((partition) => mark.addPartition(partition));
    return mark.value;
  }

  traffic(): Generator<[topicId: Uuid, traffic: Traffic]> {
    return this.#table.traffic();
  }

  /** As `PartitionTable.gone`. */
  get gone(): Traffic {
    return this.#table.gone;
  }

  /** As `Reconciler.leadershipsBegun`. */
  get leadershipsBegun(): number {
    return this.#reconciler.leadershipsBegun;
  }

  /** Whether the metadata has a topic. A deleted one may still have partitions for a moment. */
  hasTopic(topicId: Uuid): boolean {
    return this.#reconciler.image.topics.has(topicId);
  }

  /** The replicas that a reassignment adds, in the metadata that was applied last. */
  addingReplicas(topicId: Uuid, partition: number): readonly NodeId[] {
    return this.#reconciler.image.topics.get(topicId)?.partitions[partition]?.adding ?? [];
  }

  /** Whether a replica is out of sync, which includes one that a reassignment is adding. */
  isUnderReplicated({ topicId, partition, inSyncCount }: Replica): boolean {
    const image = this.#reconciler.image.topics.get(topicId)?.partitions[partition];
    return inSyncCount < (image?.replicas.length ?? 0);
  }

  /** Finds a broker in the metadata that was applied last. */
  broker(id: NodeId): BrokerImage | undefined {
    return this.#reconciler.image.brokers.get(id);
  }

  /** Opens, changes and drops partitions as the metadata says. Called again only after it ended. */
  async apply(image: ClusterImage): Promise<void> {
    await this.#reconciler.apply(image);
    this.#directories.dropUsedPreferences(image, this.#nodeId);
    if (this.#hasResumedMoves) return;
    this.#hasResumedMoves = true;
    this.moves.resume(this.all());
  }

  /** Whether a move would lose no state, and the replica is likely to become quiescent for it. */
  isMovable(owned: Replica): boolean {
    const { topicId, partition, directory } = owned;
    if (!this.#isHealthy(owned) || this.offline.has(owned)) return false;
    if (owned.log.tasks.isRewriting || this.moves.has(owned)) return false;
    if (owned.isCommitBlocked || owned.role === "elected") return false;
    if (!this.#features.isMovable(owned)) return false;
    const cluster = this.#reconciler.image;
    const image = cluster.topics.get(topicId)?.partitions[partition];
    if (image === undefined) return false;
    // A pending directory assignment of this reactor could overtake those of the next owner.
    const assigned = image.directories[image.replicas.indexOf(this.#nodeId)];
    return !hasDirectories(cluster) || assigned === directory.id;
  }

  #isHealthy({ isGone, log, directory }: Replica): boolean {
    return !isGone && log.failure === undefined && !isOffline(directory);
  }

  /**
   * Gives a movable, quiescent partition up, and returns its state for another reactor's `adopt`.
   * Returns undefined, and keeps the partition, if its disk fails.
   */
  release(partition: Replica): PartitionHandover | undefined {
    try {
      return this.#reconciler.release(partition);
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      this.failed(partition, error, "maintenance");
      return undefined;
    }
  }

  /** Closes the files of released partitions. Called when their next owner has adopted them. */
  closeReleased(): void {
    this.#reconciler.closeReleased();
  }

  /** As `PartitionOpener.adopt`. */
  adopt(handover: PartitionHandover): void {
    this.#reconciler.adopt(handover);
  }

  /** Closes all logs, so that the next start need not recover them. */
  async close(): Promise<void> {
    this.closeReleased();
    await this.moves.stop();
    await this.#shutdown.close(await this.offline.close());
    await this.#journals?.close();
  }

  /** Returns a line for each log that `close` has closed in a directory, for `writeClosedLogs`. */
  closedLogs(directoryId: Uuid): string {
    return this.#shutdown.closedLogs(directoryId);
  }
}
