// One simulated node: what users run, composed on one thread. What are ports between threads in a
// real node are sockets in memory and handed-over calls here.

import { type Socket, sleep } from "@odradek/base";
import { BrokerEpoch, isOffline, MetadataProgress } from "@odradek/broker";
import type { Replica } from "@odradek/broker/replica/replica";
import type { GatheringTerms } from "@odradek/broker/replica/writing/write_turn";
import type { Controller, MetadataFollower } from "@odradek/controller/controller";
import type { MetadataReplica } from "@odradek/controller/metadata_replica";
import { inlineJobs } from "@odradek/base/inline_jobs";
import { type NodeConfig, readNodeConfig } from "@odradek/metadata/configs/mod";
import { type Endpoint, type Logger, ThreadCounters } from "@odradek/network";
import { type Deliver, socketPair } from "@odradek/network/testing/memory_sockets";
import { composeNode } from "@odradek/node/compose";
import type { FirstMetadata } from "@odradek/node/formatting/format";
import { OneThread } from "@odradek/node/one_thread";
import { localRings } from "@odradek/node/one_thread/local_rings";
import type { WatchdogHost } from "@odradek/node/parts";
import type { NodePorts } from "@odradek/node/ports";
import { prepare } from "@odradek/node/prepare";
import { type UntilOffline, watchDisks } from "@odradek/node/volumes/failed_disks";
import { THREAD_STALL_MS } from "@odradek/node/watchdog/watchdog";
import { VoterSet } from "@odradek/raft";
import type { TieredStorage } from "@odradek/tiered/contract";
import { oneOf } from "../workload/chances.ts";
import type { Program } from "../world/machine.ts";
import type { Process } from "../world/process.ts";
import { SimulatedThread } from "../world/thread.ts";
import { EmptyReactor } from "./empty_reactor.ts";
import { simulatedMoves } from "./moves.ts";
import { type OnRelease, ThreadedReactor } from "./threaded_reactor.ts";

export interface NodeOptions {
  /** As in server.properties. */
  readonly properties: string;
  /** What its directories are formatted with; absent: as it would do that by itself. */
  readonly first?: FirstMetadata | undefined;
  readonly logger: Logger;
  readonly fatal: (error: unknown) => void;
  /** Told of the metadata as well. */
  readonly follower?: MetadataFollower;
  readonly onRelease?: OnRelease;
  /** Wraps the endpoints of its broker. */
  readonly interpose?: (endpoint: Endpoint) => Endpoint;
  /** Starts the storage service of a process. Absent: the node has no tiered storage. */
  readonly tiered?: ((process: Process, logger: Logger) => TieredStorage) | undefined;
  /** Called before the start. On a slow disk a broker can lead before its start has resolved. */
  readonly starting?: (partitions: SimulatedNode["partitions"]) => void;
  /** Only what belongs to the control plane: its broker has no partitions. */
  readonly isWithoutPartitions?: boolean;
}

export interface SimulatedNode extends Program {
  readonly controller: Controller;
  /** Who votes on the metadata, as far as it knows. */
  readonly voters: () => VoterSet;
  /** Mistakes that requests have met. */
  readonly bugs: () => number;
  /** All that it has. */
  readonly partitions: () => Iterable<Replica>;
  readonly hasOfflineDirectory: () => boolean;
  /** The quorum's thread and those of the reactors. */
  readonly threads: readonly SimulatedThread[];
}

/** They are unused, and to make them for each process takes a hundredth of a simulation. */
const COUNTERS = new ThreadCounters();
/** A real node learns at once that another thread has taken a directory offline. */
const OFFLINE_POLL_MS = 500;
/** Between threads of a node. */
const CROSSING_MS_MAX = 0.1;
/** With several reactors some calls between threads are slow, as if one thread were busy. */
const CROSSINGS_MS_MAX = [CROSSING_MS_MAX, CROSSING_MS_MAX, 50];
/**
 * The fraction of the fetch timeout that a fetch may wait. Several times the usual value: empty
 * fetches are most of what an idle quorum does.
 */
const FETCH_PART = 0.75;

/** Simulated clients rarely send so much at a time that batches would be written together. */
const ALWAYS: GatheringTerms = { batchesMin: 0, batchesBetween: 0 };

