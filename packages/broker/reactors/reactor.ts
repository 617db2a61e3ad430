// A reactor: connections, the partitions that it owns, and its own image of the metadata. An
// object; a worker thread is only its host, and simulations have it without one.

import type { Uuid } from "@odradek/base";
import type { CheckpointLines } from "@odradek/log";
import type { ClusterImage, MetadataSnapshot } from "@odradek/metadata";
import { dynamicConfigWarnings } from "@odradek/metadata/configs/altering/dynamic_warnings";
import {
  type InheritedConfig,
  LiveConfig,
  nodeTls,
  type ResolvedConfig,
  setupLimits,
} from "@odradek/metadata/configs/mod";
import { storedReferenceWarnings } from "@odradek/metadata/configs/sources/dynamic_references";
import { limitedTransport, type NodeRoute, ThreadTls } from "@odradek/network";
import { PER_RESOURCE, RareLines } from "@odradek/network/bounds/rare_lines";
import { TurnBudget } from "../calls/turn_budget.ts";
import { brokerRoute, ConnectedBrokers } from "../cluster/broker_links.ts";
import { TransactionCounts } from "../coordinators/transaction_counts.ts";
import { GROUPS } from "../groups/coordinator_kind.ts";
import { NO_BALANCER } from "../metrics/balancer_totals.ts";
import { checkpointLines } from "../partitions/checkpoint_lines.ts";
import { ControllerLink } from "../cluster/controller_link.ts";
import { OwnCoordinators } from "../coordinators/own_coordinators.ts";
import {
  type GroupCount,
  groupCounts,
  type GroupFigures,
  groupFigures,
} from "../metrics/group_figures.ts";
import { type ReactorProbes, reactorProbes } from "../metrics/probes.ts";
import { FigureSheet, type ReactorFigures, reactorFigures } from "../metrics/reactor_figures.ts";
import { transactionFigures } from "../metrics/transaction_figures.ts";
import { InternalTopicGrowth } from "../cluster/internal_topics/growth.ts";
import { MetadataFeed } from "../cluster/metadata_feed.ts";
import { forgetOthers, type LogDirectory } from "../directories/log_directories.ts";
import type {
  MembershipQuestion,
  TransactionEntryOptions,
} from "../partitions/serving/transaction_entry.ts";
import { ShareStateServices } from "../features/share/services.ts";
import { TopicCreation } from "../cluster/topic_creation.ts";
import type { Replica } from "../replica/replica.ts";
import { COORDINATOR_KINDS } from "../requests/coordinator_kinds.ts";
import { TRANSACTIONS } from "../transactions/coordinator_kind.ts";
import { HangingTransactionResolver } from "../transactions/hanging/resolver.ts";
import { TransactionMembership } from "../transactions/verification/membership.ts";
import { DataPlane } from "./data_plane.ts";
import { KEPT_SHAPES } from "./kept_shapes.ts";
import type { ListenerPlace } from "./listeners.ts";
import type { Balancer } from "./moves/balancer.ts";
import { balancerOf } from "./moves/reactor_balancer.ts";
import { Ownership } from "./ownership.ts";
import type { ReactorOptions } from "./reactor_options.ts";
import { Serving } from "./serving.ts";

type Warn = (message: string, error: unknown) => void;

export class Reactor {
  static readonly keptShapes: readonly object[] = KEPT_SHAPES;
  readonly #options: ReactorOptions;
  readonly #config: LiveConfig;
  readonly #tls: ThreadTls<ResolvedConfig>;
  readonly #feed: MetadataFeed;
  readonly #controller: ControllerLink;
  readonly #links: ConnectedBrokers;
  readonly #creation: TopicCreation;
  readonly #share: ShareStateServices;
  readonly #coordinators: OwnCoordinators;
  readonly #growth: InternalTopicGrowth;
  readonly #data: DataPlane;
  readonly #serving: Serving;
  readonly #hanging: HangingTransactionResolver;
  readonly #ownership: Ownership;
  /** Only on the first of several reactors. */
  readonly #balancer: Balancer | undefined;
  readonly #sheet = new FigureSheet();
  readonly #counts = new TransactionCounts();
  #hasFollowedConfig = false;
  readonly #owns = (topicId: Uuid, partition: number): boolean =>
    this.#ownership.ownerOf(topicId, partition) === this.#options.index;

