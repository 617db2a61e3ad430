// Creates and deletes topics, and adds partitions.

import { sleep, ZERO_UUID } from "@odradek/base";
import { BrokerRefused, type Cluster, throwIfRefused } from "@odradek/client/internal";
import { CreatePartitions } from "@odradek/protocol/messages/create_partitions";
import { CreateTopics } from "@odradek/protocol/messages/create_topics";
import { DeleteTopics } from "@odradek/protocol/messages/delete_topics";
import { KafkaJSCreateTopicError } from "../errors/admin_errors.ts";
import { KafkaJSAggregateError, type KafkaJSError, KafkaJSTimeout } from "../errors/errors.ts";
import { protocolError } from "../errors/protocol_errors.ts";
import type { ITopicConfig } from "../types/admin/admin.ts";
import {
  type AdminCalls,
  type AdminOptions,
  CHANGE_TIMEOUT_MS,
  controllerOf,
  hasMoved,
  typeOf,
} from "./admin_calls.ts";
import { check, checkTopics } from "./checks.ts";
import { askTopics, throwIfUnusable } from "./metadata.ts";

const LEADERS = { pauseMs: 100, mostMs: 10_000 };

export async function createTopics(
  calls: AdminCalls,
  { topics, validateOnly = false, timeout, waitForLeaders = true }: AdminOptions<"createTopics">,
): Promise<boolean> {
  checkTopics(topics, "topics");
  topics.forEach(checkConfigs);
  const areNew = await calls.call("create topics", async (cluster) => {
    const answer = await cluster.ask(await controllerOf(cluster), CreateTopics, {
      topics: topics.map(creatable),
      timeoutMs: timeout ?? CHANGE_TIMEOUT_MS,
      validateOnly,
    });
    const refused = answer.topics.filter(({ errorCode }) => errorCode !== 0);
    const errors = refused.map(
      ({ name, errorCode }) => new KafkaJSCreateTopicError(protocolError(errorCode), name),
    );
    const moved = errors.find(hasMoved);
    if (moved !== undefined) throw moved;
    if (errors.length > 0 && errors.every(({ type }) => type === "TOPIC_ALREADY_EXISTS")) {
      return false;
    }
    if (errors.length > 0) throw new KafkaJSAggregateError("Topic creation errors", errors);
    return true;
  });
  if (areNew && waitForLeaders && !validateOnly) {
    const names = topics.map(({ topic }) => topic);
    await calls.call("find leaders", (cluster) => leadersOf(cluster, names, timeout));
  }
  return areNew;
}

function checkConfigs({ topic, configEntries }: ITopicConfig): void {
  const where = `Invalid configEntries for topic "${topic}"`;
  if (configEntries === undefined || configEntries === null) return;
  check(Array.isArray(configEntries), `${where}, must be an array`);
  for (const [i, entry] of configEntries.entries()) {
    const isObject = typeof entry === "object" && entry !== null;
    check(isObject, `${where}. Entry ${i} must be an object`);
    for (const property of ["name", "value"] as const) {
      const isText = typeof entry[property] === "string";
      check(isText, `${where}. Entry ${i} must have a valid "${property}" property`);
    }
  }
}

function creatable({ topic, replicaAssignment, configEntries, ...numbers }: ITopicConfig) {
  return {
    name: topic,
    numPartitions: numbers.numPartitions ?? -1,
    replicationFactor: numbers.replicationFactor ?? -1,
    assignments: (replicaAssignment ?? []).map(({ partition, replicas }) => ({
      partitionIndex: partition,
      brokerIds: replicas,
    })),
    configs: (configEntries ?? []).map(({ name, value }) => ({ name, value })),
  };
}

/** Brokers learn of a new topic one after the other. */
async function leadersOf(
  cluster: Cluster,
  names: readonly string[],
  timeoutMs = LEADERS.mostMs,
): Promise<void> {
  const { clock } = cluster;
  const deadlineMs = clock.monotonic() + timeoutMs;
  for (;;) {
    try {
      return throwIfUnusable(await askTopics(cluster, names));
    } catch (error) {
      const isNew = error instanceof BrokerRefused && error.invalidatesMetadata;
      if (!isNew) throw error;
      if (clock.monotonic() >= deadlineMs) {
        throw new KafkaJSTimeout("Timed out while waiting for topic leaders");
      }
      await sleep(clock, LEADERS.pauseMs);
    }
  }
}

export async function createPartitions(
  calls: AdminCalls,
  { topicPartitions, validateOnly = false, timeout }: AdminOptions<"createPartitions">,
): Promise<boolean> {
  check(
    !Array.isArray(topicPartitions) || topicPartitions.length > 0,
    "Empty topic partitions array",
  );
  checkTopics(topicPartitions, "topic partitions");
  await calls.call("create partitions", async (cluster) => {
    const answer = await cluster.ask(await controllerOf(cluster), CreatePartitions, {
      topics: topicPartitions.map(({ topic, count, assignments }) => ({
        name: topic,
        count,
        assignments: assignments?.length ? assignments.map((brokerIds) => ({ brokerIds })) : null,
      })),
      timeoutMs: timeout ?? CHANGE_TIMEOUT_MS,
      validateOnly,
    });
    for (const { errorCode } of answer.results) throwIfRefused(errorCode);
    cluster.invalidate();
  });
  return true;
}

/** A topic that the brokers do not know yet may have been created a moment ago. */
export async function deleteTopics(
  calls: AdminCalls,
  { topics, timeout = CHANGE_TIMEOUT_MS }: AdminOptions<"deleteTopics">,
): Promise<void> {
  check(Array.isArray(topics), `Invalid topics array ${topics}`);
  const areTexts = topics.every((topic) => typeof topic === "string");
  check(areTexts, "Invalid topics array, the names must be a valid string");
  let left: readonly string[] = topics;
  const ask = async (cluster: Cluster): Promise<void> => {
    const answer = await cluster.ask(await controllerOf(cluster), DeleteTopics, (version) => ({
      topicNames: left,
      ...(version < 6 ? {} : { topics: left.map((name) => ({ name, topicId: ZERO_UUID })) }),
      timeoutMs: timeout,
    }));
    cluster.invalidate();
    const refused = answer.responses.filter(({ errorCode }) => errorCode !== 0);
    left = refused.map(({ name }) => name ?? "");
    for (const { errorCode } of refused) throwIfRefused(errorCode);
  };
  const mayPass = (error: KafkaJSError): boolean => {
    const isLate = typeOf(error) === "REQUEST_TIMED_OUT";
    if (isLate) calls.logger.error(TOO_LATE, { error: error.message });
    return hasMoved(error) || typeOf(error) === "UNKNOWN_TOPIC_OR_PARTITION";
  };
  await calls.call("delete topics", ask, mayPass);
}

const TOO_LATE =
  'Could not delete topics, check if "delete.topic.enable" is set to "true" (the default value ' +
  'is "false") or increase the timeout';
