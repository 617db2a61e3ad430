// The host of one reactor: a worker thread that has nothing else to do. The node's main thread
// starts it and hands it its ports.

import { omitRefusalStackTraces } from "@odradek/protocol/refusal";
import { type MessagePort, parentPort } from "node:worker_threads";
import {
  assert,
  type Bug,
  type ClockWatchState,
  systemClock,
  systemClockWatch,
  systemRandom,
  type Uuid,
} from "@odradek/base";
import { VERSION } from "@odradek/base/version";
import { CompactionShare } from "@odradek/log/compaction/share";
import { ForeignWindows } from "@odradek/log/disk/foreign_windows";
import { windowShare } from "@odradek/log/disk/windows";
import { TailRing } from "@odradek/log/reading/tail";
import { nativeDecoders } from "@odradek/native/codecs/decoders";
import { NativeZstdEncoder } from "@odradek/native/codecs/zstd_encoder";
import { acceptPending } from "@odradek/native/sockets/accept";
import { duplicate } from "@odradek/native/sockets/duplicate";
import { systemGss } from "@odradek/native/gss/system";
import { threadTimes } from "@odradek/native/process/thread_times";
import { nativeTls } from "@odradek/native/tls/engines";
import { trimMemory } from "@odradek/native/process/trim";
import { limitUnsent } from "@odradek/native/sockets/unsent";
import type { WatchedDirectory } from "@odradek/log/watch/directory_operations";
import { SYNCS_MAX } from "@odradek/log/watch/disk_watch";
import type { TimeSync } from "@odradek/log/watch/watched_file";
import type { MetadataSnapshot } from "@odradek/metadata";
import { type NodeConfigSources, readNodeConfig } from "@odradek/metadata/configs/mod";
import {
  closableCalls,
  collectAtRest,
  createLogger,
  type LoggingOptions,
  LogLevels,
  lookupAddress,
  NodeBounds,
  type NodeBoundsMemory,
  type PortCalls,
  portCalls,
  portConnector,
  startPulse,
  ThreadCounters,
} from "@odradek/network";
import { saveCodeCache } from "@odradek/network/code_cache";
import { nativeTransport } from "@odradek/network/transport";
import { useZstdEncoder } from "@odradek/protocol/records/compression";
import { Decompressor, useDecompressor } from "@odradek/protocol/records/decoding/decompressor";
import { useKernelWarnings } from "@odradek/protocol/wire/wasm";
import type { FeedMessage } from "./cluster/metadata_feed.ts";
import type { LogDirectory } from "./directories/log_directories.ts";
import { handleOf, reactorDiskWatch } from "./reactors/handle.ts";
import { jobClient } from "./reactors/jobs/client.ts";
import { ReactorLink } from "./reactors/link/link.ts";
import type { StorageLink } from "./reactors/link/storage_link.ts";
import { RingPolling } from "./reactors/ring/polling.ts";
import { portLink } from "./reactors/ring/port_link.ts";
import { LoadBoard, type LoadTotals } from "./reactors/moves/load_board.ts";
import { BALANCING } from "./reactors/moves/policy.ts";
import { BrokerEpoch, MetadataProgress } from "./reactors/progress.ts";
import { Reactor } from "./reactors/reactor.ts";
import { reactorFiles } from "./reactors/reactor_files.ts";
import type { MainThread, SharedByReactors } from "./reactors/reactor_options.ts";
import { together } from "./reactors/together.ts";
import { FetcherMemory, type FetcherMemoryLimits } from "./replication/fetcher_memory.ts";
import type { CompactionMemory } from "./partitions/topic_configs.ts";
import type { RegistryLink } from "./features/schemas/registry_link.ts";

/** What the main thread hands to a reactor's. */
export interface ReactorThreadOptions {
  readonly index: number;
  /** As `ReactorOptions.initialCount`. */
  readonly initialCount: number;
  readonly sources: NodeConfigSources;
  /** Whether the node has a storage thread. */
  readonly isTiered: boolean;
  readonly clusterId: string;
  readonly incarnationId: Uuid;
  readonly directories: readonly LogDirectory[];
  readonly watched: readonly WatchedDirectory[];
  readonly progress: SharedArrayBuffer;
  readonly brokerEpoch: SharedArrayBuffer;
  /** `loadMemory` of the node. */
  readonly loads: SharedArrayBuffer;
  /** Its share of the files that the node's logs may have open. */
  readonly descriptorsMax: number;
  /** The heap that the node's memory plan has for state that clients create. */
  readonly heapBytes: number;
  readonly compactionMemory: CompactionMemory;
  readonly fetcherMemory: FetcherMemoryLimits;
  /** As `SocketCalls.isMemoryScarce`. */
  readonly isMemoryScarce: boolean;
  /** Whether partitions may move to reactor 0 under a light load. */
  readonly mayGather: boolean;
  /** The main thread's, which has the clock steps from before this thread started. */
  readonly clockWatch: ClockWatchState;
  /** `NodeBounds` of the node. */
  readonly bounds: NodeBoundsMemory;
  /** `CompactionShare` of the node. */
  readonly compactionShare: SharedArrayBuffer;
  readonly logging: LoggingOptions;
  /** `ThreadCounters` of this thread. */
  readonly counters: SharedArrayBuffer;
  /** Those of all threads. */
  readonly nodeCounters?: readonly SharedArrayBuffer[];
  /** To the other reactors, by number; its own place is null. */
  readonly links: readonly (ReactorWay | null)[];
  readonly controller: MessagePort;
  /** Committed metadata comes in by it. */
  readonly feed: MessagePort;
  /** For a spare reactor: the metadata before the start of its feed. */
  readonly metadata?: MetadataSnapshot | undefined;
  /** One int64: everything below this offset has been sent to the feed. */
  readonly fed: SharedArrayBuffer;
}

