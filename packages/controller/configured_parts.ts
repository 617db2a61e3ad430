// Makes the parts of this node's replica of the metadata log as its configuration says.

import {
  type Address,
  addressText,
  type Clock,
  type Files,
  type Jobs,
  type Random,
  type Transport,
  type Uuid,
} from "@odradek/base";
import type { LoadGss } from "@odradek/base/gss";
import { type ClusterImage, type EndpointImage, hasRecordType } from "@odradek/metadata";
import {
  LiveConfig,
  type Loggers,
  type Lookup,
  type NodeConfig,
  nodeTls,
  type ResolvedConfig,
  routeToBrokers,
  routeToControllers,
  setupLimits,
} from "@odradek/metadata/configs/mod";
import {
  limitedTransport,
  type Logger,
  type NodeBounds,
  nodeRoute,
  RareLines,
  type TellReport,
  type ThreadCounters,
  ThreadTls,
} from "@odradek/network";
import {
  DEFAULT_RAFT_CONFIG,
  type RaftConfig,
  type VoterHistory,
  type VoterSet,
} from "@odradek/raft";
import { Controller, type MetadataFollower } from "./controller.ts";
import { decideBootstrap, decideBootstrapRepair } from "./decide/bootstrap.ts";
import { decideClusterMinIsr } from "./decide/cluster_min_isr.ts";
import { decideMissedElections } from "./decide/leaders.ts";
import { decideRegisterController } from "./decide/register_controller.ts";
import { ExtensionMonitor } from "./gauges/extension_monitor.ts";
import { IdleRecords } from "./idle_records.ts";
import { ReplicaLinks } from "./quorum/replicas.ts";
import { settingToCorrect } from "./quorum/refused/setting_to_correct.ts";
import { controllerFeatures } from "./registration.ts";
import { BrokerPlaces } from "./sessions/broker_places.ts";
import { Fencing } from "./sessions/fencing.ts";
import type { BootstrapState } from "./snapshots/bootstrap.ts";
import { ownIntervalMs, type SnapshotLimits } from "./snapshots/snapshots.ts";
import { uncleanElectionsText } from "./unclean_elections.ts";

export interface MetadataReplicaOptions {
  readonly node: NodeConfig;
  readonly clusterId: string;
  /** Absolute path of the directory with the metadata log. */
  readonly metadataLogDir: string;
  /** Id of that directory (`meta.properties`). */
  readonly directoryId: Uuid;
  /** Whether the last stop was in order. */
  readonly wasClean: boolean;
  readonly files: Files;
  readonly clock: Clock;
  readonly random: Random;
  /** Absent: GSSAPI is not available. */
  readonly gss?: LoadGss | undefined;
  readonly jobs: Jobs;
  readonly transport: Transport;
  /** Absent: names of hosts in bounds of connections match no address. */
  readonly lookup?: Lookup;
  /** Limits what all connections of the controller use together. Absent: nothing is limited. */
  readonly bounds?: NodeBounds;
  /** Receives the thread's counters. Absent if metrics are off. */
  readonly counters?: ThreadCounters;
  readonly logger: Logger;
  /** The log levels of this node, which requests read and change. */
  readonly loggers: Loggers;
  readonly followers: readonly MetadataFollower[];
  /** Absent: the node tells no report. */
  readonly tellReport?: TellReport;
  /** Ms that a Fetch of this node waits for records. Absent: as long as Kafka's. */
  readonly fetchMaxWaitMs?: number;
  /** Called when this node must stop. */
  readonly fatal: (error: unknown) => void;
}

/** A listener of the controller, and where others reach it. */
export interface ControllerPlace {
  readonly name: string;
  readonly securityProtocol: string;
  readonly address: Address;
  readonly advertised: Address;
}

/** The controller as it registers. */
export interface ControllerIdentity {
  readonly incarnationId: Uuid;
  readonly endpoints: readonly EndpointImage[];
}

const NO_CHANGE = { records: [], reply: undefined } as const;

export function makeController(
  { node, clusterId, clock, random, followers, fatal, logger, counters }: MetadataReplicaOptions,
  identity: ControllerIdentity,
  {
    bootstrap,
    activity,
  }: {
    readonly bootstrap: BootstrapState;
    readonly activity: (isActive: boolean) => void;
  },
): Controller {
  const { config, nodeId: controllerId } = node;
  const registration = { controllerId, ...identity, features: controllerFeatures(node) };
  const lines = new RareLines(clock, logger);
  return new Controller({
    nodeId: controllerId,
    clusterId,
    config,
    clock,
    random,
    followers,
    fatal,
    activity,
    extensions: new ExtensionMonitor(logger),
    onViolation: ({ kind, message }) => {
      counters?.violatedPolicy();
      lines.write(kind, { level: "warn", fields: {}, text: `Rejected a change: ${message}` });
    },
    onUncleanElections: (elections) => logger.warn(uncleanElectionsText(elections)),
    claims: [
      (next) => (bootstrap.needsRepair ? decideBootstrapRepair(next) : NO_CHANGE),
      (next) => decideBootstrap(next, bootstrap.formatted),
      (next) => decideClusterMinIsr(next, config),
      (next) =>
        hasRecordType(next, "RegisterControllerRecord")
          ? decideRegisterController(next, registration)
          : NO_CHANGE,
      decideMissedElections,
    ],
  });
}

export function makeIdleRecords(
  { node: { config }, metadataLogDir, files, clock, logger }: MetadataReplicaOptions,
  controller: Controller,
  endOffset: () => number,
): IdleRecords {
  const usableBytes = async () => (await files.space(metadataLogDir)).usableBytes;
  return new IdleRecords({ controller, endOffset, usableBytes, config, clock, logger });
}

