// Finds the first and last offsets of partitions, and the offset that belongs to a time, by
// ListOffsets.

import { safeInteger, type TopicPartition } from "@odradek/base";
import { ListOffsets } from "@odradek/protocol/messages/list_offsets";
import type { Connections } from "../cluster/connections.ts";
import { findIn } from "../cluster/answered.ts";
import { askLeaders } from "../cluster/ask_leaders.ts";
import { BrokerRefused, refusalOf } from "../refused.ts";
import type { IsolationLevel } from "./record.ts";

/** Special values for the `timestamp` of an `OffsetQuery`, by Kafka's names. */
export const OFFSET_TIMES = {
  latest: -1,
  earliest: -2,
  "max-timestamp": -3,
  "earliest-local": -4,
  "latest-tiered": -5,
  "earliest-pending-upload": -6,
} as const;

/** The first version of the request that has a special time. */
const FIRST_VERSIONS: ReadonlyMap<number, number> = new Map([[-3, 7], [-4, 8], [-5, 9], [-6, 11]]);

export interface OffsetQuery extends TopicPartition {
  /** Finds the first record at or after this time: epoch ms, or one of `OFFSET_TIMES`. */
  readonly timestamp: number;
}

export interface FoundOffset {
  /** -1 if there is no such record. */
  readonly offset: number;
  /** The record's timestamp in epoch ms; -1 if unknown. */
  readonly timestamp: number;
  /** The record's leader epoch; -1 if unknown. */
  readonly leaderEpoch: number;
}

export interface OffsetOptions {
  /** With "read_committed", a partition ends at its last stable offset. */
  readonly isolationLevel?: IsolationLevel;
}

/** Asks each leader once. Throws Fault "network". */
export function askOffsets<Q extends OffsetQuery>(
  cluster: Connections,
  queries: readonly Q[],
  options: OffsetOptions = {},
): Promise<Map<Q, FoundOffset | BrokerRefused>> {
  return askLeaders(cluster, queries, (leader, some) =>
    askLeaderForOffsets(cluster, some, { leader, ...options })
  );
}

/** Asks for offsets of partitions that this node leads. Throws Fault "network". */
export async function askLeaderForOffsets<Q extends OffsetQuery>(
  cluster: Connections,
  queries: readonly Q[],
  { leader, isolationLevel }: OffsetOptions & { readonly leader: number },
): Promise<Map<Q, FoundOffset | BrokerRefused>> {
  const topics = [...Map.groupBy(queries, ({ topic }) => topic)].map(([name, some]) => ({
    name,
    partitions: some.map(({ partition, timestamp }) => ({
      partitionIndex: partition,
      timestamp: BigInt(timestamp),
    })),
  }));
  const link = await cluster.link({ node: leader });
  const version = link.versionOf(ListOffsets) ?? 0;
  if (queries.some(({ timestamp }) => version < (FIRST_VERSIONS.get(timestamp) ?? 0))) {
    const refusal = new BrokerRefused("UNSUPPORTED_VERSION");
    return new Map(queries.map((query) => [query, refusal]));
  }
  const answer = await link.ask(ListOffsets, {
    replicaId: -1,
    ...(version < 2 ? {} : { isolationLevel: isolationLevel === "read_committed" ? 1 : 0 }),
    topics,
    timeoutMs: cluster.settings.requestTimeoutMs,
  });
  const find = findIn(
    answer.topics.map(({ name, partitions: parts }) => ({ name, parts })),
    ({ partitionIndex }) => partitionIndex,
  );
  return new Map(queries.map((query) => {
    const told = find(query);
    if (told === undefined) return [query, new BrokerRefused("UNKNOWN_TOPIC_OR_PARTITION")];
    const { offset, timestamp, leaderEpoch } = told;
    return [
      query,
      refusalOf(told.errorCode) ??
        { offset: safeInteger(offset), timestamp: safeInteger(timestamp), leaderEpoch },
    ];
  }));
}
