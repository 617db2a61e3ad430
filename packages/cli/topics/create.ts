// topics create

import { BrokerRefused } from "@odradek/client";
import { warnWithoutEffect } from "../configs/without_effect.ts";
import { Failure } from "../failure.ts";
import { failureText } from "../failure_text.ts";
import { paintHead } from "../looks.ts";
import { performAssessed } from "../operations/assessed.ts";
import { parseAssignment } from "./assignment.ts";
import type { TopicsContext } from "./flags.ts";

const COLLISION_WARNING =
  "WARNING: Due to limitations in metric names, topics with a period ('.') or underscore ('_') " +
  "could collide. To avoid issues it is best to use either, but not both.";
const REPLICATION_FACTOR_MAX = 32767;

export async function createTopics(context: TopicsContext): Promise<void> {
  const { admin, flags, terminal } = context;
  const { topic = "", names = [topic], partitions, replicationFactor, replicaAssignment } = flags;
  if (names.some((name) => /[._]/.test(name))) {
    if (flags.json === true) terminal.remark(COLLISION_WARNING, "warning");
    else terminal.print(paintHead(terminal.paint, "warning", COLLISION_WARNING));
  }
  if (partitions !== undefined && partitions < 1) {
    throw new Failure("The partitions must be greater than 0");
  }
  const isOdd = replicationFactor !== undefined &&
    (replicationFactor < 1 || replicationFactor > REPLICATION_FACTOR_MAX);
  if (isOdd) {
    const range = `between 1 and ${REPLICATION_FACTOR_MAX} inclusive`;
    throw new Failure(`The replication factor must be ${range}`);
  }
  const replicas = replicaAssignment === undefined ? undefined : parseAssignment(replicaAssignment);
  const configs = Object.fromEntries(flags.config ?? []);
  const topics = names.map((name) => ({ name, partitions, replicationFactor, replicas, configs }));
  const create = () => admin.createTopics(topics);
  // Only a new topic's configs can have consequences.
  const outcomes = Object.keys(configs).length === 0
    ? await create()
    : await performAssessed(context, { createTopic: topics }, create);
  const created: string[] = [];
  const errors: BrokerRefused[] = [];
  for (const [{ name }, outcome] of outcomes) {
    if (!(outcome instanceof BrokerRefused)) created.push(name);
    else if (outcome.error !== "TOPIC_ALREADY_EXISTS" || !flags.ifNotExists) errors.push(outcome);
  }
  if (flags.json !== true) for (const name of created) terminal.print(`Created topic ${name}.`);
  else if (created.length > 0 || errors.length === 0) terminal.print(JSON.stringify({ created }));
  for (const name of created) {
    await warnWithoutEffect(context, { type: "topic", name }, { set: Object.keys(configs) });
  }
  if (errors.length > 0) throw new Failure(errors.flatMap((error) => failureText(error)));
}
