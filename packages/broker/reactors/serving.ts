// What clients and other brokers reach of a reactor: its listeners, and the endpoints behind them,
// which ask the other reactors of the node for what is theirs.

import type { Socket } from "@odradek/base";
import { hasAuthorizer, LiveAuthorizer } from "@odradek/metadata/access/live_authorizer";
import { clientAuthentication, nodePrincipals } from "@odradek/metadata/access/principals";
import { checkTlsKeysUsed, type ResolvedConfig } from "@odradek/metadata/configs/mod";
import { type ClusterImage, scramLogins, shareVersion, tokenLogins } from "@odradek/metadata";
import {
  accessHooks,
  allowAll,
  ClientQuotas,
  Dispatch,
  type Hooks,
  NodeBounds,
  type Principal,
  type ScramUsers,
  ThreadBounds,
  ThreadCounters,
  type ThreadTls,
  withTokens,
} from "@odradek/network";
import { usesGroups } from "@odradek/metadata/configs/security/oauth";
import { LargeRequests } from "@odradek/network/bounds/large_requests";
import {
  type AuthenticationProblem,
  authenticationProblems,
  IGNORED_GROUP_DENIALS,
} from "@odradek/network/security/sasl/health";
import { TurnBudget } from "../calls/turn_budget.ts";
import { auditedOnBroker } from "../features/audit/endpoints.ts";
import { LoadReporter } from "../features/balancing/load_reporter.ts";
import type { BrokerLinks } from "../cluster/broker_links.ts";
import type { ControllerLink } from "../cluster/controller_link.ts";
import { Coordinators } from "../coordinators/coordinators.ts";
import type { MarkerLeaders } from "../coordinators/driver.ts";
import type { CoordinatorService } from "../coordinators/service.ts";
import type { MetadataFeed } from "../cluster/metadata_feed.ts";
import { lazyMirrors } from "../features/mirroring/load.ts";
import { ProducerIds } from "../cluster/producer_ids.ts";
import { GROUPS } from "../groups/coordinator_kind.ts";
import { describeLogDirs, type LogDirsSource } from "../requests/describe_log_dirs.ts";
import { brokerEndpoints } from "../requests/mod.ts";
import { ProducerFloods } from "../requests/producer_floods.ts";
import type { RegistryLink } from "../features/schemas/registry_link.ts";
import { routedSchemaLog } from "../features/schemas/routed_log.ts";
import { SchemaValidation } from "../features/schemas/schema_validation.ts";
import { SessionCache } from "../sessions/session_cache.ts";
import { ShareSessions } from "../features/share/share_sessions.ts";
import type { ShareStateServices } from "../features/share/services.ts";
import type { TopicCreation } from "../cluster/topic_creation.ts";
import { TRANSACTIONS } from "../transactions/coordinator_kind.ts";
import type { DataPlane } from "./data_plane.ts";
import type { ReactorServices } from "./link/calls.ts";
import type { Served } from "./link/exchange.ts";
import { routedOver } from "./link/routed.ts";
import { type ListenerPlace, Listeners } from "./listeners.ts";
import { MoveParticipant } from "./moves/participant.ts";
import { PartitionRouter } from "./moves/partition_router.ts";
import type { MoveService } from "./moves/service.ts";
import { ShareRouter } from "./moves/share_router.ts";
import type { Ownership } from "./ownership.ts";
import type { ReactorOptions } from "./reactor_options.ts";
import { QuotaFollower } from "./quota_follower.ts";
import { relocationBy } from "./relocation.ts";
import { SelfConnections } from "./self_connections.ts";
import { StoreTasks } from "./store_tasks.ts";

export interface ServingOptions {
  readonly reactor: ReactorOptions;
  /** The newest. */
  readonly config: () => ResolvedConfig;
  readonly tls: ThreadTls<ResolvedConfig>;
  readonly metadata: MetadataFeed;
  readonly controller: ControllerLink;
  readonly links: BrokerLinks;
  readonly creation: TopicCreation;
  readonly share: ShareStateServices;
  readonly ownership: Ownership;
  /** The partitions and coordinators that this reactor owns. */
  readonly data: DataPlane;
  readonly coordinators: CoordinatorService;
}

