// What a reactor is given: which broker it belongs to, the ports, and how it reaches the other
// threads of its node.

import type { Bug, Clock, Files, Jobs, Random, Socket, Transport, Uuid } from "@odradek/base";
import type { LoadGss } from "@odradek/base/gss";
import type { CompactionShare } from "@odradek/log";
import type { InheritedConfig, Lookup, NodeConfig } from "@odradek/metadata/configs/mod";
import type {
  AffinityTerms,
  Endpoint,
  Logger,
  LogLevels,
  NodeBounds,
  TellReport,
  ThreadCounters,
} from "@odradek/network";
import type { TieredStorage } from "@odradek/tiered/contract";
import type { CheckpointEntry } from "../directories/checkpoint_files.ts";
import type { Drops, LogDirectory } from "../directories/log_directories.ts";
import type { GatheringTerms } from "../replica/writing/write_turn.ts";
import type { ReceiveMetrics } from "../features/telemetry/receiver.ts";
import type { CompactionMemory } from "../partitions/topic_configs.ts";
import type { FetcherMemory } from "../replication/fetcher_memory.ts";
import type { ReactorServices } from "./link/calls.ts";
import type { Served } from "./link/exchange.ts";
import type { ReactorLoad } from "./moves/load_board.ts";
import type { BalancingOptions } from "./moves/policy.ts";

/** Another reactor, as this one asks it. */
export interface Neighbour extends ReactorServices {
  serve(served: Served): void;
}

export interface ReactorOptions {
  /** From 0. */
  readonly index: number;
  /** By number; this one's own place is empty. */
  readonly neighbours: readonly (Neighbour | undefined)[];
  /** The reactors that start with the node, and open its partitions: all, or only the first. */
  readonly initialCount: number;
  readonly broker: BrokerIdentity;
  readonly ports: ReactorPorts;
  readonly main: MainThread;
  readonly shared: SharedByReactors;
  readonly diagnostics: ReactorDiagnostics;
  /** As `ProducerLimitOptions.heapBytes`. */
  readonly heapBytes?: number | undefined;
  readonly compactionMemory?: CompactionMemory | undefined;
  /** Default: unlimited. */
  readonly fetcherMemory?: FetcherMemory | undefined;
  /** As `OwnPartitionsOptions.gathering`. */
  readonly gathering?: GatheringTerms | undefined;
  /** When connections move to other reactors. Default: those of `relocation.ts`. */
  readonly affinity?: AffinityTerms | undefined;
  /** When partitions move to other reactors. Default: `BALANCING`. */
  readonly balancing?: BalancingOptions | undefined;
  /** Makes what is served of each endpoint. Default: the endpoint itself. */
  readonly interpose?: ((endpoint: Endpoint) => Endpoint) | undefined;
}

/** The broker that all reactors of a node are together. */
export interface BrokerIdentity {
  readonly node: NodeConfig;
  readonly clusterId: string;
  /** This process's. What the metadata says of the time before its registration is the past. */
  readonly incarnationId: Uuid;
  readonly directories: readonly LogDirectory[];
}

export interface ReactorPorts {
  readonly files: Files;
  readonly clock: Clock;
  readonly random: Random;
  /** Absent: GSSAPI is not available. */
  readonly gss?: LoadGss | undefined;
  readonly jobs: Jobs;
  readonly transport: Transport;
  /** Absent: names of hosts in bounds of connections match no address. */
  readonly lookup?: Lookup;
  /** Absent: tiered storage is off on this node. */
  readonly tiered?: TieredStorage | undefined;
}

/** What a reactor asks of the rest of its node. */
export interface MainThread {
  readonly connectController: () => Promise<Socket>;
  /** Resolves when no checkpoint file speaks of a replica that is about to be made. */
  readonly forget: (entry: CheckpointEntry) => Promise<void>;
  /** Starts the reactors that did not start with the node. False: the node is stopping. */
  readonly startSpares: (config: InheritedConfig) => Promise<boolean>;
  /** Absent: the node tells no report. */
  readonly tellReport?: TellReport;
  /** Absent: the node stores no client metrics. */
  readonly receiveMetrics?: ReceiveMetrics;
  /** The process must end. */
  readonly fatal: (bug: Bug) => void;
}

/** What all threads of a node see. */
export interface SharedByReactors {
  /** As `MetadataProgress.reactorsInUse`. */
  readonly reactorsInUse: () => number;
  /** Below it, committed metadata is here or on its way. */
  readonly fedEndOffset?: () => number;
  /** Everything below an offset of the metadata is applied here. */
  readonly applied: (endOffset: number) => void;
  /** Reports progress within an apply, so that a long one does not count as stalled. */
  readonly stepped?: () => void;
  /** Resolves when it is applied by all reactors of this node. Absent: there is no other. */
  readonly appliedByAll?: (endOffset: number) => Promise<void>;
  /** How far all reactors have dropped what is deleted. Absent: there is no other. */
  readonly drops?: Drops | undefined;
  /** The one of this broker's registration; -1: it has none yet. */
  readonly brokerEpoch: () => number;
  /** As `BrokerEpoch.sessionEndMs`. Absent: the session does not end. */
  readonly sessionEndMs?: () => number;
  /** As `LoadBoard.read`. Absent: partitions stay on their home reactors. */
  readonly loads?: (() => readonly ReactorLoad[] | undefined) | undefined;
  /** What all reactors of the node use together. Absent: there is no bound on that. */
  readonly bounds?: NodeBounds;
  /** The same of compaction. */
  readonly compactionShare?: CompactionShare;
}

export interface ReactorDiagnostics {
  readonly logger: Logger;
  /** Those of all threads of this node. */
  readonly loggers: LogLevels;
  /** The memory of the counters of all threads. Absent: the node has one thread. */
  readonly nodeCounters?: readonly SharedArrayBuffer[] | undefined;
  /** What it counts goes there. Absent: the counts are discarded. */
  readonly counters?: ThreadCounters;
}
