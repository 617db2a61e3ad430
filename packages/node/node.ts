// Starts and stops a node: its directories, its threads, and the broker that registers for all of
// them. Only this file and threads.ts know how many threads there are.

import { resolve } from "node:path";
import { addressText, type Fault, systemClock, systemClockWatch } from "@odradek/base";
import { BrokerEpoch } from "@odradek/broker";
import { type PooledJobs, pooledJobs } from "@odradek/broker/reactors/jobs";
import { CompactionShare } from "@odradek/log/compaction/share";
import { describeFallbacks } from "@odradek/native";
import { trimMemory } from "@odradek/native/process/trim";
import { addonObstacle } from "@odradek/protocol/native";
import {
  checkLogins,
  checkRoutes,
  type LookUp,
  type NodeConfig,
  type NodeConfigSources,
  readNodeConfig,
} from "@odradek/metadata/configs/mod";
import { readObjectStore } from "@odradek/metadata/configs/node/object_store";
import { securityNearMisses } from "@odradek/metadata/configs/security/near_misses";
import { checkRestrictions } from "@odradek/metadata/configs/security/restrictions/check";
import {
  collectAtRest,
  createLogger,
  KeptLog,
  type KeptLogState,
  type LogFormat,
  type LoggingOptions,
  LogLevels,
  type Logger,
  queuedLogOutput,
} from "@odradek/network";
import { AUDIT_LOGGER } from "@odradek/network/log_levels";
import { lineQueueMemory } from "@odradek/network/output/line_queue";
import { metricsReceiver } from "./client_metrics/receiver.ts";
import { ClockHistoryFile } from "./clock_history.ts";
import { tuneCollector } from "./collector.ts";
import { composeNode } from "./compose.ts";
import {
  heapBytes,
  type Hosts,
  initialReactorCount,
  mayGather,
  reactorCount,
} from "./hosts.ts";
import type { HttpServices } from "./http/http_services.ts";
import { configuredServices } from "./http/services.ts";
import { reserveSharedPorts } from "./shared_ports.ts";
import type { AuditFile } from "./logging/audit_file.ts";
import { followLevelsFile } from "./logging/levels_file.ts";
import { LogWriters } from "./logging/log_writers.ts";
import { heapLimits } from "./memory/heap_limits.ts";
import { memoryBytes, SMALL_NODE_BYTES } from "./memory/limit.ts";
import { describePlan, type MemoryPlan, planMemory } from "./memory/plan.ts";
import { threadAdmission } from "./memory/thread_admission.ts";
import { standstills } from "./metrics/health.ts";
import { listenForMetrics } from "./metrics/listener.ts";
import { listenForState } from "./state/state_listener.ts";
import { toldParts } from "./metrics/told_parts.ts";
import type { MainCalls } from "./parts.ts";
import { type NodePorts, systemPorts } from "./ports.ts";
import { prepare, type Prepared, storedReplicas } from "./prepare.ts";
import { type ReactorRings, reactorRings } from "./reactor_ways.ts";
import { keepLastWords, keepStop, keepUncaught } from "./report/last_words.ts";
import { type NodeReports, reportsOf } from "./report/node_reports.ts";
import { logDescriptorsMax } from "./resources.ts";
import { checkKeytabs } from "./security/keytabs.ts";
import { startThreads, threadNames, type Threads, type ThreadsOptions } from "./threads.ts";
import type { NodeStorage } from "./tiered/node_storage.ts";
import { type Told, toldOf } from "./told.ts";
import { exitDespiteBlockedThreads, systemHost } from "./watchdog/system_host.ts";
import { THREAD_STALL_MS } from "./watchdog/watchdog.ts";
import { watchDisks } from "./volumes/failed_disks.ts";
import { probeFileSystems } from "./volumes/file_system_probe.ts";
import { makePrivate } from "./volumes/private_directory.ts";

export interface NodeOptions {
  readonly hosts: Hosts;
  readonly sources: NodeConfigSources;
  /** Resolves config provider references in dynamic configs. Absent: they stay unresolved. */
  readonly lookUp?: LookUp;
  readonly isTerminal: boolean;
  /** Called when a thread or an invariant has failed, and the process must exit. */
  readonly died: (thread: string, cause: unknown) => void;
  /** Called when the node cannot continue, and the process must exit. */
  readonly halted: (cause: Fault) => void;
}

export interface RunningNode {
  readonly config: NodeConfig;
  readonly clusterId: string;
  readonly logger: Logger;
  /** `host:port` of each listener for clients, or without a broker, for controllers. */
  readonly addresses: readonly string[];
  /** The URL of each HTTP service, by its name. */
  readonly httpAddresses: ReadonlyMap<string, string>;
  stop(): Promise<void>;
}

