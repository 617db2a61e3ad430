// This node's part of the metadata quorum: the metadata log, the raft core, the controller, and the
// listeners by which other nodes reach them. `quorum_parts.ts` creates the parts. Here they start
// and stop. `main.ts` runs one replica on the quorum thread.

import { type Bug, Fault, METADATA_TOPIC, type Socket } from "@odradek/base";
import {
  EXTENSIONS_FEATURE,
  scramLogins,
  tokenLogins,
  unsupportedFeatures,
} from "@odradek/metadata";
import { checkTlsKeysUsed, LiveConfig, type ResolvedConfig } from "@odradek/metadata/configs/mod";
import { ClientQuotas, NodeBounds, RareLines, withTokens } from "@odradek/network";
import { LargeRequests } from "@odradek/network/bounds/large_requests";
import { ThreadBounds } from "@odradek/network/bounds/thread_bounds";
import { ControllerRegistration } from "@odradek/protocol/messages/controller_registration";
import { decideRegisterController } from "./decide/register_controller.ts";
import { controllerHooks } from "./requests/access.ts";
import type { ControllerPlace, MetadataReplicaOptions } from "./configured_parts.ts";
import type { Controller } from "./controller.ts";
import { tellLeaderWaits } from "./leader_wait.ts";
import { ControllerListeners } from "./listeners.ts";
import { ledQuorum } from "./quorum/led.ts";
import { KRAFT_VERSIONS, otherVotersFault } from "./quorum/first_voters.ts";
import { memberOf } from "./quorum/member.ts";
import { keepOwnVote } from "./quorum/own_vote.ts";
import { takeOwnVoteStep } from "./quorum/own_vote_request.ts";
import { newestUsers } from "./snapshots/stored_users.ts";
import { PartitionCounts } from "./gauges/partition_counts.ts";
import type { QuorumGauges } from "./gauges/quorum_gauges.ts";
import { PartitionChanges } from "./partition_changes.ts";
import { openParts, type Parts } from "./quorum_parts.ts";
import { controllerFeatures, registerController } from "./registration.ts";
import { activeController } from "./requests/active_controller.ts";
import { controllerDispatch, type ControllerServices, localDispatch } from "./requests/mod.ts";
import type { ActiveController } from "./requests/relayed.ts";

/** A request looks for the controller for this part of the time that its broker waits. */
const LOOKING_PART = 0.75;

export class MetadataReplica {
  readonly #options: MetadataReplicaOptions;
  readonly controller: Controller;
  readonly #parts: Parts;
  readonly #lines: RareLines;
  readonly #partitionCounts: PartitionCounts;
  readonly #config: LiveConfig;
  readonly #listeners: ControllerListeners;
  readonly #stopping = new AbortController();
  #registered: Promise<void> = Promise.resolve();
  #voting: Promise<void> = Promise.resolve();
  #waiting: Promise<void> = Promise.resolve();

  private constructor(options: MetadataReplicaOptions, parts: Parts) {
    this.#options = options;
    this.controller = parts.controller;
    this.#parts = parts;
    this.#lines = new RareLines(options.clock, options.logger);
    this.#partitionCounts = new PartitionCounts(options.clock);
    this.#config = new LiveConfig(options.node.config, options.node.nodeId);
    this.#listeners = this.#makeListeners();
  }

