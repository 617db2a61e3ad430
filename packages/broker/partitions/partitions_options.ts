// What `Partitions` and the files behind it need from the reactor.

import type { NodeId, PartitionRef, Random, Uuid } from "@odradek/base";
import type { DamagedSegmentFault, OpenContext } from "@odradek/log";
import type { FsyncPolicy, ResolvedConfig } from "@odradek/metadata/configs/mod";
import type { UsageTable } from "@odradek/network";
import type { AuditTrail } from "@odradek/network/audit/event";
import type { CheckpointEntry } from "../directories/checkpoint_files.ts";
import type { Drops, LogDirectories } from "../directories/log_directories.ts";
import type { ReplicaFeatures } from "../replica/feature.ts";
import type { ReplicaCluster } from "../replica/isr/replica_cluster.ts";
import type { Replica } from "../replica/replica.ts";
import type { ReplicaDisk } from "./opening/replica_log.ts";
import type { LogConfigContext } from "./topic_configs.ts";

export interface PartitionsOptions
  extends Pick<LogConfigContext, "compactionMemory" | "conversionMemory"> {
  readonly nodeId: NodeId;
  /** Returns the node's current configuration: the same object until something changes. */
  readonly config: () => ResolvedConfig;
  readonly fsync: FsyncPolicy;
  /** Tells whether this reactor owns a partition. */
  readonly owns: (topicId: Uuid, partition: number) => boolean;
  readonly directories: LogDirectories;
  readonly context: OpenContext;
  readonly random: Random;
  /** Logs what could not be used on disk. The other partitions go on. */
  readonly warn: (message: string, error: unknown) => void;
  /** Called for each fetch that has met a damaged batch. */
  readonly damaged?: (replica: Replica, fault: DamagedSegmentFault) => void;
  /** Counts an append that a journal could not take. */
  readonly journalOverflowed?: () => void;
  /** Records deletions by retention. */
  readonly audit?: AuditTrail | undefined;
  /** Logs the progress of a start. */
  readonly tell?: (line: string) => void;
  /** Told how many logs are still to be opened or created. */
  readonly opening?: (left: number) => void;
  /** Called after each replica that an apply has opened or dropped. */
  readonly stepped?: (() => void) | undefined;
  readonly judge?: ReplicaDisk["judge"];
  /** Records for the next start that a reopened replica has lost records. It does not reject. */
  readonly lostRecords?: ((replica: PartitionRef) => Promise<void>) | undefined;
  /** As `ReplicaDisk.forget`. */
  readonly forget: (entry: CheckpointEntry) => Promise<void>;
  /** Knows other reactors that have replicas in the same directories. Absent: there are none. */
  readonly drops?: Drops | undefined;
  /** Counts the bytes of moves between log directories. Absent: they are not throttled. */
  readonly usage?: UsageTable | undefined;
  readonly features: ReplicaFeatures;
  /** Reports the log directory of a replica to the controller. */
  readonly placed?: (replica: PartitionRef & { readonly topic: string }, directoryId: Uuid) => void;
  /** Answers what leaders and followers ask of the other brokers. Absent: there are none. */
  readonly cluster?: ReplicaCluster;
}
