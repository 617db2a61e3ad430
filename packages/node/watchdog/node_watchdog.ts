// Connects the watchdog to the parts of a node.

import { type Broker, isOffline } from "@odradek/broker";
import { takeOffline } from "@odradek/broker/directories/log_directories";
import { DirectoryOperations } from "@odradek/log/watch/directory_operations";
import type { DiskWatch } from "@odradek/log/watch/disk_watch";
import type { NodeParts } from "../parts.ts";
import { DirectoryProgress } from "./directory_progress.ts";
import { type ProgressSource, Watchdog } from "./watchdog.ts";

export interface WatchedParts extends NodeParts {
  /** Undefined if the node is only a controller. */
  readonly broker: Broker | undefined;
  /** The watch of the main thread. */
  readonly disks: DiskWatch;
}

export function nodeWatchdog(parts: WatchedParts): Watchdog {
  const { node, prepared, ports, broker, disks, logger, standstill, halted, host } = parts;
  const { logs, metadata } = prepared.opened;
  const sessionMs = node.config.value("broker.session.timeout.ms");
  const heartbeatMs = node.config.value("broker.heartbeat.interval.ms");
  const directories = prepared.watched.map((directory) => {
    const readDevice = host?.deviceActivityOf(directory.path) ?? (() => undefined);
    return new DirectoryProgress(new DirectoryOperations(directory), readDevice);
  });
  return new Watchdog({
    clock: ports.clock,
    logger,
    timeoutMs: node.config.value("odradek.stall.timeout.ms"),
    standstill,
    sources: broker === undefined ? [] : sourcesOf(parts, broker),
    directories,
    isDispensable: (path) =>
      path !== metadata.directory.path && logs.some((log) => log.path !== path && !isOffline(log)),
    arePeersFenced: () => peersOf(parts).length > 0 && !hasPeer(parts),
    takeOffline: (path) => {
      for (const log of logs.filter((one) => one.path === path)) takeOffline(log);
      disks.abortHung();
      broker?.diskFailed();
    },
    silent: (ms) => {
      // The last heartbeat was up to an interval before the silence, so the session may be over.
      if (ms >= sessionMs - heartbeatMs && hasPeer(parts)) host?.disconnectClients();
    },
    halted,
  });
}

function sourcesOf({ progress, host }: NodeParts, broker: Broker): ProgressSource[] {
  const isApplying = (): boolean => progress.lowest < broker.metadataEndOffset;
  const rings = (host?.rings ?? []).map((ring) => ({
    ...ring,
    // A reactor holds a frame until it has applied the metadata that the sender had.
    position: () => {
      const position = ring.position();
      return position === undefined || !broker.isServing || isApplying() ? undefined : position;
    },
  }));
  const metadata: ProgressSource = {
    kind: "metadata",
    subject: "the metadata apply",
    // Before the broker serves, a single step can be the recovery of a large log.
    position: () => (broker.isServing && isApplying() ? progress.steps : undefined),
  };
  return [metadata, ...rings];
}

/** Whether another broker could take over, as far as this one knows. */
function hasPeer(parts: WatchedParts): boolean {
  return peersOf(parts).some(({ isFenced }) => !isFenced);
}

function peersOf({ broker, node }: WatchedParts): { readonly isFenced: boolean }[] {
  return [...(broker?.image.brokers.values() ?? [])].filter(({ id }) => id !== node.nodeId);
}