  constructor(options: ReactorOptions) {
    this.#options = options;
    const { broker: { node }, ports: { clock }, diagnostics: { logger } } = options;
    const { nodeId } = node;
    const owns = this.#owns;
    this.#ownership = new Ownership(options.initialCount);
    const warn: Warn = (message, error) => logger.error({ err: error }, message);
    this.#config = new LiveConfig(node.config, nodeId);
    const config = () => this.#config.current;
    this.#tls = this.#makeTls();
    const route = this.#routeToBrokers();
    this.#links = this.#linkBrokers(route);
    const controller = (this.#controller = this.#linkController());
    this.#feed = this.#followMetadata(warn);
    this.#creation = new TopicCreation({ controller, config, metadata: this.#feed, clock, logger });
    this.#share = this.#makeShareState();
    const { state: shareState, deadLetters } = this.#share;
    const transactions = this.#confirmTransactions();
    const confirming = { links: this.#links, transactions, counts: this.#counts };
    this.#coordinators = new OwnCoordinators({
      kinds: COORDINATOR_KINDS,
      shareState,
      config,
      clock,
      ...confirming,
      ownBroker: { nodeId, leaders: () => this.#serving.markerLeaders },
      warn,
      audit: logger.audit,
      lines: new RareLines(clock, logger, PER_RESOURCE),
      logFailed: (partition, fault) =>
        this.#data.partitions.failed(partition, fault, "coordinator"),
    });
    this.#growth = new InternalTopicGrowth({ nodeId, owns, config, controller, clock, logger });
    this.#data = new DataPlane({
      reactor: options,
      route,
      config,
      owns,
      isGathered: () => this.isGathered,
      links: this.#links,
      controller,
      transactions,
      shareState,
      deadLetters,
      coordinators: this.#coordinators,
    });
    this.#serving = this.#serve();
    this.#hanging = this.#resolveHanging();
    this.#balancer = this.#balance();
  }

  #confirmTransactions(): TransactionEntryOptions {
    const config = (): ResolvedConfig => this.#config.current;
    const image = (): ClusterImage => this.#feed.image;
    const { clock } = this.#options.ports;
    const membership = new TransactionMembership({
      config,
      image,
      clock,
      links: this.#links,
      nodeId: this.#options.broker.node.nodeId,
      coordinators: () => this.#serving.coordinators,
    });
    return {
      ask: async (question: MembershipQuestion) => {
        const error = await membership.ask(question);
        if (error !== "NONE") this.#counts.unconfirmedTransactions++;
        return error;
      },
      isEnabled: () => config().value("transaction.partition.verification.enable"),
    };
  }

  #makeShareState(): ShareStateServices {
    const { broker, ports, diagnostics } = this.#options;
    return new ShareStateServices({
      nodeId: broker.node.nodeId,
      config: () => this.#config.current,
      image: () => this.#feed.image,
      links: this.#links,
      creation: this.#creation,
      coordinators: () => this.#serving.coordinators,
      logOf: (ref) => this.#data.readableLog(ref),
      clock: ports.clock,
      logger: diagnostics.logger,
    });
  }

  #serve(): Serving {
    return new Serving({
      reactor: this.#options,
      config: () => this.#config.current,
      tls: this.#tls,
      data: this.#data,
      ownership: this.#ownership,
      coordinators: this.#coordinators,
      metadata: this.#feed,
      controller: this.#controller,
      creation: this.#creation,
      share: this.#share,
      links: this.#links,
    });
  }

  #balance(): Balancer | undefined {
    return balancerOf(this.#options, {
      config: this.#config,
      tls: this.#tls,
      ownership: this.#ownership,
      image: () => this.#feed.image,
      moves: this.#serving.moves,
    });
  }

  #resolveHanging(): HangingTransactionResolver {
    const { broker, ports, diagnostics } = this.#options;
    return new HangingTransactionResolver({
      nodeId: broker.node.nodeId,
      config: () => this.#config.current,
      image: () => this.#feed.image,
      links: this.#links,
      partitions: () => this.#data.partitions.all(),
      service: this.#data.service,
      coordinators: this.#serving.coordinators,
      counts: this.#counts,
      clock: ports.clock,
      logger: diagnostics.logger,
    });
  }

  #linkController(): ControllerLink {
    const { broker: { node }, ports: { clock }, main, shared: { fedEndOffset } } = this.#options;
    return new ControllerLink({
      clock,
      connect: main.connectController,
      clientId: `broker-${node.nodeId}`,
      timeoutMs: node.config.value("request.timeout.ms"),
      hasGroupDenials: (principal) => this.#serving.hasGroupDenials(principal),
      caughtUp: () => this.#caughtUp(fedEndOffset?.() ?? this.#feed.newest.endOffset),
    });
  }

  #routeToBrokers(): NodeRoute {
    const { broker, ports, diagnostics: { logger, counters } } = this.#options;
    const config = (): ResolvedConfig => this.#config.current;
    return brokerRoute(broker, { ...ports, logger, counters, config, tls: this.#tls });
  }

  #makeTls(): ThreadTls<ResolvedConfig> {
    const { broker, index, ports, diagnostics } = this.#options;
    return new ThreadTls({
      uses: nodeTls(broker.node),
      role: "broker",
      isQuiet: index > 0,
      config: () => this.#config.current,
      lookedUp: () => this.#config.lookedUp(),
      files: ports.files,
      clock: ports.clock,
      logger: diagnostics.logger,
      counters: diagnostics.counters,
    });
  }

  #linkBrokers(route: NodeRoute): ConnectedBrokers {
    const { broker: { node }, ports: { clock, random } } = this.#options;
    const limits = setupLimits(node.config);
    return new ConnectedBrokers({
      nodeId: node.nodeId,
      listener: node.interBrokerListener,
      broker: (id) => this.#feed.image.brokers.get(id),
      clock,
      ...route,
      transport: limitedTransport(route.transport, { clock, random, limits }),
      connectSelf: () => this.#serving.connectSelf(),
    });
  }

  #followMetadata(warn: Warn): MetadataFeed {
    const { broker: { node, incarnationId }, ports, shared } = this.#options;
    const { applied, stepped } = shared;
    return new MetadataFeed({
      clock: ports.clock,
      stepped,
      apply: async (image) => {
        // Read from its beginning, the log tells of topics that were deleted long ago: the replicas
        // of those that have their names today must not make way for them.
        if (image.brokers.get(node.nodeId)?.incarnationId !== incarnationId) return;
        const indexing = this.#serving.prepareAcls(image);
        if (indexing !== undefined) await indexing;
        this.#followConfig(image);
        this.#links.follow(image);
        void this.#controller.followEpoch(image.epoch);
        this.#serving.follow(image);
        await this.#data.apply(image);
        if (image.topics !== this.#feed.image.topics) this.#ownership.prune(image);
        this.#coordinators.apply(image);
        this.#growth.follow(image);
      },
      applied: (endOffset) => {
        this.#serving.followUsers();
        applied(endOffset);
      },
      warn,
    });
  }

  #followConfig(image: ClusterImage): void {
    const before = this.#hasFollowedConfig ? this.#config.stored : undefined;
    this.#hasFollowedConfig = true;
    // All reactors see the same changes, so only the first one logs them.
    if (!this.#config.follow(image) || this.#options.index !== 0) return;
    const { logger } = this.#options.diagnostics;
    for (const line of dynamicConfigWarnings(before, this.#config.stored)) logger.warn(line);
  }

  /** Whoever was told of a change finds it on every connection, whichever reactor takes it. */
  async #caughtUp(endOffset: number): Promise<void> {
    await this.#feed.until(endOffset);
    await this.#options.shared.appliedByAll?.(endOffset);
  }

  /** Committed batches of the metadata log, in order, each once. */
  follow(bytes: Uint8Array, endOffset: number): void {
    this.#feed.follow(bytes, endOffset);
  }

  /** Everything that was committed below the batches that follow. */
  restore(snapshot: MetadataSnapshot): void {
    this.#feed.restore(snapshot);
  }

  /** As `MetadataFeed.startFrom`. */
  startFrom(snapshot: MetadataSnapshot): void {
    this.#feed.startFrom(snapshot);
  }

  /** Accepts connections. Throws Fault "in use" or "configuration"; may then be called again. */
  async listen(places: readonly ListenerPlace[], inherited?: InheritedConfig): Promise<void> {
    const { index, initialCount, broker, ports, shared, diagnostics } = this.#options;
    // No response has waited for a spare reactor so far, so it may lack an acknowledged ACL change.
    if (index >= initialCount) await this.#feed.until(shared.fedEndOffset?.() ?? 0);
    // All reactors have opened theirs by now.
    const budget = new TurnBudget(ports.clock);
    await budget.run(forgetOthers(broker.directories, this.#feed.image, this.#owns));
    const startup = await this.#config.startup(inherited);
    const warnings = index === 0 ? storedReferenceWarnings(this.#config.current) : [];
    for (const warning of warnings) diagnostics.logger.warn(warning);
    await this.#serving.open(places, startup);
    this.#hanging.start();
    this.#balancer?.start();
  }

  /** As `ReactorHandle.suspendMoves`. */
  async suspendMoves(): Promise<void> {
    await this.#balancer?.suspend();
  }

  resumeMoves(): void {
    this.#balancer?.resume();
  }

  /** Whether this reactor has the partitions of all others. */
  get isGathered(): boolean {
    return this.#balancer?.isGathered === true;
  }

  /** The number of calls that it has made on other reactors. */
  get crossings(): number {
    return this.#serving.crossings;
  }

  /** Those that it owns. */
  get partitions(): Iterable<Replica> {
    return this.#data.partitions.all();
  }

  /** Another number when `checkpoints` would tell something else of a directory. */
  checkpointMark(): number {
    const { partitions } = this.#data;
    partitions.checkDirectories();
    return partitions.checkpointMark();
  }

  /** What its partitions in one log directory have to write down. */
  checkpoints({ id }: LogDirectory): Promise<CheckpointLines> {
    const { partitions } = this.#data;
    partitions.checkDirectories();
    return checkpointLines(partitions.checkpointedIn(id), this.#options.ports.clock);
  }

  /** After `stop`: what the next start is to know of the logs in a log directory. */
  closedLogs({ id }: LogDirectory): string {
    return this.#data.partitions.closedLogs(id);
  }

  /** For metrics. `knownMark`: of the partitions that whoever asks knows already. */
  async figures(knownMark: number): Promise<ReactorFigures> {
    const { clock } = this.#options.ports;
    const transactions = await transactionFigures(
      this.#coordinators.committedOf(TRANSACTIONS),
      clock,
    );
    const moves = this.#balancer?.totals ?? NO_BALANCER;
    const { shareSessions } = this.#serving;
    const counts = () => ({ ...this.#counts, ...this.#share.counts, ...shareSessions.totals() });
    const others = { ...transactions, ...moves, metadataLoadErrors: this.#feed.errors };
    const totals = () => ({ ...this.#data.totals(), ...counts(), ...others });
    const sheet = this.#sheet;
    return await reactorFigures(this.#data.partitions, { sheet, knownMark, clock, totals });
  }

  /** For metrics: of the groups that it coordinates. */
  groupFigures(): Promise<GroupFigures> {
    const services = { clock: this.#options.ports.clock, shareState: this.#share.state };
    return groupFigures(this.#coordinators.committedOf(GROUPS), services);
  }

  groupCounts(): Promise<GroupCount[]> {
    return groupCounts(this.#coordinators.committedOf(GROUPS), this.#options.ports.clock);
  }

  get probes(): ReactorProbes {
    return reactorProbes(this.#data.partitions, this.#serving, this.#options.ports.clock);
  }

  get registryLink(): Serving["registryLink"] {
    return this.#serving.registryLink;
  }

  /** Mistakes of ours that requests have met. */
  get bugs(): number {
    return this.#serving.bugs;
  }

  /** Takes no more connections, and answers what was asked. */
  async stopListening(): Promise<void> {
    this.#hanging.stop();
    this.#balancer?.stop();
    // Some requests would otherwise wait, for example for the next rebalance.
    this.#data.features.close();
    this.#share.stop();
    await this.#serving.close();
  }

  /** Closes the logs in order. After `stopListening`. */
  async stop(): Promise<void> {
    this.#growth.stop();
    this.#tls.close();
    await this.#data.stop();
    this.#serving.destroy();
    this.#links.close();
    await this.#controller.close();
  }
}
