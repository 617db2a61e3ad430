// topics alter: adds partitions, and changes the replication factor or configs.

import { BrokerRefused, type TopicView, unwrap } from "@odradek/client";
import { warnWithoutEffect } from "../configs/without_effect.ts";
import { Failure } from "../failure.ts";
import { performAssessed } from "../operations/assessed.ts";
import { parseAssignment } from "./assignment.ts";
import type { TopicsContext } from "./flags.ts";
import { selectTopics } from "./select.ts";

export async function alterTopics(context: TopicsContext): Promise<void> {
  const { flags, terminal } = context;
  const { partitions, replicationFactor, config } = flags;
  if ((partitions ?? replicationFactor ?? config) === undefined) {
    // Kafka's tool has only --partitions.
    if (flags.names === undefined) throw new Failure('Missing required argument "[partitions]"');
    throw new Failure("Nothing to change: add --partitions, --replication-factor or --config");
  }
  const selected = await selectTopics(context);
  const names = selected.map(({ name }) => name);
  const configs = config && Object.fromEntries(config);
  if (configs !== undefined) await setConfigs(context, names, configs);
  // This precedes new partitions, since they get the replication factor of the existing ones.
  if (replicationFactor !== undefined) {
    const { changeReplicationFactor } = await import("./replication_factor.ts");
    await changeReplicationFactor(context, names);
  }
  if (partitions !== undefined) {
    const change = { addPartitions: names.map((name) => ({ name, partitions })) };
    await performAssessed(context, change, () => addPartitions(context, selected, partitions));
  }
  if (flags.json !== true) return;
  const altered = names.map((name) => ({ name, partitions, replicationFactor, configs }));
  terminal.print(JSON.stringify({ altered }));
}

async function setConfigs(
  context: TopicsContext,
  names: readonly string[],
  set: Readonly<Record<string, string>>,
): Promise<void> {
  const changes = names.map((name) => ({ type: "topic" as const, name, set, unset: [] }));
  if (changes.length === 0) return;
  await performAssessed(context, { alterConfig: changes }, async () => {
    for (const outcome of (await context.admin.alterConfigs(changes)).values()) unwrap(outcome);
  });
  for (const { type, name } of changes) {
    await warnWithoutEffect(context, { type, name }, { set: Object.keys(set) });
  }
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