const STORAGE_THREAD = "tiered-storage";

/** Makes all paths absolute, since Node grants permissions by absolute paths. */
function withAbsolutePaths(node: NodeConfig): NodeConfig {
  const logDirs = node.logDirs.map((dir) => resolve(dir));
  return { ...node, logDirs, metadataLogDir: resolve(node.metadataLogDir) };
}

/** Starts a node. Resolves when it serves clients. Throws Fault with one line and the remedy. */
export async function startNode(options: NodeOptions): Promise<RunningNode> {
  const { node: configured, warnings, notes } = readNodeConfig(
    options.sources,
    options.lookUp,
  );
  const node = withAbsolutePaths(configured);
  checkRoutes(node);
  checkRestrictions(node, options.sources.environment);
  const doubts = [
    ...checkLogins({ ...node.loginSources, config: node.config }, node.listeners),
    ...securityNearMisses(node),
  ];
  await checkKeytabs(node);
  const reactors = reactorCount(node);
  const memory = planMemory(memoryBytes(), {
    ...node,
    reactors,
    isTiered: readObjectStore(node.config) !== undefined,
    services: configuredServices(node).map(({ name }) => name),
  });
  await options.hosts.limitHeaps(heapBytes(node));
  options.hosts.expectReactors(initialReactorCount(node, reactors));
  const { logging, writers } = loggingOf(node, { isTerminal: options.isTerminal, reactors });
  const logger = createLogger({ ...logging, thread: "main" });
  for (const warning of [...warnings, ...doubts]) logger.warn(warning);
  for (const note of notes) logger.debug(note);
  logger.info(describePlan(memory));
  const fallbacks = describeFallbacks();
  if (fallbacks !== undefined) logger.info(fallbacks);
  const obstacle = addonObstacle();
  if (obstacle !== undefined) logger.info(`Using JavaScript instead of native addons: ${obstacle}`);
  if (node.roles.broker && reactors < (node.reactors ?? 0)) {
    const why = "on this platform only one thread can listen on a port";
    logger.warn(`Using one reactor instead of ${node.reactors}: ${why}`);
  }
  const uncaught = keepUncaught(logging);
  try {
    const configuredOptions = { ...options, reactors, memory, logging, writers, logger };
    const { stop, ...running } = await startConfigured(node, configuredOptions);
    const stopped = async (): Promise<void> => {
      keepStop(logging);
      await writers.drained();
    };
    const ended = (): void => uncaught[Symbol.dispose]();
    return { ...running, config: configured, stop: () => stop().then(stopped).finally(ended) };
  } catch (cause) {
    keepLastWords(logging, { thread: "main", cause });
    writers.flushSync();
    uncaught[Symbol.dispose]();
    throw cause;
  }
}

interface Configured extends NodeOptions {
  readonly reactors: number;
  readonly memory: MemoryPlan;
  readonly logging: Omit<LoggingOptions, "thread"> & { readonly kept: KeptLogState };
  readonly writers: LogWriters;
  readonly logger: Logger;
}

async function startConfigured(
  node: NodeConfig,
  options: Configured,
): Promise<Omit<RunningNode, "config">> {
  const { reactors, logging, logger } = options;
  const ports = systemPorts();
  const { files } = ports;
  const loggers = new LogLevels(logging.levels);
  const levels = await followLevelsFile(node.logging.levelsFile, { loggers, files, logger });
  const locked = (): void => KeptLog.of(logging.kept).begin();
  const startAudit = await loadAuditFile(node, options);
  const prepared = await prepare(node, { ports, reactors, logger, locked });
  const clockHistory = await ClockHistoryFile.open({
    ...ports,
    watch: systemClockWatch,
    directory: node.metadataLogDir,
    logger,
  });
  await Promise.all(prepared.watched.map(({ path }) => makePrivate(path, logger)));
  const audit = startAudit?.();
  options.writers.audit = audit?.writer;
  const { brokers, controllers } = prepared.places;
  const reservation = await reserveSharedPorts(brokers);
  const told = toldOf(node, prepared, options);
  told.metrics.audit = audit;
  const taken = [...brokers, ...controllers].map(({ address }) => address.port);
  const served = node.roles.broker ? brokers : controllers;
  const addresses = served.map(({ address }) => addressText(address));
  const who = { node: node.nodeId, addresses };
  const place = { listener: node.metricsListener, who, taken, logger };
  const services = await bindServices(node, { ...options, prepared, taken });
  const http = await listenForMetrics(told.metrics, place);
  const states = await listenForState(told.metrics, { node, who, files, logger });
  const reports = reportsOf({ node, ports, told, hosts: options.hosts });
  const halted = (cause: Fault): void => {
    keepLastWords(logging, { thread: "main", cause });
    options.writers.flushSync();
    options.halted(cause);
  };
  const starting = { ...options, ...told, halted, ports, reports, services };
  const { stop } = await startParts(node, prepared, starting);
  return {
    clusterId: prepared.clusterId,
    logger,
    addresses,
    httpAddresses: services?.urls ?? new Map(),
    stop: async () => {
      told.metrics.become("stopping");
      await stop();
      await clockHistory.close();
      audit?.recordStop();
      told.metrics.close();
      await reports.close();
      await http?.close();
      for (const state of states) await state.close();
      levels?.[Symbol.dispose]();
      reservation[Symbol.dispose]();
    },
  };
}

