// Moves partitions to other brokers, and shows the moves in progress.

import { type Cluster, throwIfRefused } from "@odradek/client/internal";
import { AlterPartitionReassignments } from "@odradek/protocol/messages/alter_partition_reassignments";
import { ListPartitionReassignments } from "@odradek/protocol/messages/list_partition_reassignments";
import { KafkaJSAlterPartitionReassignmentsError } from "../errors/admin_errors.ts";
import { KafkaJSAggregateError } from "../errors/errors.ts";
import { protocolError } from "../errors/protocol_errors.ts";
import type { ListPartitionReassignmentsResponse } from "../types/admin/admin.ts";
import {
  type AdminCalls,
  type AdminOptions,
  CHANGE_TIMEOUT_MS,
  controllerOf,
  isPassing,
} from "./admin_calls.ts";
import { check, checkTopics } from "./checks.ts";

/** Throws KafkaJSAggregateError with an error for each partition that is refused. */
export async function alterPartitionReassignments(
  calls: AdminCalls,
  { topics, timeout = CHANGE_TIMEOUT_MS }: AdminOptions<"alterPartitionReassignments">,
): Promise<void> {
  checkTopics(topics, "topics");
  topics.forEach(checkAssignment);
  await calls.call("reassign partitions", async (cluster) => {
    const answer = await cluster.ask(await controllerOf(cluster), AlterPartitionReassignments, {
      timeoutMs: timeout,
      topics: topics.map(({ topic, partitionAssignment }) => ({
        name: topic,
        partitions: partitionAssignment.map(({ partition, replicas }) => ({
          partitionIndex: partition,
          replicas,
        })),
      })),
    });
    const { errorCode } = answer;
    if (errorCode !== 0) {
      throw new KafkaJSAlterPartitionReassignmentsError(protocolError(errorCode));
    }
    const errors = answer.responses.flatMap(({ name, partitions }) =>
      partitions
        .filter((one) => one.errorCode !== 0)
        .map((one) => {
          const error = protocolError(one.errorCode);
          return new KafkaJSAlterPartitionReassignmentsError(error, name, one.partitionIndex);
        }),
    );
    if (errors.length === 0) return;
    throw new KafkaJSAggregateError("Errors altering partition reassignments", errors);
  });
}

function checkAssignment({
  topic,
  partitionAssignment,
}: AdminOptions<"alterPartitionReassignments">["topics"][number]): void {
  const isList = Array.isArray(partitionAssignment);
  check(isList, `Invalid partitions array: ${partitionAssignment} for topic: ${topic}`);
  for (const { partition, replicas } of partitionAssignment) {
    const isNumber = typeof partition === "number" && partition >= 0;
    check(isNumber, `Invalid partitions index: ${partition} for topic: ${topic}`);
    const where = `${replicas} for topic: ${topic} on partition: ${partition}`;
    check(Array.isArray(replicas), `Invalid replica assignment: ${where}`);
    const areNumbers = replicas.every((replica) => typeof replica === "number" && replica >= 0);
    const wanted = "Replicas must be a non negative number";
    check(areNumbers, `Invalid replica assignment: ${where}. ${wanted}`);
  }
}

export async function listPartitionReassignments(
  calls: AdminCalls,
  { topics, timeout = CHANGE_TIMEOUT_MS }: AdminOptions<"listPartitionReassignments"> = {},
): Promise<ListPartitionReassignmentsResponse> {
  if (topics) {
    checkTopics(topics, "topics");
    topics.forEach(checkPartitions);
  }
  const ask = async (cluster: Cluster) => {
    const answer = await cluster.ask(await controllerOf(cluster), ListPartitionReassignments, {
      timeoutMs: timeout,
      topics:
        topics?.map(({ topic, partitions }) => ({ name: topic, partitionIndexes: partitions })) ??
        null,
    });
    throwIfRefused(answer.errorCode);
    return answer.topics;
  };
  const found = await calls.call("list reassignments", ask, isPassing);
  return {
    topics: found.map(({ name, partitions }) => ({
      topic: name,
      // What kafkajs returns has other names than its types say: programs find both.
      name,
      partitions: partitions.map((one) => ({ ...one, partition: one.partitionIndex })),
    })),
  };
}

function checkPartitions({ topic, partitions }: { topic: string; partitions: number[] }): void {
  const where = `Invalid partition array: ${partitions} for topic: ${topic}`;
  check(Array.isArray(partitions), where);
  const areNumbers = partitions.every((one) => typeof one === "number" && one >= 0);
  check(areNumbers, `${where}. The partition indices have to be a valid number greater than 0.`);
}
