// Composes a node from its parts: the quorum's replica, the reactors, and the broker that registers
// for all of them. The parts and the order in which they start and stop are the same whether they
// run on threads of their own or all on one (`one_thread.ts`).

import type { ReferencedValue } from "@odradek/base/texts/resources";
import { type Broker, forgetAllFound } from "@odradek/broker";
import { writeCleanShutdown } from "@odradek/log/directories/mod";
import { DiskWatch } from "@odradek/log/watch/disk_watch";
import type { LookUp } from "@odradek/metadata/configs/mod";
import { RareLines } from "@odradek/network";
import { makeBroker } from "./make_broker.ts";
import type { MainCalls, NodeParts, NodeThreads } from "./parts.ts";
import { SpareReactors } from "./spare_reactors.ts";
import { volumeMonitors } from "./volumes/volume_monitor.ts";
import { nodeWatchdog } from "./watchdog/node_watchdog.ts";
import type { Watchdog } from "./watchdog/watchdog.ts";

export interface CompositionOptions<Threads extends NodeThreads> extends NodeParts {
  /** Starts the quorum's replica and the reactors. */
  readonly begin: (main: MainCalls) => Threads;
}

export interface ComposedNode<Threads extends NodeThreads> {
  readonly threads: Threads;
  /** Undefined: the node is only a controller. */
  readonly broker: Broker | undefined;
  readonly watchdog: Watchdog;
  /** Resolves when clients are served. */
  start(): Promise<void>;
  stop(): Promise<void>;
}

export function composeNode<Threads extends NodeThreads>(
  options: CompositionOptions<Threads>,
): ComposedNode<Threads> {
  const {
    node,
    prepared: { opened, watched, places },
  } = options;
  const disks = new DiskWatch(watched);
  const files = disks.files(options.ports.files);
  const { directory } = opened.metadata;
  const volumes = volumeMonitors(options);
  let broker: Broker | undefined;
  let spares: SpareReactors | undefined;
  const threads = options.begin({
    // `broker` is set by then: partitions are opened after it has registered.
    forget: async (entry) => await broker?.forget(entry),
    startSpares: async (config) => (await spares?.start(config)) ?? false,
    lookUp: lookUpFor(options),
  });
  if (node.roles.broker) {
    const standstill = (): string | undefined => watchdog.heartbeatObstacle;
    broker = makeBroker({ ...options, ports: { ...options.ports, files }, standstill, threads });
    threads.follow(broker);
    const {
      progress,
      ports: { clock },
    } = options;
    spares = new SpareReactors({ threads, broker, progress, places: places.brokers, clock });
  }
  const watchdog = nodeWatchdog({ ...options, broker, disks });
  const start = async (): Promise<void> => {
    for (const monitor of volumes) monitor.start();
    await threads.quorum.start();
    await broker?.start();
    opened.logs.forEach(forgetAllFound);
  };
  const stop = async (): Promise<void> => {
    for (const monitor of volumes) monitor.stop();
    await spares?.stop();
    await broker?.stop();
    await threads.quorum.stop();
    // A broker writes the file itself.
    if (broker === undefined) await writeCleanShutdown(files, directory.path, { brokerEpoch: -1 });
  };
  return {
    threads,
    broker,
    watchdog,
    start: options.detectsStalls === false ? start : () => watchdog.watchStart(start),
    stop: () => watchdog.watchShutdown(stop),
  };
}

/** A client that sets an unresolvable reference gets an error. At a later start it is logged. */
function lookUpFor({ node: { config }, ports: { clock }, logger }: NodeParts): LookUp {
  const lines = new RareLines(clock, logger);
  return async (texts) => {
    const found = (await config.lookUp?.(texts)) ?? new Map<string, ReferencedValue>();
    for (const one of found.values()) {
      if ("value" in one) continue;
      const text = `Cannot resolve a config provider reference in a dynamic config: ${one.problem}`;
      lines.write("references", { level: "warn", fields: {}, text });
    }
    return found;
  };
}