/** This reactor's end of what connects it to another one. */
export interface ReactorWay {
  readonly port: MessagePort;
  /** For what the rings cannot do: wake a thread that sleeps, and carry what is too large. */
  readonly ringPort: MessagePort;
  /** `ringBuffer` for the hot calls, one in each direction. */
  readonly outgoing: SharedArrayBuffer;
  readonly incoming: SharedArrayBuffer;
}

/** `warn` reports each codec that falls back to slower code on this thread. */
function prepareThread(clockWatch: ClockWatchState, warn: (message: string) => void): void {
  systemClockWatch.state = clockWatch;
  useDecompressor(new Decompressor(systemClock, nativeDecoders(warn)));
  useZstdEncoder(new NativeZstdEncoder(systemClock, warn));
  useKernelWarnings(warn);
  omitRefusalStackTraces();
}

function reactorTransport(
  { config }: ReturnType<typeof readNodeConfig>["node"],
  { isMemoryScarce }: ReactorThreadOptions,
  warn: (message: string) => void,
): ReturnType<typeof nativeTransport> {
  const tls = config.value("odradek.ssl.native.enable") ? nativeTls(warn) : undefined;
  return nativeTransport({ acceptPending, limitUnsent, duplicate, tls, isMemoryScarce });
}

function host({ metadata, ...data }: ReactorThreadOptions, storage?: StorageLink): void {
  const { index, initialCount, directories, clusterId, nodeCounters } = data;
  const { node } = readNodeConfig(data.sources, (texts) => main.ask("lookUp", texts));
  const links = linkAll(data.links, new NodeBounds(data.bounds));
  const others = links.filter((link) => link !== undefined);
  const [clock, logger] = [systemClock, createLogger(data.logging)];
  const counters = new ThreadCounters(data.counters);
  prepareThread(data.clockWatch, (message) => logger.warn(message));
  const loads = new LoadBoard(data.loads, clock);
  const usage = { syncMs: 0, isGathered: (): boolean => reactor.isGathered };
  const timeSync = syncTimer(directories, counters, usage);
  const disks = reactorDiskWatch(data.watched, { index, count: links.length, node, timeSync });
  const reactor: Reactor = new Reactor({
    index,
    initialCount,
    neighbours: links,
    ...memoryOptions(data),
    broker: { node, clusterId, incarnationId: data.incarnationId, directories },
    ports: {
      files: disks.files(reactorFiles(data, { others, isGathered: usage.isGathered, logger })),
      clock,
      random: systemRandom,
      jobs: disks.jobs(jobClient(data.watched, (batch) => main.ask("runJobs", batch))),
      transport: reactorTransport(node, data, (message) => logger.warn(message)),
      lookup: lookupAddress,
      gss: systemGss,
      tiered: storage?.client,
    },
    main: mainThread(data, () => main),
    shared: { ...sharedWithAll(data), loads: () => loads.read(initialCount) },
    diagnostics: { logger, loggers: new LogLevels(data.logging.levels), counters, nodeCounters },
  });
  data.feed.on("message", (message: FeedMessage) => feed(reactor, message));
  assert(parentPort !== null, "A reactor's host runs on a thread of its own");
  const rest = collectAtRest({ clock, trim: trimMemory, ...workOf(counters) });
  const pulse = startPulse(clock, counters, () => {
    if (others.length > 0) loads.publish(index, loadTotals(reactor, counters, usage));
  });
  const handle = handleOf(reactor, directories, disks);
  const main = portCalls(parentPort, {
    ...handle,
    listen: (args: Parameters<typeof handle.listen>) => handle.listen(...args),
    figures: (knownMark: number) => reactor.figures(knownMark),
    groupFigures: () => reactor.groupFigures(),
    groupCounts: () => reactor.groupCounts(),
    ...reactor.probes,
    stop: async () => {
      rest.cancel();
      await handle.stop();
      pulse.cancel();
      for (const link of [...others, data.feed, data.controller]) link.close();
    },
    saveCodeCache,
    bugs: () => reactor.bugs,
    serveRegistry: (port: MessagePort) => serveRegistry(reactor.registryLink, port),
    connectStorage: (port: MessagePort) => storage?.connect(port),
  });
  // This needs `main`, which resolves the references in dynamic configs.
  if (metadata !== undefined) reactor.startFrom(metadata);
}

