// Starts the threads of a node: that of the quorum and one for each reactor, with ports between
// them.

import { MessageChannel, type MessagePort } from "node:worker_threads";
import { assert, systemClockWatch } from "@odradek/base";
import type { CheckpointEntry, ReactorHandle, ToldReactor } from "@odradek/broker";
import type { FeedMessage } from "@odradek/broker/cluster/metadata_feed";
import type { ReactorThreadOptions } from "@odradek/broker/main";
import type { PooledJobs } from "@odradek/broker/reactors/jobs";
import { loadMemory } from "@odradek/broker/reactors/moves/load_board";
import type { ReceiveMetrics } from "@odradek/broker/features/telemetry/receiver";
import type { QuorumThreadOptions } from "@odradek/controller/main";
import type { MetadataSnapshot } from "@odradek/metadata";
import {
  type LoggingOptions,
  type PortCalls,
  portCalls,
  portConnector,
  type TellReport,
  type ThreadCounters,
} from "@odradek/network";
import { saveCodeCache } from "@odradek/network/code_cache";
import type { MainCalls, NodeThreads } from "./parts.ts";
import type { HostPackage, Hosts, Start } from "./hosts.ts";
import { connectReactors, type ReactorRings } from "./reactor_ways.ts";

type Shared = Pick<
  ReactorThreadOptions,
  | "heapBytes"
  | "compactionMemory"
  | "fetcherMemory"
  | "isMemoryScarce"
  | "mayGather"
  | "progress"
  | "brokerEpoch"
  | "bounds"
  | "compactionShare"
>;
/** The options in which the reactors differ. */
type Own = "clockWatch" | "index" | "links" | "controller" | "feed" | "logging" | "counters";

export interface ThreadsOptions {
  readonly hosts: Hosts;
  /** The number of reactors; 0: the node is no broker. */
  readonly reactors: number;
  readonly rings: ReactorRings;
  /** The workers of all reactors. They are closed when the last reactor has stopped. */
  readonly jobs: PooledJobs;
  readonly quorum: Omit<
    QuorumThreadOptions,
    "local" | "followers" | "fed" | "logging" | "counters" | "clockWatch"
  >;
  readonly reactor: Omit<ReactorThreadOptions, keyof Shared | Own | "fed" | "loads">;
  /** The memory that the main thread and all reactors share. */
  readonly shared: Shared;
  /** Counters by the name of the thread. */
  readonly counters: ReadonlyMap<string, ThreadCounters>;
  readonly logging: Omit<LoggingOptions, "thread">;
  /** Called when a thread has died, with which the node ends. */
  readonly died: (thread: string, cause: unknown) => void;
  readonly main: MainCalls;
  /** Makes the node's part of a report. */
  readonly tellReport: TellReport;
  readonly receiveMetrics: ReceiveMetrics;
}

export interface ReactorThread extends ReactorHandle, ToldReactor {
  /** Transfers a port whose other end belongs to the schema registry's thread. */
  serveRegistry(port: MessagePort): Promise<void>;
  /** Transfers a port whose other end belongs to the storage thread. */
  connectStorage(port: MessagePort): Promise<void>;
  saveCodeCache(): Promise<void>;
}

export interface Threads extends NodeThreads {
  readonly reactors: readonly ReactorThread[];
  /** The number of reactors, spare ones included. */
  readonly reactorCount: number;
  /** Takes one port for each reactor. A spare reactor gets its port when it starts. */
  serveRegistry(ports: readonly MessagePort[]): Promise<void>;
  /** As `serveRegistry`, for the storage thread. */
  connectStorage(ports: readonly MessagePort[]): Promise<void>;
  /** Stores the compiled code of each kind of thread for the next start. */
  saveCodeCaches(): Promise<void>;
  /** Ends all threads. Stop them before. */
  end(): Promise<void>;
}

/** The names of the main thread and of those that it starts. */
export function threadNames(reactors: number): string[] {
  return ["main", "quorum", ...Array.from({ length: reactors }, (_, i) => `reactor-${i}`)];
}

