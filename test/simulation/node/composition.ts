// One simulated node: what users run, composed on one thread. What are ports between threads in a
// real node are sockets in memory and handed-over calls here.

import { BrokerEpoch, isOffline, MetadataProgress } from "@odradek/broker";
import type { Partition } from "@odradek/broker/partitions/partition";
import type { GatheringTerms } from "@odradek/broker/partitions/writing/write_turn";
import { Reactor } from "@odradek/broker/reactors/reactor";
import type { Controller, MetadataFollower } from "@odradek/controller/controller";
import type { MetadataReplica } from "@odradek/controller/metadata_replica";
import { inlineJobs } from "@odradek/base/inline_jobs";
import { type NodeConfig, readNodeConfig } from "@odradek/metadata/configs/mod";
import { type Logger, ThreadCounters } from "@odradek/network";
import { socketPair } from "@odradek/network/testing/memory_sockets";
import { composeNode } from "@odradek/node/compose";
import type { FirstMetadata } from "@odradek/node/formatting/format";
import { OneThread } from "@odradek/node/one_thread";
import { localRings } from "@odradek/node/one_thread/local_rings";
import { prepare } from "@odradek/node/prepare";
import { VoterSet } from "@odradek/raft";
import { oneOf } from "../workload/chances.ts";
import type { Program } from "../world/machine.ts";
import type { Process } from "../world/process.ts";
import { EmptyReactor } from "./empty_reactor.ts";

export interface NodeOptions {
  /** As in server.properties. */
  readonly properties: string;
  /** What its directories are formatted with; absent: as it would do that by itself. */
  readonly first?: FirstMetadata | undefined;
  readonly logger: Logger;
  readonly fatal: (error: unknown) => void;
  /** Told of the metadata as well. */
  readonly follower?: MetadataFollower;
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
  readonly partitions: () => Iterable<Partition>;
  readonly hasOfflineDirectory: () => boolean;
}

/** Nobody reads them, and to make them for each process takes a hundredth of a simulation. */
const COUNTERS = new ThreadCounters();
/** Between threads of a node. */
const CROSSING_MS_MAX = 0.1;
/** With several reactors some calls between threads are slow, as if one thread were busy. */
const CROSSINGS_MS_MAX = [CROSSING_MS_MAX, CROSSING_MS_MAX, 50];
/**
 * Of the time after which a leader, or its answer, is missed. Several times the usual: what is
 * asked for in vain is most of what a quorum at rest does.
 */
const FETCH_PART = 0.75;

/** Simulated clients rarely send so much at a time that batches would be written together. */
const ALWAYS: GatheringTerms = { batchesMin: 0, batchesBetween: 0 };

export async function startNode(process: Process, options: NodeOptions): Promise<SimulatedNode> {
  const { logger, fatal, first, follower, isWithoutPartitions = false } = options;
  const { node } = readNodeConfig({
    properties: options.properties,
    environment: {},
    overrides: [],
  });
  const { files, clock, random, transport } = process;
  const ports = { files, clock, random, transport };
  const { reactors = 1 } = node;
  const gathering = oneOf(random, [ALWAYS, undefined]);
  const prepared = await prepare(node, { ports, reactors, logger, first });
  const shared = { progress: MetadataProgress.of(reactors), brokerEpoch: BrokerEpoch.none() };
  const parts = { node, prepared, logger, ...shared };
  const { threads, start, stop } = composeNode({
    ...parts,
    ports,
    standstill: () => undefined,
    halted: fatal,
    begin: (main) =>
      new OneThread({
        ...parts,
        ports: { ...ports, jobs: inlineJobs(files, clock) },
        reactors,
        // Hot calls must work over both.
        rings: reactors > 1 && random.below(2) === 0 ? localRings : undefined,
        main,
        fatal,
        crossing: () =>
          process.crossing(reactors === 1 ? CROSSING_MS_MAX : oneOf(random, CROSSINGS_MS_MAX)),
        connection: (deliver) => socketPair({ deliver }),
        counters: COUNTERS,
        affinity: { window: oneOf(random, [1, 8, 64]), stayMsMin: oneOf(random, [100, 10_000]) },
        follower,
        fetchMaxWaitMs: fetchMaxWaitMs(node),
        makeReactor: (own) =>
          isWithoutPartitions ? new EmptyReactor(own) : new Reactor({ ...own, gathering }),
      }),
  });
  await start();
  return {
    controller: threads.replica.controller,
    voters: () => votersOf(threads.replica),
    bugs: () => threads.hosted.reduce((sum, { bugs }) => sum + bugs, 0),
    partitions: () => threads.hosted.flatMap(({ partitions }) => [...partitions]),
    hasOfflineDirectory: () => prepared.opened.logs.some(isOffline),
    stop,
  };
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
