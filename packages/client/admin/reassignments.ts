// Partitions are moved to other brokers, and such moves are listed and called off (KIP-455).

import type { TopicPartition } from "@odradek/base";
import {
  AlterPartitionReassignments,
} from "@odradek/protocol/messages/alter_partition_reassignments";
import {
  ListPartitionReassignments,
} from "@odradek/protocol/messages/list_partition_reassignments";
import { findIn } from "../cluster/answered.ts";
import type { Connections } from "../cluster/connections.ts";
import { checkOptions, type OptionNames } from "../options/check_options.ts";
import { BrokerRefused, noAnswer, refusalOf, throwIfRefused } from "../refused.ts";
import { wrongArgument } from "../settings.ts";
import { isNotYetDone, type Outcome, settle } from "./outcome.ts";

/** A partition reassignment in progress. */
export interface Reassignment extends TopicPartition {
  /** Node ids, those in `adding` and `removing` included. */
  readonly replicas: readonly number[];
  readonly adding: readonly number[];
  readonly removing: readonly number[];
}

/** The moves under way, of these partitions or of all. */
export function listReassignments(
  cluster: Connections,
  partitions: readonly TopicPartition[] | "all",
): Promise<Reassignment[]> {
  const topics = partitions === "all"
    ? null
    : [...Map.groupBy(partitions, ({ topic }) => topic)].map(([name, some]) => ({
      name,
      partitionIndexes: some.map(({ partition }) => partition),
    }));
  return cluster.persist(async () => {
    const timeoutMs = cluster.settings.requestTimeoutMs;
    const answer = await cluster.ask("any", ListPartitionReassignments, { topics, timeoutMs });
    throwIfRefused(answer.errorCode, answer.errorMessage);
    return answer.topics.flatMap(({ name: topic, partitions: moving }) =>
      moving.map((one) => ({
        topic,
        partition: one.partitionIndex,
        replicas: one.replicas,
        adding: one.addingReplicas,
        removing: one.removingReplicas,
      }))
    );
  });
}

export interface NewReassignment extends TopicPartition {
  /** Node ids, the preferred leader first; null cancels the reassignment in progress. */
  readonly replicas: readonly number[] | null;
}

export interface ReassignOptions {
  /** Whether the replication factor may change (KIP-860). Default: true. */
  readonly mayChangeCount?: boolean;
}

const ALTER_REASSIGNMENTS_NAMES: OptionNames<ReassignOptions> = {
  of: "alterReassignments()",
  known: { mayChangeCount: true },
  foreign: { allowReplicationFactorChange: "mayChangeCount" },
};

/** The first version of the request with `mayChangeCount`. */
const COUNT_SINCE = 1;

/** Starts or cancels moves. `listReassignments` has those that are not complete. */
export async function alterReassignments<R extends NewReassignment>(
  cluster: Connections,
  reassignments: readonly R[],
  options: ReassignOptions = {},
): Promise<Map<R, Outcome<true>>> {
  const { mayChangeCount = true } = checkOptions(options, ALTER_REASSIGNMENTS_NAMES);
  // A request without replicas would cancel the reassignment.
  if (reassignments.some(({ replicas }) => replicas === undefined)) {
    throw wrongArgument("replicas", undefined, "an array of broker ids, or null to cancel");
  }
  const timeoutMs = cluster.settings.requestTimeoutMs;
  const ask = async (items: readonly R[]): Promise<Map<R, Outcome<true>>> => {
    const topics = [...Map.groupBy(items, ({ topic }) => topic)].map(([name, some]) => ({
      name,
      partitions: some.map(({ partition, replicas }) => ({ partitionIndex: partition, replicas })),
    }));
    const answer = await cluster.ask("any", AlterPartitionReassignments, (version) => {
      if (version >= COUNT_SINCE) {
        return { topics, timeoutMs, allowReplicationFactorChange: mayChangeCount };
      }
      if (mayChangeCount) return { topics, timeoutMs };
      const why = "The brokers do not support mayChangeCount: false (KIP-860)";
      throw new BrokerRefused("UNSUPPORTED_VERSION", why);
    });
    throwIfRefused(answer.errorCode, answer.errorMessage);
    const find = findIn(
      answer.responses.map(({ name, partitions: parts }) => ({ name, parts })),
      ({ partitionIndex }) => partitionIndex,
    );
    return new Map(items.map((item) => {
      const result = find(item);
      if (result === undefined) return [item, noAnswer()];
      return [item, refusalOf(result.errorCode, result.errorMessage) ?? true];
    }));
  };
  return settle(cluster, { items: reassignments, ask, passes: isNotYetDone });
}