export function startThreads(options: ThreadsOptions): Threads {
  const { reactors: count, reactor: { initialCount } } = options;
  // Without a broker, nobody would receive metadata. The first port of each pair belongs to the
  // reactor or this thread, the second to the quorum.
  const length = count === 0 ? 0 : count + 1;
  const ways = Array.from({ length }, () => new MessageChannel());
  const feeds = Array.from({ length }, () => new MessageChannel());
  const fed = new SharedArrayBuffer(8);
  const workers = new Workers(options);
  const local = ways.map(({ port2 }) => port2);
  const followers = feeds.map(({ port2 }) => port2);
  // Metadata would pile up in the ports of reactors that have not started.
  const spareFollowers = followers.splice(initialCount, count - initialCount);
  const quorum = workers.start("controller", "quorum", {
    data: { ...options.quorum, local, followers, fed, clockWatch: systemClockWatch.state },
    ports: [...local, ...followers],
  });
  const startReactor = reactorStarter(options, { workers, ways, feeds, fed });
  const reactors = Array.from({ length: initialCount }, (_, index) => startReactor(index));
  const registry = portDistributor(reactors, "serveRegistry");
  const storage = portDistributor(reactors, "connectStorage");
  const own = ways[count]?.port1;
  const connectController = own && portConnector(own);
  return {
    quorum: { start: () => quorum.ask("start"), stop: () => workers.stop(quorum) },
    reactors,
    reactorCount: count,
    spares: {
      load: async () => {
        await options.hosts.loadSpareReactors(count);
        return await quorum.ask("addFollowers", spareFollowers, spareFollowers);
      },
      create: (metadata) => {
        for (let index = initialCount; index < count; index++) {
          reactors.push(startReactor(index, metadata));
          for (const ports of [registry, storage]) ports.sendToSpare(index);
        }
      },
    },
    serveRegistry: registry.distribute,
    connectStorage: storage.distribute,
    connectController: async () => {
      assert(connectController !== undefined, "Only a broker asks the controller");
      return connectController();
    },
    follow: (broker) => followFeed(broker, feeds[count]?.port1),
    saveCodeCaches: () => saveCodeCaches(quorum, reactors[0]),
    end: async () => {
      for (const { port1 } of [...ways, ...feeds]) port1.close();
      await options.hosts.end();
    },
  };
}

/** Gives each reactor its port to a restartable thread, and keeps those of the spare reactors. */
function portDistributor(
  reactors: readonly ReactorThread[],
  call: "serveRegistry" | "connectStorage",
) {
  let current: readonly MessagePort[] = [];
  return {
    distribute: async (ports: readonly MessagePort[]): Promise<void> => {
      for (const port of current.slice(reactors.length)) port.close();
      current = ports;
      await Promise.all(ports.map((port, index) => reactors[index]?.[call](port)));
    },
    sendToSpare: (index: number): void => {
      const port = current[index];
      // The port has closed if its thread has exited. The successor sends new ones.
      if (port !== undefined) reactors[index]?.[call](port).catch(() => undefined);
    },
  };
}

function followFeed(broker: Parameters<Threads["follow"]>[0], feed?: MessagePort): void {
  feed?.on("message", (message: FeedMessage) => {
    if ("snapshot" in message) broker.restore(message.snapshot);
    else broker.follow(message.bytes, message.endOffset);
  });
}

async function saveCodeCaches(quorum: PortCalls, reactor?: ReactorThread): Promise<void> {
  saveCodeCache();
  await Promise.all([quorum.ask("saveCodeCache"), reactor?.saveCodeCache()]);
}

interface QuorumChannels {
  readonly workers: Workers;
  readonly ways: readonly MessageChannel[];
  readonly feeds: readonly MessageChannel[];
  readonly fed: SharedArrayBuffer;
}

