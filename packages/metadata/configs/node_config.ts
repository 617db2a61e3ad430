// Reads and checks the configuration with which a node starts, from properties, environment and
// command line. It is pure: the caller reads the file and the environment.

import { type Address, assert, Fault, type NodeId, nodeId } from "@odradek/base";
import { isConfiguration } from "@odradek/base/texts/environment";
import { readEnvironment } from "./sources/environment.ts";
import { checkConsistency } from "./node/consistency.ts";
import { containerListeners } from "./node/container_listeners.ts";
import { bindAddress } from "./node/endpoints.ts";
import { ignoredDynamicWarnings } from "./node/ignored_dynamic.ts";
import { listenerPrefixWarnings } from "./node/listener_prefixes.ts";
import { type ListenerConfig, readListeners, type SecurityProtocol } from "./node/listeners.ts";
import { readObjectStore } from "./node/object_store.ts";
import {
  type FsyncPolicy,
  type Logging,
  type MetricsListener,
  readFsync,
  readLogging,
  readMetricsListener,
  readStateAddresses,
} from "./node/own_settings.ts";
import { type QuorumConfig, quorumWarnings, readQuorum } from "./node/quorum.ts";
import { refuseKeys } from "./node/refuse.ts";
import { readRoles, type Roles } from "./node/roles.ts";
import { unconfigured } from "./node/unconfigured.ts";
import { checkEnforced } from "./node/unenforced.ts";
import { refuseZooKeeper } from "./node/zookeeper.ts";
import { resolveConfig } from "./resolve.ts";
import type { ResolvedConfig } from "./resolved_config.ts";
import type { JaasFile } from "./security/jaas.ts";
import type { LookUp } from "./sources/look_up.ts";
import { inOrder, type NodeConfigSources, settingsOf } from "./sources/node_sources.ts";
import { allowedUrls, javaProperties, prefersIpv4 } from "./sources/java_properties.ts";
import { withoutSecrets } from "./sources/references.ts";
import type { Setting } from "./sources/setting.ts";

export interface NodeConfig {
  readonly nodeId: NodeId;
  readonly roles: Roles;
  /** Null: the node has no rack. */
  readonly rack: string | null;
  /** The addresses to bind. An empty host means every interface; port 0 means any free port. */
  readonly listeners: readonly ListenerConfig[];
  /** Whether `0.0.0.0` excludes IPv6: see `bindAddress`. */
  readonly prefersIpv4: boolean;
  /** The addresses for clients. An empty host means the one that a client has connected to. */
  readonly advertised: readonly ListenerConfig[];
  readonly controllerListenerNames: readonly string[];
  /** The security protocol for connections to controllers. */
  readonly controllerProtocol: SecurityProtocol;
  /** The name of the listener for other brokers; undefined: the node is no broker. */
  readonly interBrokerListener: string | undefined;
  readonly quorum: QuorumConfig;
  /** The log directories, of which there is at least one. */
  readonly logDirs: readonly string[];
  /** The directory of the metadata log: one of `logDirs`, or another one. */
  readonly metadataLogDir: string;
  /** The text of `cluster.id`; undefined: it is not set. */
  readonly clusterId: string | undefined;
  /** Which empty directories a start formats. "first start": only if all of them are empty. */
  readonly formats: "always" | "first start" | "never";
  /** The number of threads that own partitions; undefined: by the number of processors. */
  readonly reactors: number | undefined;
  readonly metricsListener: MetricsListener | undefined;
  /** Where the node tells its state to an operator. */
  readonly stateAddresses: readonly Address[];
  readonly fsync: FsyncPolicy;
  readonly logging: Logging;
  /** What says how clients and nodes log in, besides the keys. */
  readonly loginSources: LoginSources;
  /** False: neither a file nor the environment identifies this node, so that it uses defaults. */
  readonly isConfigured: boolean;
  /** All values by key, those above included. */
  readonly config: ResolvedConfig;
}

export interface LoginSources {
  /** Undefined: no JAAS file is named. */
  readonly jaasFile: JaasFile | undefined;
  /** URLs from which keys and tokens of OAuth may be fetched. */
  readonly allowedUrls: readonly string[];
}

export interface NodeReading {
  readonly node: NodeConfig;
  /** Warnings of one line each, to be logged at the start. */
  readonly warnings: readonly string[];
  /** Remarks of one line each, to be logged at level debug. */
  readonly notes: readonly string[];
}

/**
 * Reads and checks the configuration of a node. Throws Fault "configuration" with one line that
 * names the keys, their origin and the remedy. `lookUp`: for references that are set while the node
 * runs.
 */
export function readNodeConfig(sources: NodeConfigSources, lookUp?: LookUp): NodeReading {
  const { referenced = new Map<string, string>() } = sources;
  const shown = (message: string): string => withoutSecrets(message, referenced);
  try {
    const { node, warnings, notes } = read(sources, lookUp);
    return { node, warnings: warnings.map(shown), notes: notes.map(shown) };
  } catch (error) {
    if (!(error instanceof Fault) || referenced.size === 0) throw error;
    throw new Fault(error.kind, shown(error.message));
  }
}

