// The host of the quorum replica: a worker thread that keeps the metadata log and, when elected, is
// the active controller. The node's main thread starts it and hands it its ports.

import { omitRefusalStackTraces } from "@odradek/protocol/refusal";
import { type MessagePort, parentPort } from "node:worker_threads";
import {
  assert,
  type ClockWatchState,
  type Files,
  systemClock,
  systemClockWatch,
  systemRandom,
  type Uuid,
} from "@odradek/base";
import { inlineJobs } from "@odradek/base/inline_jobs";
import { useBallastOf } from "@odradek/log/disk/ballast";
import { diskFiles } from "@odradek/log/disk/files";
import { systemGss } from "@odradek/native/gss/system";
import { trimMemory } from "@odradek/native/process/trim";
import { limitUnsent } from "@odradek/native/sockets/unsent";
import type { WatchedDirectory } from "@odradek/log/watch/directory_operations";
import { DiskWatch } from "@odradek/log/watch/disk_watch";
import { type NodeConfigSources, readNodeConfig } from "@odradek/metadata/configs/mod";
import {
  acceptOnPort,
  collectAtRest,
  createLogger,
  type LoggingOptions,
  LogLevels,
  lookupAddress,
  NodeBounds,
  type NodeBoundsMemory,
  portCalls,
  startPulse,
  tcpTransport,
  ThreadCounters,
} from "@odradek/network";
import { saveCodeCache } from "@odradek/network/code_cache";
import type { MetadataFollower } from "./controller.ts";
import { QuorumGauges } from "./gauges/quorum_gauges.ts";
import { type ControllerPlace, MetadataReplica } from "./metadata_replica.ts";

/** What the main thread hands to the quorum's. */
export interface QuorumThreadOptions {
  readonly sources: NodeConfigSources;
  readonly clusterId: string;
  readonly metadataLogDir: string;
  readonly watched: readonly WatchedDirectory[];
  readonly directoryId: Uuid;
  readonly wasClean: boolean;
  readonly places: readonly ControllerPlace[];
  readonly logging: LoggingOptions;
  /** Connections from the other threads of this node. */
  readonly local: readonly MessagePort[];
  /** Whoever follows the metadata. */
  readonly followers: readonly MessagePort[];
  /** One int64: below this offset everything has been sent to them. */
  readonly fed: SharedArrayBuffer;
  /** The main thread's, which has the clock steps from before this thread started. */
  readonly clockWatch: ClockWatchState;
  /** `NodeBounds` of the controller. */
  readonly bounds: NodeBoundsMemory;
  /** `ThreadCounters` of this thread. */
  readonly counters: SharedArrayBuffer;
  /** `QuorumGauges`. */
  readonly gauges: SharedArrayBuffer;
}

function host(data: QuorumThreadOptions): void {
  assert(parentPort !== null, "The quorum's host runs on a thread of its own");
  systemClockWatch.state = data.clockWatch;
  const { node } = readNodeConfig(data.sources, (texts) => main.ask("lookUp", texts));
  const fed = new BigInt64Array(data.fed);
  const followers = [...data.followers];
  const counters = new ThreadCounters(data.counters);
  const files = filesOf(data, counters);
  useBallastOf(data.metadataLogDir);
  const opening = MetadataReplica.open({
    node,
    clusterId: data.clusterId,
    metadataLogDir: data.metadataLogDir,
    directoryId: data.directoryId,
    wasClean: data.wasClean,
    files,
    clock: systemClock,
    random: systemRandom,
    // The metadata log is checked before anything else can be done: there is nothing to overlap.
    jobs: inlineJobs(files),
    transport: tcpTransport(limitUnsent),
    lookup: lookupAddress,
    gss: systemGss,
    bounds: new NodeBounds(data.bounds),
    counters,
    logger: createLogger(data.logging),
    loggers: new LogLevels(data.logging.levels),
    followers: [feedOf(followers, fed)],
    tellReport: (asked) => main.ask("tellReport", asked),
    fatal,
  }, data.places);
  omitRefusalStackTraces();
  const rest = collectAtRest({ clock: systemClock, trim: trimMemory });
  const gauges = new QuorumGauges(data.gauges);
  let replica: MetadataReplica | undefined;
  const pulse = startPulse(systemClock, counters, () => replica?.tellOf(gauges));
  const main = portCalls(parentPort, {
    start: async () => {
      const opened = await opening;
      replica = opened;
      for (const port of data.local) acceptOnPort(port, (socket) => opened.accept(socket));
      await opened.start(data.places);
    },
    /** Returns the offset at which their feed starts. */
    addFollowers: (ports: readonly MessagePort[]) => {
      followers.push(...ports);
      return Number(Atomics.load(fed, 0));
    },
    saveCodeCache,
    stop: async () => {
      rest.cancel();
      await (await opening).stop();
      pulse.cancel();
      for (const port of [...data.local, ...followers]) port.close();
    },
  });
}

function feedOf(ports: readonly MessagePort[], fed: BigInt64Array): MetadataFollower {
  const post = (message: object, endOffset: number): void => {
    // Messages of different ports overtake each other, but no response is ahead of this offset.
    Atomics.store(fed, 0, BigInt(endOffset));
    for (const port of ports) port.postMessage(message);
  };
  return {
    follow: (bytes, endOffset) => post({ bytes, endOffset }, endOffset),
    restore: ({ bytes: own, endOffset, epoch }) => {
      // Otherwise each port would copy the snapshot twice.
      const bytes = new Uint8Array(new SharedArrayBuffer(own.length));
      bytes.set(own);
      post({ snapshot: { bytes, endOffset, epoch } }, endOffset);
    },
  };
}

function filesOf({ watched }: QuorumThreadOptions, counters: ThreadCounters): Files {
  const files = diskFiles({ clock: systemClock, synced: (_, ms) => counters.synced(0, ms) });
  return new DiskWatch(watched).files(files);
}

/** The main thread sees it, and ends the process. */
function fatal(error: unknown): void {
  queueMicrotask(() => {
    throw error;
  });
}

assert(parentPort !== null, "The quorum's host runs on a thread of its own");
// The thread is there before anybody knows what it is to do; null: nothing, and it ends.
parentPort.once("message", (data: QuorumThreadOptions | null) => {
  if (data !== null) host(data);
});
