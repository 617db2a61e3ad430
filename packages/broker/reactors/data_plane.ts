// The data plane of a reactor: the replicas that it owns, and the features that attach to them.

import type { PartitionRef, Uuid } from "@odradek/base";
import { offsetsKey } from "@odradek/log";
import { type ClusterImage, EMPTY_IMAGE, shareVersion } from "@odradek/metadata";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import { NodeBounds, type NodeRoute, PER_RESOURCE, RareLines } from "@odradek/network";
import { ThreadBounds } from "@odradek/network/bounds/thread_bounds";
import type { TieredStorage } from "@odradek/tiered/contract";
import type { BrokerLinks } from "../cluster/broker_links.ts";
import type { ControllerLink } from "../cluster/controller_link.ts";
import { ElectionLosses } from "../features/elections/election_losses.ts";
import { LogReports } from "../features/elections/log_reports.ts";
import { appendCopyLazily } from "../features/restore/load.ts";
import { loadTiering } from "../features/tiering/load.ts";
import type { PartitionTotals } from "../metrics/reactor_figures.ts";
import { FenceTruncations } from "../partitions/fence_truncations.ts";
import { shareGroupConfig } from "../groups/share/config.ts";
import { ReplicaGuard } from "../identity/replica_guard.ts";
import { LogDirectories } from "../directories/log_directories.ts";
import { OwnPartitions } from "../partitions/serving/own_partitions.ts";
import { ConversionMemory } from "../replica/batches/conversion_memory.ts";
import { RecordMemory } from "../partitions/serving/record_memory.ts";
import { ProducerLimit } from "../partitions/serving/producer_limit.ts";
import { Partitions } from "../partitions/partitions.ts";
import type { TransactionEntryOptions } from "../partitions/serving/transaction_entry.ts";
import { ShareCounts } from "../features/share/partitions/context.ts";
import { SharePartitions } from "../features/share/partitions/share_partitions.ts";
import { Upkeep } from "../partitions/upkeep/upkeep.ts";
import { type ReplicaFeature, ReplicaFeatures } from "../replica/feature.ts";
import type { ReadableLog } from "../replica/reading/log_reader.ts";
import type { RemoteReader } from "../features/tiering/reading/remote_reader.ts";
import { DirectoryAssignments } from "../replication/directory_assignments.ts";
import { Replication } from "../replication/replication.ts";
import { Scrubber } from "../features/scrubbing/scrubber.ts";
import type { DeadLetterQueue } from "../features/share/dead_letters.ts";
import type { ShareStateClient } from "../coordinators/share_state.ts";
import type { Tiering } from "../features/tiering/tiering.ts";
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
  readonly coordinators: ReplicaFeature;
}

type Warn = (message: string, error: unknown) => void;

export class DataPlane {
  readonly features = new ReplicaFeatures();
  readonly partitions: Partitions;
  /** What requests ask of them. */
  readonly service: OwnPartitions;
  readonly shares: SharePartitions;
  /** Undefined on a broker without tiered storage. */
  remoteReader: RemoteReader | undefined;
  readonly #recordMemory: RecordMemory;
  readonly #options: DataPlaneOptions;
  readonly #replication: Replication;
  readonly #assignments: DirectoryAssignments;
  readonly #upkeep: Upkeep;
  readonly #scrubber: Scrubber;
  #image: ClusterImage = EMPTY_IMAGE;
  readonly #guard: ReplicaGuard;
  readonly #logReports: LogReports;
  readonly #losses: ElectionLosses;

