// Makes the reactors of a node that share one thread, connected by ports as on separate threads.

import type { Socket } from "@odradek/base";
import { MetadataProgress } from "@odradek/broker";
import { type HostedReactor, reactorDiskWatch } from "@odradek/broker/reactors/handle";
import { Reactor } from "@odradek/broker/reactors/reactor";
import type { ReactorOptions, SharedByReactors } from "@odradek/broker/reactors/reactor_options";
import type { DiskWatch } from "@odradek/log/watch/disk_watch";
import { LogLevels, NodeBounds } from "@odradek/network";
import { linkAll } from "./local_links.ts";
import type { OneThreadOptions } from "./options.ts";

export interface LocalReactorsOptions extends OneThreadOptions {
  readonly reactors: number;
  readonly connectController: () => Promise<Socket>;
  /** The end of the metadata that has been sent to all reactors. */
  readonly fedEndOffset: () => number;
}

export interface LocalReactor {
  readonly reactor: HostedReactor;
  readonly disks: DiskWatch;
  /** Closes the links to the other reactors. */
  readonly unlink: () => void;
}

/** Links all reactors, and returns a function for each that creates it. */
export function localReactors(options: LocalReactorsOptions): (() => LocalReactor)[] {
  const { reactors, makeReactor = (own) => new Reactor(own) } = options;
  const links = linkAll(options);
  const shared = sharedBy(options);
  const initialCount = options.progress.reactorsInUse;
  return Array.from({ length: reactors }, (_, index) => () => {
    const neighbours = links[index] ?? [];
    const { node, prepared, ports } = options;
    const disks = reactorDiskWatch(prepared.watched, { index, count: reactors, node });
    const watched = { ...ports, files: disks.files(ports.files), jobs: disks.jobs(ports.jobs) };
    const own = { index, initialCount, neighbours, shared: shared(index) };
    return {
      reactor: makeReactor(reactorOptions({ ...options, ports: watched }, own)),
      disks,
      unlink: () => {
        for (const link of neighbours) link?.close();
      },
    };
  });
}

/** Returns the shared state as the reactor of a number sees it. */
function sharedBy(options: LocalReactorsOptions): (index: number) => SharedByReactors {
  const { reactors, brokerEpoch, crossing, fedEndOffset } = options;
  const base = {
    fedEndOffset,
    reactorsInUse: () => options.progress.reactorsInUse,
    brokerEpoch: () => brokerEpoch.value,
    sessionEndMs: () => brokerEpoch.sessionEndMs,
    bounds: NodeBounds.of(),
  };
  // Atomics would wake the reactors in real time, not in simulated time.
  const waiting: (() => void)[] = [];
  const cross = crossing();
  const progress = new MetadataProgress(options.progress.memory, {
    changed: () => new Promise<void>((resolve) => waiting.push(resolve)),
    notify: () => {
      for (const resolve of waiting.splice(0)) cross(resolve);
    },
  });
  return (index) => {
    const applied = (endOffset: number): void => progress.applied(index, endOffset);
    const stepped = (): void => progress.stepped(index);
    if (reactors === 1) return { ...base, applied, stepped };
    return {
      ...base,
      applied,
      stepped,
      loads: options.loads,
      appliedByAll: (endOffset) => progress.until(endOffset),
      drops: {
        dropped: (endOffset) => progress.dropped(index, endOffset),
        untilDropped: (endOffset) => progress.untilDropped(endOffset),
      },
    };
  };
}

function reactorOptions(
  options: LocalReactorsOptions,
  own: Pick<ReactorOptions, "index" | "initialCount" | "neighbours" | "shared">,
): ReactorOptions {
  const { node, prepared, ports, main, logger, fatal, affinity, balancing } = options;
  const { crossing, connectController } = options;
  const { clusterId, incarnationId, opened } = prepared;
  const toMain = crossing();
  return {
    ...own,
    // Each part changes its copy when it no longer needs the results of the start.
    broker: { node, clusterId, incarnationId, directories: structuredClone(opened.logs) },
    ports,
    affinity,
    balancing,
    main: {
      connectController,
      forget: (entry) => new Promise<void>(toMain).then(() => main.forget(entry)),
      startSpares: (config) => new Promise<void>(toMain).then(() => main.startSpares(config)),
      fatal,
    },
    diagnostics: { logger, loggers: LogLevels.of([`reactor-${own.index}`], "warn") },
  };
}