/** Validates the settings. Undefined: the node has no audit file, and does not load its modules. */
async function loadAuditFile(
  node: NodeConfig,
  { logging: { auditQueue: memory }, logger }: Configured,
): Promise<(() => AuditFile) | undefined> {
  if (memory === undefined) return undefined;
  const loaded = await import("./logging/audit_file.ts");
  const options = loaded.auditFileOptions(node, { memory, logger });
  return () => new loaded.AuditFile(options);
}

/** Undefined: the node has no HTTP service, and does not load their modules. */
async function bindServices(
  node: NodeConfig,
  options: Configured & { readonly prepared: Prepared; readonly taken: readonly number[] },
): Promise<HttpServices | undefined> {
  const services = configuredServices(node);
  if (services.length === 0) return undefined;
  const { HttpServices } = await import("./http/http_services.ts");
  return await HttpServices.bind(services, { ...options, node });
}

/** Undefined: tiered storage is off, and the node does not load its modules. */
async function loadStorage(
  { config }: NodeConfig,
  { clusterId }: Prepared,
  { memory, logging, logger }: Configured,
): Promise<((threads: Threads) => NodeStorage) | undefined> {
  const store = readObjectStore(config);
  if (store === undefined) return undefined;
  const { startNodeStorage } = await import("./tiered/node_storage.ts");
  const settings = { store, clusterId, logging: { ...logging, thread: STORAGE_THREAD } };
  return (threads) => startNodeStorage({ ...settings, config, threads, memory, logger });
}

async function loadMirrorMetrics(threads: Threads) {
  return (await import("./mirroring/families.ts")).mirrorMetrics(threads);
}

interface Starting extends Configured {
  readonly services: HttpServices | undefined;
  readonly ports: NodePorts;
  readonly reports: NodeReports;
}

/** Starts the quorum's replica, and the broker if the node is one. */
async function startParts(
  node: NodeConfig,
  prepared: Prepared,
  starting: Starting & Told,
): Promise<Pick<RunningNode, "stop">> {
  const { hosts, logger, metrics, counters, services, ports: { files } } = starting;
  const brokerEpoch = BrokerEpoch.none();
  const rings = reactorRings(starting.reactors);
  const jobs = jobPool(starting);
  const startStorage = await loadStorage(node, prepared, starting);
  const isTiered = startStorage !== undefined;
  const threading = { node, prepared, starting, brokerEpoch, rings, jobs, isTiered };
  const { broker, threads, watchdog, start, stop } = composeNode({
    ...starting,
    node,
    prepared,
    brokerEpoch,
    standstill: () =>
      standstills(counters, { nowMs: systemClock.monotonic(), msMax: THREAD_STALL_MS })[0],
    host: systemHost(prepared.places, rings),
    begin: (main) => startThreads(threadsOptions({ ...threading, main })),
  });
  const storage = startStorage?.(threads);
  if (storage !== undefined) metrics.include(storage);
  metrics.watch(watchdog);
  exitDespiteBlockedThreads(watchdog, probeFileSystems(prepared.watched, logger));
  // More threads may have started than there is work for: the first reactor always does.
  await hosts.dismiss();
  if (broker !== undefined) {
    watchDisks(broker, { node, prepared, halted: starting.halted });
    metrics.tellOf(toldParts({ node, broker, threads, prepared, files, logger }));
  }
  await start().catch(async (error: unknown) => {
    await storage?.stop();
    throw error;
  });
  if (broker !== undefined && services !== undefined) {
    services.start({ broker, threads });
    metrics.include(services);
  }
  if (node.config.isSet("odradek.mirror.links")) metrics.include(await loadMirrorMetrics(threads));
  // Cached code is valid only under the V8 flags with which it was stored.
  await threads.saveCodeCaches();
  trimMemory();
  const tuned = tuneCollector({ ...starting, clock: systemClock });
  metrics.become("running");
  const hasHelpers = (): boolean => jobs.hasThreads;
  const rest = collectAtRest({ clock: systemClock, trim: trimMemory, hasHelpers });
  return {
    stop: async () => {
      rest.cancel();
      await services?.close();
      await stop();
      await storage?.stop();
      tuned[Symbol.dispose]();
      // A thread cannot be joined while one of its system calls is blocked.
      if (!watchdog.mayBeBlocked) await threads.end();
    },
  };
}

