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
    logDirsOf(await cluster.ask({ node }, DescribeLogDirs, { topics: null }))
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
      }))
    ),
    totalBytes: bytesIfTold(totalBytes),
    usableBytes: bytesIfTold(usableBytes),
  }));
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