  constructor(options: DataPlaneOptions) {
    this.#options = options;
    const {
      reactor: { broker, ports, shared, diagnostics, gathering },
      config,
      controller,
    } = options;
    const { clock } = ports;
    const { brokerEpoch } = shared;
    const warn: Warn = (message, error) => diagnostics.logger.error({ err: error }, message);
    const { nodeId } = broker.node;
    this.#guard = this.#makeGuard();
    this.#logReports = this.#makeLogReports();
    this.#losses = new ElectionLosses({
      lostUpTo: (replica) => this.#logReports.lostUpTo(replica),
      files: ports.files,
      logger: diagnostics.logger,
    });
    this.#replication = this.#replicate(warn);
    this.#assignments = new DirectoryAssignments({ nodeId, brokerEpoch, controller, clock });
    this.partitions = this.#makePartitions(warn);
    const { partitions } = this;
    this.#scrubber = this.#makeScrubber(warn);
    this.#upkeep = this.#makeUpkeep(warn);
    const throttle = this.#replication.leaderThrottle;
    const { transactions } = options;
    const producerLimit = this.#limitProducers();
    const recordMemory = new RecordMemory(
      new ThreadBounds(clock, diagnostics.logger, shared.bounds),
    );
    this.#recordMemory = recordMemory;
    const unwritten = shared.bounds?.pools.produce;
    const more = { throttle, gathering, transactions, producerLimit, recordMemory, unwritten };
    this.service = new OwnPartitions(partitions, { clock, appendCopy: appendCopyLazily, ...more });
    this.shares = new SharePartitions(partitions, {
      clock,
      stateClient: options.shareState,
      deadLetters: options.deadLetters,
      configOf: (groupId) => shareGroupConfig(config(), this.#image, groupId),
      supportsDeadLetters: () => shareVersion(this.#image) >= 2,
      damaged: (partition, offset) => this.#scrubber.suspectOffset(partition, offset),
      counts: new ShareCounts(),
      memory: recordMemory,
      log: new RareLines(clock, diagnostics.logger, PER_RESOURCE),
    });
    this.#attachFeatures();
  }

  /** Tiering, backup and mirroring attach later, and only if the broker uses them. */
  #attachFeatures(): void {
    const { features } = this;
    features.attach("coordinators", this.#options.coordinators);
    features.attach("replication", this.#replication);
    features.attach("upkeep", this.#upkeep);
    features.attach("scrubbing", this.#scrubber);
    features.attach("identity", this.#guard);
    // It reads the lost offsets that the log reports forget when a replica leads.
    features.attach("election losses", this.#losses);
    features.attach("log reports", this.#logReports);
    features.attach("share", this.shares);
    const { logger } = this.#options.reactor.diagnostics;
    features.attach("fences", new FenceTruncations(this.partitions, logger));
  }

  #limitProducers(): ProducerLimit {
    const { reactor, config } = this.#options;
    const limit = new ProducerLimit({
      config,
      heapBytes: reactor.heapBytes,
      bounds: reactor.shared.bounds ?? NodeBounds.of(),
      partitions: this.partitions,
      clock: reactor.ports.clock,
    });
    this.features.attach("producer limit", limit);
    return limit;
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
      assign: (replica, directoryId) => this.#assignments.add(replica, directoryId),
      truncated: (replica, highWatermark) => this.#losses.truncated(replica, highWatermark),
      assigned: () => this.#assignments.settled(),
    });
  }

  #makeLogReports(): LogReports {
    const { reactor, controller } = this.#options;
    return new LogReports({
      nodeId: reactor.broker.node.nodeId,
      brokerEpoch: reactor.shared.brokerEpoch,
      completenessOf: (replica) => this.#guard.completenessOf(replica),
      controller,
      clock: reactor.ports.clock,
      logger: reactor.diagnostics.logger,
    });
  }

  async #makeTiering(storage: TieredStorage): Promise<Tiering> {
    const { reactor, config, links } = this.#options;
    const loaded = await loadTiering();
    const { clock } = reactor.ports;
    const memory = this.#recordMemory;
    this.remoteReader = new loaded.RemoteReader({ storage, clock, config, memory });
    this.partitions.reader.attach(this.remoteReader);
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
      memory: reactor.fetcherMemory,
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

  /** Has the scrubber verify and repair a log. */
  suspect(partition: Parameters<Scrubber["suspect"]>[0]): void {
    this.#scrubber.suspect(partition);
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
        compactionMemory: reactor.compactionMemory,
        conversionMemory: shared.bounds && new ConversionMemory(shared.bounds, clock),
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
        journalOverflowed: () => diagnostics.counters?.journalOverflowed(),
        stepped: shared.stepped,
        forget: main.forget,
        drops: shared.drops,
        usage: (shared.bounds ?? NodeBounds.of()).usage,
        damaged: (replica, fault) => this.#scrubber.failedFetches.add(replica, fault),
        features: this.features,
        cluster: this.#replication.cluster,
        judge: (replica, log) => this.#guard.judge(replica, log),
        lostRecords: (replica) => this.#guard.lostRecords(replica),
        placed: (partition, directoryId) => this.#guard.placed(partition, directoryId),
      },
      EMPTY_IMAGE,
    );
  }

  /** After the settings of the same image have become the newest. */
  async apply(image: ClusterImage): Promise<void> {
    const { tiered } = this.#options.reactor.ports;
    if (tiered !== undefined && this.#image === EMPTY_IMAGE) {
      this.features.attach("tiering", await this.#makeTiering(tiered));
    }
    this.#image = image;
    this.features.metadataChanged(image);
    await this.#guard.apply(image, () => this.partitions.apply(image));
  }

  /** Both tiers of a partition, if this reactor owns it. */
  readableLog({ topicId, partition }: PartitionRef): ReadableLog | undefined {
    const found = this.partitions.get(topicId, partition);
    return found && this.partitions.reader.logOf(found);
  }

  /** For metrics. */
  totals(): PartitionTotals {
    const { shrinks, expands, failures } = this.#replication.inSyncCounts;
    const { fetches, produces, deletes } = this.service.waiting;
    return {
      ...this.#scrubber.totals,
      ...this.#upkeep.totals,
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
    this.partitions.offline.stop();
    await this.features.stop();
    this.#assignments.stop();
    this.partitions.reader.close();
    await this.partitions.close();
    // A retry may have opened a log meanwhile, and the next start needs the result of its audit.
    await this.#guard.stop();
  }
}