/** Creates the links between all reactors, and returns a function that starts one of them. */
function reactorStarter(
  options: ThreadsOptions,
  { workers, ways, feeds, fed }: QuorumChannels,
): (index: number, metadata?: MetadataSnapshot) => ReactorThread {
  const allLinks = connectReactors(options.rings);
  const loads = loadMemory(options.reactors);
  return (index, metadata) => {
    const links = allLinks[index] ?? [];
    const [controller, feed] = [ways[index]?.port1, feeds[index]?.port1] as MessagePort[];
    const own = { index, links, controller, feed, metadata, clockWatch: systemClockWatch.state };
    const data = { ...options.reactor, ...options.shared, ...own, fed, loads };
    const linkPorts = links.flatMap((way) => (way === null ? [] : [way.port, way.ringPort]));
    const ports = [...linkPorts, controller, feed] as MessagePort[];
    const calls = workers.start("broker", `reactor-${index}`, { data, ports });
    return reactorHandle(calls, () => workers.stopReactor(calls));
  };
}

type WorkersOptions = Pick<
  ThreadsOptions,
  "hosts" | "logging" | "counters" | "died" | "main" | "tellReport" | "receiveMetrics" | "jobs"
>;

/** The worker threads. One that ends before any was stopped has died. */
class Workers {
  readonly #options: WorkersOptions;
  /** Whether the threads were told to stop, so that they may end. */
  #isEnding = false;
  #runningReactors = 0;

  constructor(options: WorkersOptions) {
    this.#options = options;
  }

  start(host: HostPackage, thread: string, { data, ports }: Start): PortCalls {
    const { hosts, logging, died, main, tellReport, receiveMetrics } = this.#options;
    const counters = this.#options.counters.get(thread)?.memory;
    const nodeCounters = Array.from(this.#options.counters.values(), ({ memory }) => memory);
    const worker = hosts.give(host, thread, {
      data: { ...data, counters, nodeCounters, logging: { ...logging, thread } },
      ports,
    });
    if (host === "broker") this.#runningReactors++;
    worker.on("error", (error) => died(thread, hosts.explain(thread, error)));
    worker.on("exit", (code) => {
      if (!this.#isEnding) died(thread, `it exited with status ${code}`);
    });
    return portCalls(worker, {
      tellReport,
      receiveMetrics,
      startSpares: main.startSpares,
      runJobs: this.#options.jobs.runBatch,
      forget: (entries: readonly CheckpointEntry[]) =>
        Promise.allSettled(entries.map((entry) => main.forget(entry))),
      lookUp: (texts: readonly string[]) => main.lookUp(texts),
    });
  }

  async stopReactor(calls: PortCalls): Promise<void> {
    await this.stop(calls);
    if (--this.#runningReactors === 0) await this.#options.jobs.close();
  }

  stop(calls: PortCalls): Promise<void> {
    this.#isEnding = true;
    return calls.ask("stop");
  }
}

function reactorHandle(
  calls: PortCalls,
  stop: () => Promise<void>,
): ReactorThread {
  return {
    listen: (...args) => calls.ask("listen", args),
    checkpoints: () => calls.ask("checkpoints"),
    closedLogs: () => calls.ask("closedLogs"),
    checkpointMark: () => calls.ask("checkpointMark"),
    figures: (knownMark) => calls.ask("figures", knownMark),
    groupFigures: () => calls.ask("groupFigures"),
    groupCounts: () => calls.ask("groupCounts"),
    recordTimes: (positions) => calls.ask("recordTimes", positions),
    clientTotals: () => calls.ask("clientTotals"),
    tieredPartitions: () => calls.ask("tieredPartitions"),
    mirrorReports: () => calls.ask("mirrorReports"),
    suspendMoves: () => calls.ask("suspendMoves"),
    resumeMoves: () => calls.ask("resumeMoves"),
    stopListening: () => calls.ask("stopListening"),
    saveCodeCache: () => calls.ask("saveCodeCache"),
    serveRegistry: async (port) => await calls.ask("serveRegistry", port, [port]),
    connectStorage: async (port) => await calls.ask("connectStorage", port, [port]),
    stop,
  };
}