function jobPool({ memory: plan, logger }: Configured): PooledJobs {
  return pooledJobs({
    threadsMax: plan.recoveryThreads,
    heapBytes: heapLimits(plan.totalBytes).helper,
    untilThreadFits: threadAdmission({ plan, logger, clock: systemClock }),
  });
}

/** Logs lines of text to a terminal, and JSON elsewhere, unless the format is configured. */
function loggingOf(
  node: NodeConfig,
  { isTerminal, reactors }: { readonly isTerminal: boolean; readonly reactors: number },
) {
  const { nodeId, logging, metadataLogDir } = node;
  const format: LogFormat = logging.format ?? (isTerminal ? "text" : "json");
  const kept = KeptLog.stateIn(metadataLogDir);
  const storage = readObjectStore(node.config) === undefined ? [] : [STORAGE_THREAD];
  const levels = LogLevels.of(
    [...threadNames(reactors), ...storage, ...configuredServices(node).map(({ name }) => name)],
    logging.rootLevel ?? (isTerminal ? "warn" : "info"),
  );
  if (isTerminal && logging.rootLevel === undefined) levels.set(AUDIT_LOGGER, "info");
  for (const [name, level] of logging.loggers) levels.set(name, level);
  // A terminal shows what somebody must know; whoever looks for a fault later wants more.
  const keepsInfo = isTerminal && logging.rootLevel === undefined;
  const output = queuedLogOutput(nodeId, format);
  const auditQueue = node.config.value("odradek.audit.log.dir") ? lineQueueMemory() : undefined;
  const shared = { levels: levels.state, kept, output: output?.memory, auditQueue };
  return {
    logging: { node: nodeId, format, keepsInfo, ...shared },
    writers: new LogWriters(KeptLog.of(kept), output?.writer),
  };
}

interface Threading {
  readonly node: NodeConfig;
  readonly prepared: Prepared;
  readonly starting: Starting & Told;
  readonly brokerEpoch: BrokerEpoch;
  readonly rings: ReactorRings;
  readonly jobs: PooledJobs;
  readonly isTiered: boolean;
  readonly main: MainCalls;
}

function threadsOptions(threading: Threading): ThreadsOptions {
  const { prepared, starting, brokerEpoch, rings, jobs, isTiered, main } = threading;
  const { clusterId, incarnationId, places, opened, watched } = prepared;
  const { hosts, sources, reactors, bounds, gauges, progress, counters, logging } = starting;
  const { directory: { path, directoryId }, wasClean } = opened.metadata;
  const { parts, compactionBytesMax } = starting.memory;
  const own = { sources, clusterId, watched };
  const initialCount = progress.reactorsInUse;
  const descriptorsMax = logDescriptorsMax(reactors);
  const directories = opened.logs;
  return {
    hosts,
    reactors,
    rings,
    jobs,
    quorum: {
      ...own,
      metadataLogDir: path,
      directoryId,
      wasClean,
      places: places.controllers,
      bounds: bounds.controller.memory,
      gauges: gauges.memory,
    },
    reactor: { ...own, incarnationId, directories, descriptorsMax, initialCount, isTiered },
    shared: {
      heapBytes: Math.min(parts.heaps, heapBytes(threading.node)),
      compactionMemory: { defaultBytes: parts.compaction, bytesMax: compactionBytesMax },
      fetcherMemory: {
        spareBytes: parts.replication / Math.max(1, reactors),
        responseBytes: parts.responses / 2 / Math.max(1, reactors),
      },
      isMemoryScarce: starting.memory.totalBytes < SMALL_NODE_BYTES,
      mayGather: mayGather(threading.node, storedReplicas(opened)),
      progress: progress.memory,
      brokerEpoch: brokerEpoch.memory,
      bounds: bounds.broker.memory,
      compactionShare: new CompactionShare().memory,
    },
    logging,
    counters,
    tellReport: starting.reports.tell,
    receiveMetrics: metricsReceiver(starting.metrics, {
      bytesMax: parts.clientMetrics,
      clock: systemClock,
      logger: starting.logger,
    }),
    died: (thread, cause) => {
      keepLastWords(logging, { thread, cause });
      starting.writers.flushSync();
      starting.died(thread, cause);
    },
    main,
  };
}