  #makeListeners(): ControllerListeners {
    const { node, clusterId, bounds, transport, lookup, gss } = this.#options;
    const { files, clock, random, logger } = this.#options;
    const services = this.#services();
    return new ControllerListeners({
      node,
      config: () => this.#currentConfig(),
      tls: this.#parts.tls,
      dispatch: controllerDispatch(services),
      localDispatch: localDispatch(services, this.#active()),
      bounds,
      transport,
      lookup,
      gss,
      files,
      clock,
      random,
      logger,
      scramUsers: withTokens(
        scramLogins(() => newestUsers(this.controller.image, this.#parts.users), clusterId),
        tokenLogins(() => this.controller.image, {
          secret: node.config.value("delegation.token.secret.key"),
          now: () => clock.now(),
        }),
      ),
    });
  }

  #currentConfig(): ResolvedConfig {
    this.#config.follow(this.#parts.configImage());
    return this.#config.current;
  }

  /** Opens the files of the replica, which takes part only after `start`. */
  static async open(
    options: MetadataReplicaOptions,
    places: readonly ControllerPlace[],
  ): Promise<MetadataReplica> {
    return new MetadataReplica(options, await openParts(options, places));
  }

  /**
   * Resolves when other nodes can reach this one. If it is the only voter, resolves when it is the
   * active controller.
   */
  async start(places: readonly ControllerPlace[]): Promise<void> {
    const { quorum } = this.#parts;
    const { node: { nodeId: id, roles }, directoryId } = this.#options;
    // Listeners read their SASL settings once, so stored references have to be resolved by then.
    this.#config.follow(this.#parts.configImage());
    await this.#config.lookedUp();
    await this.#listeners.open(places);
    await quorum.start();
    this.#waiting = this.#tellWaits();
    if (quorum.state.voters.isOnlyVoter({ id, directoryId })) await this.controller.whenActive;
    if (roles.controller) this.#registered = this.#register();
    if (roles.controller) this.#voting = this.#vote();
  }

  /** Writes the state of the replica to the gauges that metrics read. */
  tellOf(gauges: Pick<QuorumGauges, "tell">): void {
    const { controller, fencing: { lastFailoverMs }, quorum } = this.#parts;
    const { node: { nodeId: id, roles }, directoryId } = this.#options;
    const joins = this.#joins;
    const { state, endOffset } = quorum;
    const { image, isActive } = controller;
    const partitions = roles.controller ? this.#partitionCounts.of(image) : undefined;
    const commits = controller.commitTimes.at(this.#options.clock.monotonic());
    const { uncleanElections, unreadableStates } = controller;
    const self = { id, directoryId };
    const faults = { diskStalls: quorum.disk.stalls, withheldVotes: quorum.history.withheldVotes };
    const counts = { commits, uncleanElections, unreadableStates, lastFailoverMs, ...faults };
    gauges.tell({ self, state, image, partitions, endOffset, isActive, joins, ...counts });
  }

  /** Takes a connection from another thread of this process. */
  accept(socket: Socket): void {
    this.#listeners.accept(socket);
  }

  async stop(): Promise<void> {
    const { periodic, idleRecords, snapshots, quorum, replicas, fencing } = this.#parts;
    this.#stopping.abort();
    this.#parts.tls.close();
    fencing.stop();
    periodic.stop();
    this.#parts.balancer.stop();
    idleRecords.stop();
    await this.#registered;
    await this.#voting;
    await this.#waiting;
    await this.#listeners.close();
    await snapshots.stop();
    await quorum.stop();
    await replicas.stop();
    this.#listeners.destroy();
    await snapshots.takeLast();
  }

  async #register(): Promise<void> {
    const { clock, fatal, node: { nodeId: controllerId } } = this.#options;
    const { incarnationId, endpoints } = this.#parts;
    const active = this.#active();
    await registerController({
      controllerId,
      incarnationId,
      endpoints,
      features: controllerFeatures(this.#options.node),
      image: () => this.controller.image,
      ask: async (body) => {
        const request = { api: ControllerRegistration, version: 0, body };
        if (!active.isHere()) return await active.ask(request, active.timeoutMs);
        const command = { controllerId, incarnationId, endpoints, features: body.features };
        await this.controller.decide((next) => decideRegisterController(next, command));
        return { errorCode: 0 };
      },
      clock,
      lines: this.#lines,
      signal: this.#stopping.signal,
    }).catch(fatal);
    if (this.#stopping.signal.aborted) return;
    // A controller that started with an empty log has learned the voters only now.
    const otherVoters = otherVotersFault(this.#options.node, this.#parts.quorum.state.voters);
    if (otherVoters !== undefined) return fatal(otherVoters);
    // The image is current now. The active controller does not check a controller's features.
    const unsupported = unsupportedFeatures(this.controller.image.features).join(", ");
    if (unsupported === "") return;
    const remedy = "run Kafka on this node, and downgrade the feature first";
    const what = `The cluster has finalized ${unsupported}, which this release does not support`;
    fatal(new Fault("configuration", `${what}: ${remedy}`));
  }

  /** Whether this controller makes itself a voter. */
  get #joins(): boolean {
    const { node: { roles, config } } = this.#options;
    return roles.controller && config.value("controller.quorum.auto.join.enable");
  }

  #vote(): Promise<void> {
    const { clock, clusterId, directoryId, node: { nodeId: id } } = this.#options;
    const { endpoints: all, quorum, replicas, voterChanges } = this.#parts;
    const endpoints = all.map(({ name, host, port }) => ({ name, host, port }));
    return keepOwnVote({
      self: { id, directoryId, endpoints, kraftVersions: KRAFT_VERSIONS },
      joins: this.#joins,
      voters: () => quorum.state.voters,
      hasBeenVoter: () => quorum.hasBeenVoter,
      take: (step) => takeOwnVoteStep(step, { clusterId, quorum, replicas, voterChanges }),
      clock,
      lines: this.#lines,
      signal: this.#stopping.signal,
    });
  }

  #tellWaits(): Promise<void> {
    const { clock, logger, node: { nodeId: own } } = this.#options;
    const { quorum, replicas } = this.#parts;
    return tellLeaderWaits({
      leaderId: () => quorum.leaderId,
      others: () => [...quorum.state.voters].map(({ id }) => id).filter((id) => id !== own),
      failureOf: (id) => replicas.failureOf(id),
      clock,
      logger,
      signal: this.#stopping.signal,
    });
  }

  #active(): ActiveController {
    const { clock, node: { nodeId: own, roles, config } } = this.#options;
    const { quorum, replicas } = this.#parts;
    return activeController({
      own,
      // The id of a node that is only a broker may also be that of a controller.
      mayLead: roles.controller,
      quorum,
      isConfirmed: () => quorum.history.isConfirmed,
      lacksExtensions: (id) =>
        this.controller.image.controllers.get(id)?.features.has(EXTENSIONS_FEATURE) === false,
      replicas,
      clock,
      timeoutMs: LOOKING_PART * config.value("controller.quorum.request.timeout.ms"),
    });
  }