/** The TLS material of the quorum thread, for its listeners and its outgoing connections. */
export function makeTls(
  options: MetadataReplicaOptions,
  image: () => ClusterImage,
): ThreadTls<ResolvedConfig> {
  const { node, files, clock, logger, counters } = options;
  const live = new LiveConfig(node.config, node.nodeId);
  const config = (): ResolvedConfig => {
    live.follow(image());
    return live.current;
  };
  const lookedUp = (): Promise<void> => {
    live.follow(image());
    return live.lookedUp();
  };
  const ports = { config, lookedUp, bootstrap: node.config, files, clock, logger, counters };
  return new ThreadTls({ uses: nodeTls(node), role: "controller", isQuiet: false, ...ports });
}

export function makeFencing(
  options: MetadataReplicaOptions,
  controller: Controller,
  tls: ThreadTls<ResolvedConfig>,
): Fencing {
  const { node, clusterId, transport, clock, logger } = options;
  const { config, roles, interBrokerListener: listener } = node;
  const limits = {
    sessionMs: config.value("broker.session.timeout.ms"),
    isEarly: roles.controller && config.value("odradek.early.fencing"),
  };
  const image = (): ClusterImage => controller.image;
  // A controller alone knows no listener of brokers, but shows them the same certificate.
  const settings = roles.broker ? routeToBrokers(node) : routeToControllers(node);
  const ports = { ...options, config: liveConfig(node, image), tls };
  const secure = settings.tls && nodeRoute(settings, ports).transport;
  const places = new BrokerPlaces({ image, clusterId, listener, transport, secure, clock });
  return new Fencing({ limits, places, controller, transport, clock, logger });
}

/** The node's configuration with the dynamic values of an image. */
export function liveConfig(
  { config, nodeId }: NodeConfig,
  image: () => ClusterImage,
): () => ResolvedConfig {
  const live = new LiveConfig(config, nodeId);
  return () => {
    live.follow(image());
    return live.current;
  };
}

export function makeReplicas(
  options: MetadataReplicaOptions,
  {
    endpoints,
    voters,
    image,
    tls,
  }: {
    readonly endpoints: readonly EndpointImage[];
    readonly voters: () => VoterSet;
    readonly image: () => ClusterImage;
    readonly tls: ThreadTls<ResolvedConfig>;
  },
): ReplicaLinks {
  const { node, clusterId, clock, random, logger } = options;
  const {
    config,
    nodeId,
    quorum,
    controllerListenerNames: [name],
  } = node;
  const ports = { ...options, config: liveConfig(node, image), tls };
  const keys = routeToControllers(node);
  const route = nodeRoute(keys, ports);
  return new ReplicaLinks({
    nodeId,
    clusterId,
    endpoints,
    bootstrap: quorum.kind === "dynamic" ? quorum.bootstrapServers : [],
    addressOf: (id) => {
      const all = voters().get(id)?.endpoints ?? [];
      return all.find((one) => one.name === name) ?? all[0];
    },
    configuredAddressOf: (id) =>
      quorum.kind === "static" ? quorum.voters.find((voter) => voter.id === id) : undefined,
    ...route,
    transport: limitedTransport(route.transport, { clock, random, limits: setupLimits(config) }),
    clock,
    random,
    timeoutMs: config.value("controller.quorum.request.timeout.ms"),
    fetchBytesMax: config.value("controller.quorum.fetch.max.bytes"),
    sliceBytesMax: config.value("controller.quorum.fetch.snapshot.max.bytes"),
    turnedAway: (by, why) => {
      const who = `Cannot authenticate with controller ${addressText(by)}: ${why.message}`;
      const setting = settingToCorrect(why, keys, ports.config());
      logger.warn(`${who}. Correct ${setting}; this node retries every second`);
    },
  });
}

export function quorumOptions(
  {
    node: { nodeId, config },
    directoryId,
    files,
    clock,
    random,
    logger,
    fatal,
    fetchMaxWaitMs,
  }: MetadataReplicaOptions,
  voters: VoterHistory,
) {
  const timing = timingOf(config, fetchMaxWaitMs);
  const waitsForVoters = config.value("odradek.quorum.wait.for.voters");
  const ports = { files, clock, random, logger };
  return { nodeId, directoryId, voters, timing, waitsForVoters, fatal, ...ports };
}

function timingOf(
  config: ResolvedConfig,
  fetchMaxWaitMs = DEFAULT_RAFT_CONFIG.fetchMaxWaitMs,
): RaftConfig {
  return {
    electionTimeoutMs: config.value("controller.quorum.election.timeout.ms"),
    fetchTimeoutMs: config.value("controller.quorum.fetch.timeout.ms"),
    electionBackoffMaxMs: config.value("controller.quorum.election.backoff.max.ms"),
    requestTimeoutMs: config.value("controller.quorum.request.timeout.ms"),
    retryBackoffMs: config.value("controller.quorum.retry.backoff.ms"),
    fetchMaxWaitMs,
  };
}

export function snapshotLimits({
  config,
  nodeId,
}: Pick<NodeConfig, "config" | "nodeId">): SnapshotLimits {
  return {
    recordBytes: config.value("metadata.log.max.record.bytes.between.snapshots"),
    growsWithSnapshot: !config.isSet("metadata.log.max.record.bytes.between.snapshots"),
    intervalMs: ownIntervalMs(config.value("metadata.log.max.snapshot.interval.ms"), nodeId),
    retentionBytes: config.value("metadata.max.retention.bytes"),
    retentionMs: config.value("metadata.max.retention.ms"),
  };
}
