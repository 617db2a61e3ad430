// topics --alter: adds partitions or changes the replication factor. `configs` alters configs.

import { BrokerRefused, type TopicView, unwrap } from "@odradek/client";
import { Failure } from "../failure.ts";
import { performAssessed } from "../operations/assessed.ts";
import { parseAssignment } from "./assignment.ts";
import type { TopicsContext } from "./flags.ts";
import { selectTopics } from "./select.ts";

export async function alterTopics(context: TopicsContext): Promise<void> {
  const { flags, terminal } = context;
  const { partitions, replicationFactor } = flags;
  if (partitions === undefined && replicationFactor === undefined) {
    throw new Failure('Missing required argument "[partitions]"');
  }
  const selected = await selectTopics(context);
  const names = selected.map(({ name }) => name);
  // This comes first, since new partitions get the replication factor of the existing ones.
  if (replicationFactor !== undefined) {
    const { changeReplicationFactor } = await import("./replication_factor.ts");
    await changeReplicationFactor(context, names);
  }
  if (partitions !== undefined) {
    const change = { addPartitions: names.map((name) => ({ name, partitions })) };
    await performAssessed(context, change, () => addPartitions(context, selected, partitions));
  }
  if (flags.json !== true) return;
  const altered = names.map((name) => ({ name, partitions, replicationFactor }));
  terminal.print(JSON.stringify({ altered }));
}

async function addPartitions(
  { admin, flags: { replicaAssignment } }: TopicsContext,
  topics: readonly TopicView[],
  partitions: number,
): Promise<void> {
  const assignment =
    replicaAssignment === undefined ? undefined : parseAssignment(replicaAssignment);
  const larger = topics.map((one) => ({
    name: one.name,
    partitions,
    // The flag lists all partitions, but the existing ones keep their replicas.
    replicas: assignment?.slice(one.partitions.length),
  }));
  try {
    const outcomes = larger.length === 0 ? new Map() : await admin.createPartitions(larger);
    for (const outcome of outcomes.values()) unwrap(outcome);
  } catch (error) {
    if (error instanceof BrokerRefused && error.error === "UNSUPPORTED_VERSION") {
      throw new Failure(
        "The brokers do not support CreatePartitions: the partition count is unchanged",
      );
    }
    throw error;
  }
}