  #services(): ControllerServices {
    const { node: { config, nodeId: own }, clusterId, clock, logger, fatal } = this.#options;
    const { controller, fencing: sessions, quorum, replicas } = this.#parts;
    const { files, directoryId, loggers, bounds, counters, tellReport } = this.#options;
    const directory = `${this.#options.metadataLogDir}/${METADATA_TOPIC}-0`;
    const self = { id: own, directoryId };
    const isController = this.#options.node.roles.controller;
    const quotas = new ClientQuotas((bounds ?? NodeBounds.of()).usage, clock);
    return {
      controller,
      clock,
      changes: new PartitionChanges(controller, quotas),
      lookup: this.#options.lookup,
      sessions,
      comparisons: this.#parts.comparisons,
      balancer: this.#parts.balancer,
      nodeId: own,
      quorum: {
        image: () => controller.image,
        leaderId: () => quorum.leaderId,
        led: () =>
          controller.isActive ? ledQuorum(quorum.currentState(), { self, clock }) : undefined,
        leadership: () => ({ leaderId: quorum.leaderId, leaderEpoch: quorum.epoch }),
        voterChanges: this.#parts.voterChanges,
        upgrade: (validateOnly) => this.#parts.voterChanges.upgrade(self, validateOnly),
        voterIds: () => [...quorum.state.voters].map(({ id }) => id),
        ...memberOf({ clusterId, nodeId: own, directoryId, quorum, replicas, files, directory }),
      },
      config,
      configImage: this.#parts.configImage,
      loggers,
      tls: {
        check: async (altered, keys) => {
          checkTlsKeysUsed(this.#options.node, this.#currentConfig(), altered);
          await this.#parts.tls.check(altered, keys);
        },
      },
      replicas,
      hooks: controllerHooks({ config, controller, quorum, isController, logger, counters }),
      logger,
      lines: this.#lines,
      largeRequests: new LargeRequests(new ThreadBounds(clock, logger, bounds), clock),
      counters,
      tellReport,
      fatal: (bug: Bug) => fatal(bug),
    };
  }
}

export type { ControllerPlace, MetadataReplicaOptions };
