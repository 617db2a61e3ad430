// The data plane of a reactor: the partitions that it owns, the replication of those that other
// brokers lead, and the upkeep of their logs.

import type { PartitionRef, Uuid } from "@odradek/base";
import { offsetsKey } from "@odradek/log";
import { type ClusterImage, EMPTY_IMAGE, shareVersion } from "@odradek/metadata";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import { NodeBounds, type NodeRoute } from "@odradek/network";
import type { TieredStorage } from "@odradek/tiered/contract";
import type { BrokerLinks } from "../broker_links.ts";
import type { ControllerLink } from "../controller_link.ts";
import type { PartitionTotals } from "../figures/reactor_figures.ts";
import { shareGroupConfig } from "../groups/share/config.ts";
import { ReplicaGuard } from "../identity/replica_guard.ts";
import { LogDirectories } from "../partitions/log_directories.ts";
import { OwnPartitions } from "../partitions/serving/own_partitions.ts";
import type { Partition } from "../partitions/partition.ts";
import { Partitions } from "../partitions/partitions.ts";
import type { PartitionFollower } from "../partitions/partitions_options.ts";
import type { TransactionEntryOptions } from "../partitions/serving/transaction_entry.ts";
import { ShareCounts } from "../partitions/share/context.ts";
import { SharePartitions } from "../partitions/share/share_partitions.ts";
import { CacheEviction } from "../partitions/upkeep/cache_eviction.ts";
import { Upkeep } from "../partitions/upkeep/upkeep.ts";
import type { ReadableLog } from "../reading/log_reader.ts";
import type { RemoteReader } from "../reading/remote/remote_reader.ts";
import { DirectoryAssignments } from "../replication/directory_assignments.ts";
import { Replication } from "../replication/replication.ts";
import { Scrubber } from "../scrubbing/scrubber.ts";
import type { DeadLetterQueue } from "../share/dead_letters.ts";
import { QuietLog } from "../share/quiet_log.ts";
import type { ShareStateClient } from "../share/state.ts";
import type { PrefixSweeper } from "../sweeping/prefix_sweeper.ts";
import type { Tiering } from "../tiering/tiering.ts";
import type { ReleasedPartition } from "./moves/service.ts";
import type { ReactorOptions } from "./reactor_options.ts";

export interface DataPlaneOptions {
  readonly reactor: ReactorOptions;
  /** The way to other brokers. */
  readonly route: NodeRoute;
  /** The newest. */
  readonly config: () => ResolvedConfig;
  /** Whether this reactor owns a partition. */
  readonly owns: (topicId: Uuid, partition: number) => boolean;
  /** Whether this reactor has the partitions of all others. */
  readonly isGathered: () => boolean;
  readonly links: BrokerLinks;
  readonly controller: ControllerLink;
  /** How transactions are confirmed that records join. */
  readonly transactions: TransactionEntryOptions;
  readonly shareState: ShareStateClient;
  readonly deadLetters: DeadLetterQueue;
  /** Hears of each partition before replication does. */
  readonly follower: PartitionFollower;
}

type Warn = (message: string, error: unknown) => void;

let tieringModule:
  | {
      Tiering: typeof Tiering;
      RemoteReader: typeof RemoteReader;
      PrefixSweeper: typeof PrefixSweeper;
    }
  | undefined;

/** A simulation calls this in advance, because an import does not run in simulated time. */
export async function loadTiering(): Promise<NonNullable<typeof tieringModule>> {
  return (tieringModule ??= {
    ...(await import("../tiering/tiering.ts")),
    ...(await import("../reading/remote/remote_reader.ts")),
    ...(await import("../sweeping/prefix_sweeper.ts")),
  });
}

export class DataPlane {
  readonly partitions: Partitions;
  /** What requests ask of them. */
  readonly service: OwnPartitions;
  readonly shares: SharePartitions;
  readonly #options: DataPlaneOptions;
  readonly #replication: Replication;
  readonly #assignments: DirectoryAssignments;
  readonly #upkeep: Upkeep;
  readonly #eviction: CacheEviction;
  readonly #scrubber: Scrubber;
  #image: ClusterImage = EMPTY_IMAGE;
  readonly #guard: ReplicaGuard;
  #tiering: Tiering | undefined;