function memoryOptions(options: ReactorThreadOptions) {
  const { heapBytes, compactionMemory, mayGather } = options;
  const fetcherMemory = new FetcherMemory(systemClock, options.fetcherMemory);
  const balancing = mayGather ? BALANCING : { ...BALANCING, lightSamples: Infinity };
  return { heapBytes, compactionMemory, fetcherMemory, balancing };
}

/** During the import, `parentPort` has no listener, so it queues the main thread's calls. */
async function hostWithStorage(data: ReactorThreadOptions): Promise<void> {
  const { storageLink } = await import("./reactors/link/storage_link.ts");
  host(data, storageLink(systemClock));
}

function mainThread({ controller }: ReactorThreadOptions, main: () => PortCalls): MainThread {
  const connectController = portConnector(controller);
  return {
    connectController: () => Promise.resolve(connectController()),
    forget: together((entries) => main().ask("forget", entries)),
    startSpares: (config) => main().ask("startSpares", config),
    tellReport: (asked) => main().ask("tellReport", asked),
    receiveMetrics: (push) => main().ask("receiveMetrics", push, [push.payload]),
    fatal,
  };
}

/** Serves the thread of this node's schema registry, which gets a new port each time it starts. */
function serveRegistry({ log, validation }: RegistryLink, port: MessagePort): void {
  const registry = closableCalls(port, { ...log, invalidate: () => validation.invalidate() });
  validation.attach((claims) => registry.ask("verify", claims));
}

/** By number; its own place is empty. */
function linkAll(
  ways: ReactorThreadOptions["links"],
  { pools }: NodeBounds,
): (ReactorLink | undefined)[] {
  const windows = new ForeignWindows(windowShare(ways.length), systemClock, pools.records);
  const backlogMemory = pools.produce;
  const polling = new RingPolling(systemClock);
  const tails = { clock: systemClock, memory: new TailRing() };
  return ways.map((way) => {
    if (way === null) return undefined;
    const { port, ringPort, ...rings } = way;
    const hot = portLink({ port: ringPort, ...rings, polling, windows, tails, backlogMemory });
    return new ReactorLink(port, windows, hot);
  });
}

/** The work by which a thread decides whether to collect garbage when it is idle. */
function workOf({ requests }: ThreadCounters): { answered(): number } {
  return { answered: () => requests.answeredCount };
}

interface DiskUsage {
  /** The duration of all syncs, divided by the number that may run at once. */
  syncMs: number;
  readonly isGathered: () => boolean;
}

function loadTotals(reactor: Reactor, { requests }: ThreadCounters, usage: DiskUsage): LoadTotals {
  return {
    ...threadTimes(),
    syncs: usage.syncMs,
    requests: requests.answeredCount,
    crossings: reactor.crossings,
  };
}

function syncTimer(
  directories: readonly LogDirectory[],
  counters: ThreadCounters,
  usage: DiskUsage,
): TimeSync {
  return (path) => {
    const startMs = systemClock.monotonic();
    return () => {
      const ms = systemClock.monotonic() - startMs;
      const directory = directories.findIndex((one) => path.startsWith(`${one.path}/`));
      counters.synced(Math.max(0, directory), ms);
      usage.syncMs += ms / SYNCS_MAX;
    };
  };
}

/** What all threads of the node see. */
function sharedWithAll(
  { index, progress: memory, ...data }: ReactorThreadOptions,
): SharedByReactors {
  const progress = new MetadataProgress(memory);
  const fed = new BigInt64Array(data.fed);
  const epoch = new BrokerEpoch(data.brokerEpoch);
  return {
    reactorsInUse: () => progress.reactorsInUse,
    fedEndOffset: () => Number(Atomics.load(fed, 0)),
    applied: (endOffset: number) => progress.applied(index, endOffset),
    stepped: () => progress.stepped(index),
    appliedByAll: (endOffset: number) => progress.until(endOffset),
    drops: {
      dropped: (endOffset: number) => progress.dropped(index, endOffset),
      untilDropped: (endOffset: number) => progress.untilDropped(endOffset),
    },
    brokerEpoch: () => epoch.value,
    sessionEndMs: () => epoch.sessionEndMs,
    bounds: new NodeBounds(data.bounds),
    compactionShare: new CompactionShare(data.compactionShare),
  };
}

/** The main thread sees it, and ends the process. */
function fatal(bug: Bug): void {
  queueMicrotask(() => {
    throw bug;
  });
}

function feed(reactor: Reactor, message: FeedMessage): void {
  if ("snapshot" in message) reactor.restore(message.snapshot);
  else reactor.follow(message.bytes, message.endOffset);
}

assert(parentPort !== null, "A reactor's host runs on a thread of its own");
// The thread is there before anybody knows what it is to do; null: nothing, and it ends.
parentPort.once("message", (data: ReactorThreadOptions | null) => {
  if (data?.isTiered) void hostWithStorage(data);
  else if (data !== null) host(data);
});
parentPort.postMessage({ loadedVersion: VERSION });