export class Serving {
  /** The coordinators of all reactors of this broker. */
  readonly coordinators: CoordinatorService;
  readonly markerLeaders: MarkerLeaders;
  /** The part that each reactor plays in moves of partitions. */
  readonly moves: MoveService;
  readonly shareSessions: ShareSessions;
  readonly mirrors = lazyMirrors(() => ({ ...this.#options, coordinators: this.coordinators }));
  /** The number of calls that this reactor has made on others. */
  crossings = 0;
  readonly #options: ServingOptions;
  readonly #bounds: ThreadBounds;
  readonly #dispatch: Dispatch;
  readonly #quotas: ClientQuotas;
  readonly #quotaFollower: QuotaFollower;
  /** The parts of the last image that define users. */
  #users: Pick<ClusterImage, "scramUsers" | "configs"> | undefined;
  readonly #listeners: Listeners;
  readonly #self: SelfConnections;
  readonly #sessions: SessionCache;
  readonly #schemas: SchemaValidation;
  readonly #storeTasks: StoreTasks;
  #authorizer: LiveAuthorizer | undefined;

  constructor(options: ServingOptions) {
    this.#options = options;
    this.#storeTasks = new StoreTasks(options);
    this.#schemas = this.#makeSchemaValidation();
    const { broker, ports, shared, neighbours, diagnostics } = options.reactor;
    const { node } = broker;
    const { transport, lookup, files, clock, random } = ports;
    const { logger } = diagnostics;
    this.#bounds = new ThreadBounds(clock, logger, shared.bounds ?? NodeBounds.of());
    const quotas = (this.#quotas = new ClientQuotas(this.#bounds.node.usage, clock));
    this.#quotaFollower = new QuotaFollower({ quotas, lookup, logger });
    this.#sessions = new SessionCache({
      clock,
      random,
      slots: node.config.value("max.incremental.fetch.session.cache.slots"),
      bounds: this.#bounds,
      others: {
        surrender: (sessionId, owner) => services.sessions.surrender(sessionId, owner),
        giveSlot: (isFollower, size) => services.sessions.giveSlot(isFollower, size),
      },
      reactor: options.reactor.index,
      reactors: neighbours.length,
    });
    this.shareSessions = this.#makeShareSessions(() => services);
    const services = this.#reachAll();
    this.coordinators = services.coordinators;
    this.markerLeaders = markerLeadersOf(services, options.metadata);
    this.moves = services.moves;
    const relocation = relocationBy(options.reactor, services.connections, options.ownership);
    this.#dispatch = this.#makeDispatch(services, relocation !== undefined);
    this.#listeners = new Listeners({
      node,
      config: options.config,
      tls: options.tls,
      dispatch: this.#dispatch,
      bounds: this.#bounds,
      transport,
      lookup,
      gss: options.reactor.ports.gss,
      files,
      clock,
      random,
      logger,
      scramUsers: this.#scramUsers(),
      reactors: shared.reactorsInUse,
      relocation,
      quotas,
    });
    this.#self = new SelfConnections({ node, dispatch: this.#dispatch, clock, logger });
    this.mirrors.holdCleanup();
    if (options.reactor.index === 0) {
      options.data.features.attach("balancing", this.#makeLoadReporter(services));
    }
  }

  /** Mistakes of ours that requests have met. */
  get bugs(): number {
    return this.#dispatch.bugs;
  }

  get registryLink(): RegistryLink {
    const { metadata, ...parts } = this.#options;
    const { logger } = parts.reactor.diagnostics;
    const log = routedSchemaLog({ ...parts, logger, image: () => metadata.image });
    return { log, validation: this.#schemas };
  }

  /** Applies the quotas and features in an image. */
  follow(image: ClusterImage): void {
    this.#quotaFollower.follow(image);
    if (shareVersion(image) === 0) this.shareSessions.closeAll();
  }

  /** Call it once an image is applied. */
  followUsers(): void {
    const { scramUsers, configs } = this.#options.metadata.image;
    if (scramUsers === this.#users?.scramUsers && configs === this.#users.configs) return;
    this.#users = { scramUsers, configs };
    this.#listeners.closeRemovedUsers();
  }

  /** Takes connections from now on. Fault "in use". */
  async open(places: readonly ListenerPlace[], startup: ResolvedConfig): Promise<void> {
    if (this.#options.reactor.ports.tiered !== undefined) await this.#storeTasks.start();
    // If only some listeners open, their requests still need connections to this broker.
    await this.#listeners.open(places, startup).finally(() => this.#self.open());
    if (startup.value("odradek.mirror.links").length > 0) await this.mirrors.start();
  }

  /** Opens a connection of this broker to itself. Throws Fault "network" if it does not listen. */
  connectSelf(): Socket {
    return this.#self.connect();
  }

  clientTotals(): ReturnType<Listeners["clientTotals"]> {
    return this.#listeners.clientTotals();
  }

  /** Takes no more connections, and answers what was asked. */
  async close(): Promise<void> {
    await Promise.all([this.#listeners.close(), this.#self.close()]);
  }

  destroy(): void {
    this.#self.destroy();
    this.#listeners.destroy();
  }

  #makeLoadReporter({ partitions }: ReactorServices): LoadReporter {
    const { reactor, config, metadata, controller } = this.#options;
    const { broker, ports, shared, diagnostics } = reactor;
    const source: LogDirsSource = {
      nodeId: broker.node.nodeId,
      image: () => metadata.image,
      partitions,
      logDirs: { all: broker.directories, space: (path) => ports.files.space(path) },
      clock: ports.clock,
    };
    return new LoadReporter({
      ...source,
      describe: () => describeLogDirs(source, { topics: null }),
      brokerEpoch: shared.brokerEpoch,
      config,
      controller,
      clock: ports.clock,
      logger: diagnostics.logger,
    });
  }

  #scramUsers(): ScramUsers {
    const { reactor, config, metadata } = this.#options;
    const image = (): ClusterImage => metadata.image;
    const secret = config().value("delegation.token.secret.key");
    const tokens = tokenLogins(image, { secret, now: () => reactor.ports.clock.now() });
    return withTokens(scramLogins(image, reactor.broker.clusterId), tokens);
  }

  #makeSchemaValidation(): SchemaValidation {
    const { reactor, metadata, config } = this.#options;
    return new SchemaValidation({
      config,
      image: () => metadata.image,
      clock: reactor.ports.clock,
    });
  }

  #makeShareSessions(services: () => ReactorServices): ShareSessions {
    const { reactor, config } = this.#options;
    return new ShareSessions({
      reactor: reactor.index,
      all: () => services().shareSessions,
      shares: () => services().shares,
      sessionsMax: () => config().value("group.share.max.share.sessions"),
    });
  }

  #makeDispatch(
    { partitions, shares, coordinators, backup, mirrors }: ReactorServices,
    doConnectionsMove: boolean,
  ): Dispatch {
    const { reactor, config, metadata, controller, creation, share } = this.#options;
    const { broker, shared, heapBytes } = reactor;
    const { files, clock, random, tiered } = reactor.ports;
    const { fatal, tellReport, receiveMetrics } = reactor.main;
    const { nodeId, interBrokerListener } = broker.node;
    const { logger, loggers, counters } = reactor.diagnostics;
    const image = () => metadata.image;
    const hooks = this.#makeHooks();
    const own = brokerEndpoints({
      nodeId,
      clusterId: broker.clusterId,
      get config() {
        return config();
      },
      checkListeners: async (altered, keys) => {
        checkTlsKeysUsed(broker.node, config(), altered);
        await this.#options.tls.check(altered, keys);
      },
      image,
      partitions,
      reader: () => this.#options.data.remoteReader,
      sessions: this.#sessions,
      shares,
      shareSessions: this.shareSessions,
      ...(doConnectionsMove && { ownerOf: this.#options.ownership.ownerOf }),
      groups: new Coordinators(GROUPS, { service: coordinators, image }),
      transactions: new Coordinators(TRANSACTIONS, { service: coordinators, image }),
      controller,
      producerIds: new ProducerIds({ nodeId, controller, image, brokerEpoch: shared.brokerEpoch }),
      creation,
      links: this.#options.links,
      shareState: share.state,
      shareCoordinators: share.local,
      schemas: this.#schemas,
      floods: new ProducerFloods(this.#bounds),
      sessionEndMs: shared.sessionEndMs,
      hooks,
      ...this.#securityServices(),
      quotas: this.#quotas,
      loggers,
      counters,
      logger,
      logDirs: { all: broker.directories, space: (path: string) => files.space(path) },
      clock,
      random,
      bounds: this.#bounds,
      rejectingLimits: () => this.#bounds.rejectingLimits(),
      ...{ tellReport, receiveMetrics, tiered, backup, mirrors, heapBytes },
    });
    const all = auditedOnBroker(own, { image, logger, interBrokerListener });
    const endpoints = reactor.interpose === undefined ? all : all.map(reactor.interpose);
    const { connectionEnded } = this.shareSessions;
    const limits = { quotas: this.#quotas, largeRequests: new LargeRequests(this.#bounds, clock) };
    return new Dispatch({ endpoints, hooks, logger, fatal, counters, connectionEnded, ...limits });
  }

  #securityServices() {
    const { broker, diagnostics } = this.#options.reactor;
    return {
      nodePrincipals: () => nodePrincipals(broker.node),
      clientAuthentication: (config: ResolvedConfig) => clientAuthentication(broker.node, config),
      aclIndex: () => this.#authorizer?.index(),
      authenticationProblems: (): AuthenticationProblem[] => {
        const threads = diagnostics.nodeCounters?.map((memory) => new ThreadCounters(memory));
        const { listeners, config } = broker.node;
        const problems = authenticationProblems(listeners, threads ?? [this.#dispatch.counters]);
        const [denial] = this.#authorizer?.index().groupDenials ?? [];
        return denial && !usesGroups(config) ? [...problems, IGNORED_GROUP_DENIALS] : problems;
      },
    };
  }

  /** Whether a principal could gain a permission if its groups were ignored. */
  hasGroupDenials(principal: Principal): boolean {
    const { acls } = this.#options.metadata.image;
    return this.#authorizer?.hasGroupDenials(principal) ?? acls.size > 0;
  }

  /** Without an authorizer nothing is asked, which costs nothing. */
  #makeHooks(): Hooks {
    const {
      reactor: {
        broker: {
          node: { config },
        },
        diagnostics,
      },
      metadata,
    } = this.#options;
    if (!hasAuthorizer(config)) return allowAll;
    const { logger, counters } = diagnostics;
    // A reactor listens when it has applied the registration of its broker, which comes after all
    // ACLs that were there before.
    this.#authorizer = new LiveAuthorizer({
      config,
      image: () => metadata.image,
      isLoaded: () => true,
    });
    return accessHooks(this.#authorizer, { lines: logger.access, counters });
  }

  /** Indexes the ACLs of the next image. Returns a promise only if that takes several turns. */
  prepareAcls(image: ClusterImage): void | Promise<void> {
    const steps = this.#authorizer?.prepare(image);
    const { ports, shared } = this.#options.reactor;
    // With `runSliced`, all further metadata would wait behind the long requests of clients.
    return steps && new TurnBudget(ports.clock, shared.stepped).run(steps);
  }

  /** Its own partitions and sessions, and by way of the neighbours all others. */
  #reachAll(): ReactorServices {
    const { reactor, metadata, data, ownership, coordinators } = this.#options;
    const {
      index,
      neighbours,
      shared: { reactorsInUse: inUse },
    } = reactor;
    const { clock } = reactor.ports;
    const own: Served = {
      metadata: {
        get endOffset() {
          return metadata.image.endOffset;
        },
        until: (endOffset) => metadata.until(endOffset),
      },
      partitions: data.service,
      sessions: this.#sessions,
      shares: data.shares,
      shareSessions: this.shareSessions,
      moves: new MoveParticipant({
        ownership,
        router: () => router,
        data,
        metadata,
        neighbours,
        clock,
      }),
      coordinators,
      backup: this.#storeTasks.backupService,
      mirrors: this.mirrors,
      connections: { take: (connection) => this.#listeners.take(connection) },
    };
    for (const neighbour of neighbours) neighbour?.serve(own);
    const services = routedOver(
      neighbours.map((neighbour) => neighbour ?? own),
      { own: index, ownerOf: ownership.ownerOf, inUse, crossed: () => this.crossings++ },
    );
    const all = services.partitions;
    const router: PartitionRouter = new PartitionRouter({
      index,
      ownership,
      own: data.service,
      others: neighbours.map((neighbour) => neighbour?.partitions),
      all,
    });
    const routes = { index, ownership, moves: router, own: data.shares, all: services.shares };
    const shares = new ShareRouter(routes);
    const queryAll: CoordinatorService["queryAll"] = (topic, query) =>
      router.betweenMoves(() => services.coordinators.queryAll(topic, query));
    const routed = { partitions: router, coordinators: { ...services.coordinators, queryAll } };
    return neighbours.length === 1 ? own : { ...services, ...routed, shares };
  }
}

function markerLeadersOf(services: ReactorServices, metadata: MetadataFeed): MarkerLeaders {
  const options = { service: services.coordinators, image: () => metadata.image };
  return { partitions: services.partitions, groups: new Coordinators(GROUPS, options) };
}
