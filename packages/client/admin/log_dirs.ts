// Describes the log directories of brokers, and moves replicas between them (KIP-113).

import { safeInteger, type TopicPartition } from "@odradek/base";
import { AlterReplicaLogDirs } from "@odradek/protocol/messages/alter_replica_log_dirs";
import { DescribeLogDirs } from "@odradek/protocol/messages/describe_log_dirs";
import type { Response } from "@odradek/protocol/schema/mod";
import type { Connections } from "../cluster/connections.ts";
import { type BrokerRefused, noAnswer, refusalOf, throwIfRefused } from "../refused.ts";
import type { Outcome } from "./outcome.ts";

export interface DescribedReplica {
  readonly topic: string;
  readonly partition: number;
  readonly sizeBytes: number;
  /** The number of records that the replica has yet to copy. */
  readonly lag: number;
  /** Whether it is being moved here from another directory. */
  readonly isFuture: boolean;
  /** Absent unless Odradek tiers the topic. `sizeBytes` counts only local segments. */
  readonly tiering?: DescribedTiering;
}

/** The state of a replica in tiered storage. Only the leader knows the remote size and the lag. */
export interface DescribedTiering {
  /** The topic id and the tiering id are part of each object's key. */
  readonly topicId: string;
  readonly tieringId: string;
  readonly isLeader: boolean;
  /** False until a new leader has reached the store. The remote size is unknown until then. */
  readonly isConfirmed: boolean;
  /** Whether the topic has `remote.log.copy.disable=true`. The lag is then 0. */
  readonly isCopyDisabled: boolean;
  readonly logStartOffset: number;
  readonly localStartOffset: number;
  /** The last uploaded offset; -1 if there is none. */
  readonly uploadedOffset: number;
  readonly remoteBytes: number;
  readonly remoteSegments: number;
  /** The bytes that are not uploaded, including the active segment. */
  readonly localOnlyBytes: number;
  /** The bytes that a new replica must copy from this one. */
  readonly copyBytes: number;
  /** The closed segments that wait for their upload, and for how long one has been due. */
  readonly lagBytes: number;
  readonly lagSegments: number;
  readonly lagMs: number;
  /** Why uploads and deletions have stopped until an operator intervenes. */
  readonly haltReason: string | null;
  /** The last failure, until a retry succeeds. */
  readonly storeError: string | null;
}

export interface DescribedLogDir {
  readonly path: string;
  /** The error of an offline directory; undefined if it is online. */
  readonly refusal: BrokerRefused | undefined;
  readonly replicas: readonly DescribedReplica[];
  /** Size of the volume; undefined: not reported (KIP-827). */
  readonly totalBytes: number | undefined;
  /** Free space of the volume; undefined: not reported. */
  readonly usableBytes: number | undefined;
}

/** The log directories of one broker. */
export function describeLogDirs(cluster: Connections, node: number): Promise<DescribedLogDir[]> {
  return cluster.persist(async () =>
    logDirsOf(await cluster.ask({ node }, DescribeLogDirs, { topics: null, includeTiering: true }))
  );
}

/** Throws BrokerRefused if the broker rejected the whole request. */
export function logDirsOf(answer: Response<typeof DescribeLogDirs>): DescribedLogDir[] {
  throwIfRefused(answer.errorCode);
  return answer.results.map(({ errorCode, logDir, topics, totalBytes, usableBytes }) => ({
    path: logDir,
    refusal: refusalOf(errorCode),
    replicas: topics.flatMap(({ name: topic, partitions }) =>
      partitions.map((one) => ({
        topic,
        partition: one.partitionIndex,
        sizeBytes: safeInteger(one.partitionSize),
        lag: safeInteger(one.offsetLag),
        isFuture: one.isFutureKey,
        ...(one.tiering && { tiering: tieringOf(one.tiering) }),
      }))
    ),
    totalBytes: bytesIfTold(totalBytes),
    usableBytes: bytesIfTold(usableBytes),
  }));
}

type LogDirResult = Response<typeof DescribeLogDirs>["results"][number];
type TieringField = LogDirResult["topics"][number]["partitions"][number]["tiering"];

function tieringOf(field: NonNullable<TieringField>): DescribedTiering {
  return {
    ...field,
    logStartOffset: safeInteger(field.logStartOffset),
    localStartOffset: safeInteger(field.localStartOffset),
    uploadedOffset: safeInteger(field.uploadedOffset),
    remoteBytes: safeInteger(field.remoteBytes),
    localOnlyBytes: safeInteger(field.localOnlyBytes),
    copyBytes: safeInteger(field.copyBytes),
    lagBytes: safeInteger(field.lagBytes),
    lagMs: safeInteger(field.lagMs),
  };
}

function bytesIfTold(bytes: bigint): number | undefined {
  return bytes < 0n ? undefined : safeInteger(bytes);
}

/** Moves the replica on one broker to another of the broker's log directories. */
export interface ReplicaMove extends TopicPartition {
  /** The broker's id. */
  readonly node: number;
  /** Absolute path, as in the broker's `log.dirs`. */
  readonly path: string;
}

/**
 * Starts moves; each broker is asked once. A replica that the broker does not have yet is refused
 * with a retriable error.
 */
export async function alterReplicaLogDirs<M extends ReplicaMove>(
  cluster: Connections,
  moves: readonly M[],
): Promise<Map<M, Outcome<true>>> {
  const outcomes = new Map<M, Outcome<true>>();
  for (const [node, some] of Map.groupBy(moves, (move) => move.node)) {
    const dirs = [...Map.groupBy(some, ({ path }) => path)].map(([path, there]) => ({
      path,
      topics: [...Map.groupBy(there, ({ topic }) => topic)].map(([name, partitions]) => ({
        name,
        partitions: partitions.map(({ partition }) => partition),
      })),
    }));
    const { results } = await cluster.persist(() =>
      cluster.ask({ node }, AlterReplicaLogDirs, { dirs })
    );
    for (const move of some) {
      const told = results.filter(({ topicName }) => topicName === move.topic)
        .flatMap(({ partitions }) => partitions)
        .find(({ partitionIndex }) => partitionIndex === move.partition);
      const refusal = told === undefined
        ? noAnswer()
        : refusalOf(told.errorCode);
      outcomes.set(move, refusal ?? true);
    }
  }
  return outcomes;
}