export async function startNode(process: Process, options: NodeOptions): Promise<SimulatedNode> {
  const { logger, fatal, first, follower, interpose, isWithoutPartitions = false } = options;
  const properties = `odradek.format.enable=true\n${options.properties}`;
  const { node } = readNodeConfig({ properties, environment: {}, overrides: [] });
  const { files, clock, random, transport } = process;
  const ports = { files, clock, random, transport };
  const { reactors = 1 } = node;
  const gathering = oneOf(random, [ALWAYS, undefined]);
  const prepared = await prepare(node, { ports, reactors, logger, first });
  const isLazy = reactors > 1 && !isWithoutPartitions && random.below(2) === 0;
  const progress = MetadataProgress.of(reactors, isLazy ? 1 : reactors);
  const shared = { progress, brokerEpoch: BrokerEpoch.none() };
  const parts = { node, prepared, logger, ...shared };
  const quorum = new SimulatedThread("quorum", process);
  const simulated = [quorum];
  const { threads, broker, start, stop } = composeNode({
    ...parts,
    ports,
    standstill: () => standstillOf(simulated),
    host: hostOf(process),
    halted: fatal,
    begin: (main) =>
      new OneThread({
        ...parts,
        ports: portsOf(quorum, ports, options.tiered?.(process, logger)),
        reactors,
        // Hot calls must work over both.
        rings: reactors > 1 && random.below(2) === 0 ? ringsOf(process) : undefined,
        main,
        fatal,
        crossing: () =>
          process.crossing(reactors === 1 ? CROSSING_MS_MAX : oneOf(random, CROSSINGS_MS_MAX)),
        connection: (deliver) => connectionTo(quorum, deliver),
        counters: COUNTERS,
        affinity: { window: oneOf(random, [1, 8, 64]), stayMsMin: oneOf(random, [100, 10_000]) },
        ...simulatedMoves(random, reactors),
        follower,
        fetchMaxWaitMs: fetchMaxWaitMs(node),
        makeReactor: (own) => {
          if (isWithoutPartitions) return new EmptyReactor(own);
          const thread = new SimulatedThread(`reactor-${own.index}`, process);
          simulated.push(thread);
          return new ThreadedReactor({ ...own, gathering, interpose }, thread, options.onRelease);
        },
      }),
  });
  if (broker !== undefined) watchDisks(broker, { ...parts, halted: fatal }, pollOffline(process));
  const partitions = () => threads.hosted.flatMap((reactor) => [...reactor.partitions]);
  options.starting?.(partitions);
  await start();
  return {
    controller: threads.replica.controller,
    voters: () => votersOf(threads.replica),
    bugs: () => threads.hosted.reduce((sum, { bugs }) => sum + bugs, 0),
    partitions,
    hasOfflineDirectory: () => prepared.opened.logs.some(isOffline),
    threads: simulated,
    stop,
  };
}

function pollOffline({ clock }: Process): UntilOffline {
  return async (directories) => {
    while (!directories.every(isOffline)) await sleep(clock, OFFLINE_POLL_MS);
  };
}

/** The counters of a block device grow unless it hangs. Clients rely on their own timeouts. */
function hostOf({ clock, isDeviceHung }: Process): WatchdogHost {
  return {
    deviceActivityOf: (path) => () => {
      const completed = isDeviceHung(path) ? 0 : clock.monotonic();
      return { reads: completed, writes: completed };
    },
    disconnectClients: () => undefined,
    rings: [],
  };
}

function portsOf({ clock, transport }: SimulatedThread, ports: NodePorts, tiered?: TieredStorage) {
  return { ...ports, clock, transport, jobs: inlineJobs(ports.files, ports.clock), tiered };
}

/** Rings join two reactors, so they must not use the clock of the quorum's thread. */
function ringsOf({ clock }: Process): typeof localRings {
  return (options) => localRings({ ...options, clock });
}

function connectionTo(thread: SimulatedThread, deliver: Deliver): readonly [Socket, Socket] {
  const [near, far] = socketPair({ deliver });
  return [near, thread.own(far)];
}

/** What the pulses of real threads show. */
function standstillOf(threads: readonly SimulatedThread[]): string | undefined {
  const stalled = threads.find(({ stalledMs }) => stalledMs > THREAD_STALL_MS);
  return stalled && `thread ${stalled.name} has not moved for ${Math.round(stalled.stalledMs)} ms`;
}

function fetchMaxWaitMs({ config }: NodeConfig): number {
  return (
    FETCH_PART *
    Math.min(
      config.value("controller.quorum.fetch.timeout.ms"),
      config.value("controller.quorum.request.timeout.ms"),
    )
  );
}

function votersOf(replica: MetadataReplica): VoterSet {
  let voters = new VoterSet([]);
  replica.tellOf({ tell: ({ state }) => void (voters = state.voters) });
  return voters;
}