function read(sources: NodeConfigSources, lookUp: LookUp | undefined): NodeReading {
  const environment = readEnvironment(sources.environment, sources.jaasFile?.text);
  const isConfigured = sources.properties !== undefined ||
    isConfiguration(environment.settings);
  const settings = gather(sources, isConfigured);
  const { config, warnings, notes } = resolveConfig(settings, lookUp);
  const doubts = checkConsistency(config);
  const roles = readRoles(config);
  readObjectStore(config);
  const id = readNodeId(config);
  const { listeners, advertised, controllerNames, controllerProtocol, interBroker, ...told } =
    readListeners(config, roles, sources.insideContainer);
  const logDirs = readLogDirs(config);
  const stack = { listeners, prefersIpv4: prefersIpv4(sources.environment) };
  checkEnforced(config, listeners);
  const metrics = readMetricsListener(config, isConfigured ? listeners : []);
  const state = readStateAddresses(config);
  const node: NodeConfig = {
    nodeId: id,
    roles,
    // The zone of a machine without one comes as an empty variable.
    rack: config.value("broker.rack") || null,
    ...stack,
    advertised,
    controllerListenerNames: controllerNames,
    controllerProtocol,
    interBrokerListener: interBroker,
    quorum: readQuorum(config, { id, roles, mayBeAlone: !isConfigured }),
    logDirs,
    metadataLogDir: config.value("metadata.log.dir") || first(logDirs),
    clusterId: config.value("cluster.id") ?? undefined,
    formats: readFormats(config, sources),
    reactors: config.value("odradek.reactors") ?? undefined,
    metricsListener: metrics && bindAddress(metrics, stack),
    stateAddresses: state.map((one) => bindAddress(one, { ...stack, listeners: state })),
    fsync: readFsync(config),
    logging: readLogging(config, environment),
    loginSources: loginSourcesOf(sources),
    isConfigured,
    config,
  };
  const all = [...javaWarnings(environment.javaOptions), ...warnings, ...doubts, ...told.warnings];
  const more = [
    ...listenerPrefixWarnings(config),
    ...quorumWarnings(config),
    ...cleanerWarnings(config),
    ...ignoredDynamicWarnings(config),
  ];
  return { node, warnings: [...all, ...more], notes };
}

/** Kafka's properties files have no `cluster.id`, whose only purpose is to format directories. */
function readFormats(config: ResolvedConfig, sources: NodeConfigSources): NodeConfig["formats"] {
  const isEnabled = config.value("odradek.format.enable");
  if (isEnabled !== null) return isEnabled ? "always" : "never";
  if (sources.properties === undefined) return "always";
  return config.value("cluster.id") === null ? "never" : "first start";
}

function loginSourcesOf({ jaasFile, environment }: NodeConfigSources): LoginSources {
  return {
    jaasFile: jaasFile && { ...jaasFile, properties: javaProperties(environment) },
    allowedUrls: allowedUrls(environment),
  };
}

/** Warns if retention or compaction is off, since topics then grow until the disk is full. */
function cleanerWarnings(config: ResolvedConfig): string[] {
  if (!config.value("odradek.log.cleanup.enable")) {
    return ["odradek.log.cleanup.enable=false: retention and compaction are off, so disks fill up"];
  }
  if (config.value("log.cleaner.enable")) return [];
  return ["log.cleaner.enable=false: compacted topics keep all records, __consumer_offsets too"];
}

/** All sources of settings, in ascending order of precedence. */
function gather(sources: NodeConfigSources, isConfigured: boolean): (readonly Setting[])[] {
  const settings = settingsOf(sources);
  const all = inOrder(settings);
  refuseZooKeeper(all);
  const given = [...all, containerListeners(all, settings.environment)];
  return isConfigured ? given : [unconfigured(given.flat())];
}

/** Set by Strimzi where its user has rules for Java's metrics. */
const JMX_EXPORTER = "KAFKA_JMX_EXPORTER_ENABLED";

function javaWarnings(variables: readonly string[]): string[] {
  const options = variables.filter((name) => name !== JMX_EXPORTER);
  const warnings = variables.includes(JMX_EXPORTER)
    ? ["spec.kafka.metricsConfig has no effect: metrics are named without its rules"]
    : [];
  if (options.length === 0) return warnings;
  const names = options.join(", ");
  const why = "these are JVM options, and Odradek runs on Node.js";
  return [...warnings, `Ignoring ${names}: ${why}`];
}

function readNodeId(config: ResolvedConfig): NodeId {
  const id = config.value("node.id");
  if (id === undefined) {
    refuseKeys(config, ["node.id"], "it is required; give each node a unique id");
  }
  return nodeId(id);
}

function readLogDirs(config: ResolvedConfig): readonly string[] {
  const key = config.value("log.dirs") === null ? "log.dir" : "log.dirs";
  const dirs = config.value("log.dirs") ?? config.value("log.dir");
  if (dirs.length === 0 || dirs.includes("")) {
    refuseKeys(config, [key], "a directory path is empty; set at least one path");
  }
  const twice = dirs.find((dir, i) => dirs.indexOf(dir) !== i);
  if (twice !== undefined) {
    refuseKeys(config, [key], `${twice} is listed twice; remove the duplicate`);
  }
  return dirs;
}

function first(dirs: readonly string[]): string {
  const [dir] = dirs;
  assert(dir !== undefined, "There is a log directory");
  return dir;
}