  constructor(options: DataPlaneOptions) {
    this.#options = options;
    const {
      reactor: { broker, ports, shared, diagnostics, gathering, memoryBytes },
      config,
      controller,
    } = options;
    const { clock } = ports;
    const { brokerEpoch, board } = shared;
    const warn: Warn = (message, error) => diagnostics.logger.error({ err: error }, message);
    const { nodeId } = broker.node;
    this.#guard = this.#makeGuard();
    this.#replication = this.#replicate(warn);
    this.#assignments = new DirectoryAssignments({ nodeId, brokerEpoch, controller, clock });
    this.partitions = this.#makePartitions(warn);
    const { partitions } = this;
    this.#scrubber = this.#makeScrubber(warn);
    this.#upkeep = this.#makeUpkeep(warn);
    const throttle = this.#replication.leaderThrottle;
    const { transactions } = options;
    this.#eviction = new CacheEviction({
      clock,
      config,
      memoryBytes,
      isUnderReplicated: (partition) => partitions.isUnderReplicated(partition),
      info: (line) => diagnostics.logger.info(line),
    });
    const more = { throttle, gathering, transactions, board, eviction: this.#eviction };
    this.service = new OwnPartitions(partitions, { clock, ...more });
    this.shares = new SharePartitions(partitions, {
      clock,
      stateClient: options.shareState,
      deadLetters: options.deadLetters,
      configOf: (groupId) => shareGroupConfig(config(), this.#image, groupId),
      supportsDeadLetters: () => shareVersion(this.#image) >= 2,
      counts: new ShareCounts(),
      log: new QuietLog(clock, diagnostics.logger),
    });
  }

  #makeGuard(): ReplicaGuard {
    const { reactor, config, owns } = this.#options;
    const { node, directories } = reactor.broker;
    return new ReplicaGuard({
      nodeId: node.nodeId,
      directories,
      config,
      owns,
      isSpare: reactor.index >= reactor.initialCount,
      forget: reactor.main.forget,
      random: reactor.ports.random,
      files: reactor.ports.files,
      clock: reactor.ports.clock,
      logger: reactor.diagnostics.logger,
      partition: ({ topicId, partition }) => this.partitions.get(topicId, partition),
      leave: (partition) => {
        partition.leave();
        this.#follow(partition);
      },
      assign: (replica, directoryId) => this.#assignments.add(replica, directoryId),
      assigned: () => this.#assignments.settled(),
    });
  }

  #follow(partition: Partition): void {
    this.#options.follower.follow(partition);
    this.#tiering?.follow(partition);
    this.#replication.follow(partition);
  }

  async #makeTiering(storage: TieredStorage): Promise<Tiering> {
    const { reactor, config, links } = this.#options;
    const loaded = await loadTiering();
    const { clock } = reactor.ports;
    this.partitions.reader.attach(new loaded.RemoteReader({ storage, clock, config }));
    return new loaded.Tiering({
      nodeId: reactor.broker.node.nodeId,
      brokerEpoch: reactor.shared.brokerEpoch,
      directories: reactor.broker.directories,
      config,
      storage,
      links,
      clock,
      logger: reactor.diagnostics.logger,
      isIncomplete: (replica) => this.#guard.foundIncomplete(replica),
      failed: (partition, fault) => this.partitions.failed(partition, fault, "maintenance"),
      damaged: (partition) => this.#scrubber.suspect(partition),
    });
  }

  #replicate(warn: Warn): Replication {
    const { reactor, route, config, controller } = this.#options;
    const {
      broker: { node },
      ports: { clock, random },
      shared: { bounds = NodeBounds.of() },
    } = reactor;
    return new Replication({
      nodeId: node.nodeId,
      listener: node.interBrokerListener,
      brokerEpoch: reactor.shared.brokerEpoch,
      config,
      clock,
      usage: bounds.usage,
      random,
      ...route,
      controller,
      broker: (id) => this.partitions.broker(id),
      isBeingAdded: ({ topicId, partition }) =>
        this.partitions.addingReplicas(topicId, partition).includes(node.nodeId),
      partitions: () => this.partitions.all(),
      partition: ({ topicId, partition }) => this.partitions.get(topicId, partition),
      failed: (partition, fault) => this.partitions.failed(partition, fault),
      watch: this.#guard,
      warn,
      tell: (line) => reactor.diagnostics.logger.info(line),
    });
  }

  #makeUpkeep(warn: Warn): Upkeep {
    const { reactor, config } = this.#options;
    const { ports, shared, main } = reactor;
    return new Upkeep({
      partitions: this.partitions,
      jobs: ports.jobs,
      clock: ports.clock,
      compactionShare: shared.compactionShare,
      config,
      warn,
      damaged: (partition) => this.#scrubber.suspect(partition),
      checkpoint: ({ directory, topic, partition }) =>
        main.forget({
          directory: directory.id,
          key: offsetsKey(topic, partition),
          isRefresh: true,
        }),
    });
  }

  #makeScrubber(warn: Warn): Scrubber {
    const { reactor, route, config, isGathered } = this.#options;
    const { broker, ports, shared, neighbours, diagnostics } = reactor;
    return new Scrubber({
      ...route,
      nodeId: broker.node.nodeId,
      listener: broker.node.interBrokerListener,
      brokerEpoch: shared.brokerEpoch,
      reactors: () => (isGathered() ? 1 : Math.max(1, neighbours.length)),
      partitions: this.partitions,
      image: () => this.#image,
      config,
      clock: ports.clock,
      jobs: ports.jobs,
      warn,
      info: (line) => diagnostics.logger.info(line),
    });
  }

  #makePartitions(warn: Warn): Partitions {
    const { reactor, config } = this.#options;
    const {
      broker: { node, directories },
      ports,
      main,
      shared,
      diagnostics,
    } = reactor;
    const { files, clock, jobs, random } = ports;
    const tell = (line: string): void => diagnostics.logger.info(line);
    return new Partitions(
      {
        nodeId: node.nodeId,
        config,
        fsync: node.fsync,
        owns: (topicId, partition) => this.#guard.serves(topicId, partition),
        directories: new LogDirectories(directories),
        context: { files, clock, jobs, note: tell },
        random,
        warn,
        tell,
        audit: diagnostics.logger.audit,
        opening: (left) => {
          if (diagnostics.counters !== undefined) diagnostics.counters.logsToOpen = left;
        },
        stepped: shared.stepped,
        forget: main.forget,
        drops: shared.drops,
        usage: (shared.bounds ?? NodeBounds.of()).usage,
        follower: { follow: (partition) => this.#follow(partition) },
        tiering: () => this.#tiering,
        cluster: this.#replication.cluster,
        placed: (partition, directoryId) => this.#guard.placed(partition, directoryId),
      },
      EMPTY_IMAGE,
    );
  }

  /** After the settings of the same image have become the newest. */
  async apply(image: ClusterImage): Promise<void> {
    const { tiered } = this.#options.reactor.ports;
    if (tiered !== undefined) this.#tiering ??= await this.#makeTiering(tiered);
    this.#tiering?.configure();
    const hasNewConfigs = image.configs !== this.#image.configs;
    this.#image = image;
    this.#upkeep.configured();
    if (hasNewConfigs) this.shares.wakeAll();
    await this.#guard.apply(image, () => this.partitions.apply(image));
  }

  /** Whether no component keeps state on a partition that a move would lose. */
  isMovable(partition: Partition): boolean {
    const isWatched = this.#guard.watches(partition) || this.#scrubber.watches(partition);
    return !isWatched && this.shares.isMovable(partition) && this.partitions.isMovable(partition);
  }

  /** Both tiers of a partition, if this reactor owns it. */
  readableLog({ topicId, partition }: PartitionRef): ReadableLog | undefined {
    const found = this.partitions.get(topicId, partition);
    return found && this.partitions.reader.logOf(found);
  }

  /** As `Partitions.release`. */
  release(partition: Partition): ReleasedPartition | undefined {
    // Releasing the partition drops its share partitions.
    const shares = this.shares.handOver(partition);
    this.#tiering?.release(partition);
    const handover = this.partitions.release(partition);
    if (handover === undefined) this.#tiering?.follow(partition);
    const verifiedUntilMs = this.#scrubber.verifiedUntilMs(partition);
    return handover && { handover, verifiedUntilMs, shares };
  }

  adopt({ handover, verifiedUntilMs, shares }: ReleasedPartition): void {
    this.partitions.adopt(handover);
    const adopted = this.partitions.get(handover.topicId, handover.partition) as Partition;
    this.#scrubber.adopt(adopted, verifiedUntilMs);
    this.shares.adopt(adopted, shares);
  }

  /** For metrics. */
  totals(): PartitionTotals {
    const { shrinks, expands, failures } = this.#replication.inSyncCounts;
    const { fetches, produces, deletes } = this.service.waiting;
    return {
      ...this.#scrubber.totals,
      ...this.#upkeep.totals,
      ...this.#eviction.totals,
      inSyncShrinks: shrinks,
      inSyncExpands: expands,
      failedInSyncChanges: failures,
      leadershipsBegun: this.partitions.leadershipsBegun,
      offlineReplicas: this.partitions.offline.count,
      replicaWithdrawals: this.partitions.offline.withdrawals,
      ...this.#guard.totals(),
      ...this.shares.totals(),
      waitingFetches: fetches,
      waitingProduces: produces,
      waitingDeletes: deletes,
    };
  }

  /** Closes the logs in order. */
  async stop(): Promise<void> {
    this.#tiering?.stop();
    this.partitions.offline.stop();
    await this.#guard.stop();
    await Promise.all([this.#scrubber.stop(), this.#upkeep.stop(), this.#eviction.stop()]);
    this.#assignments.stop();
    await this.#replication.stop();
    this.partitions.reader.close();
    await this.partitions.close();
  }
}
