// Finds the partition that a share partition's dead letters go to, and writes batches to it.

import type { NodeId, Uuid } from "@odradek/base";
import { type ClusterImage, CONFIG_RESOURCE, configKey, topicNamed } from "@odradek/metadata";
import {
  type ResolvedConfig,
  type TopicCompression,
  topicConfig,
  topicSetting,
} from "@odradek/metadata/configs/mod";
import { errorName } from "@odradek/protocol/errors";
import { Produce } from "@odradek/protocol/messages/produce";
import { Refusal } from "@odradek/protocol/refusal";
import type { BrokerLinks } from "../../../cluster/broker_links.ts";
import type { DeadLetterConfig } from "../../../groups/share/config.ts";
import type { TopicCreation } from "../../../cluster/topic_creation.ts";

export interface DestinationServices {
  readonly config: () => ResolvedConfig;
  readonly image: () => ClusterImage;
  readonly links: BrokerLinks;
  readonly creation: Pick<TopicCreation, "ensure">;
}

export interface DeadLetterDestination {
  readonly topicId: Uuid;
  readonly partition: number;
  readonly leader: NodeId;
  /** The largest batch that the topic accepts. */
  readonly bytesMax: number;
  /** The largest record that is copied if it fits the topic only when compressed. */
  readonly decompressedBytesMax: number;
  readonly compression: TopicCompression;
}

const ENABLE_KEY = "errors.deadletterqueue.group.enable";
const CREATED_WITH = { [ENABLE_KEY]: "true", "message.timestamp.type": "CreateTime" };
/** The first version that names the topic by its id, so the topic that was checked is written. */
const PRODUCE_VERSION = 13;
const ACKS_ALL = -1;
/** A dead letter is built in memory, and a small batch can decompress to gigabytes. */
const DECOMPRESSED_BYTES_MAX = 32 * 1024 * 1024;

/** Why the topic cannot take dead letters, with the remedy; undefined if it can, once created. */
export function problemOfDestination(
  { config, image }: DestinationServices,
  { topic: name, requiredPrefix, createsTopic }: DeadLetterConfig,
): string | undefined {
  if (name.startsWith("__")) return "names that begin with __ are reserved";
  if (!name.startsWith(requiredPrefix)) {
    const key = "errors.deadletterqueue.topic.name.prefix";
    return `the name must begin with "${requiredPrefix}" (${key})`;
  }
  if (topicNamed(image(), name) === undefined) {
    if (createsTopic) return undefined;
    const key = "errors.deadletterqueue.auto.create.topics.enable";
    return `it does not exist; create it with ${ENABLE_KEY}=true, or set ${key}`;
  }
  if (topicSetting("errors.deadletterqueue.group.enable", overridesOf(image(), name), config())) {
    return undefined;
  }
  return `it does not accept dead letters; set ${ENABLE_KEY}=true on the topic`;
}

/** Checks the topic, and creates it if that is enabled. Throws Refusal, which names the remedy. */
export async function destinationOf(
  services: DestinationServices,
  deadLetters: DeadLetterConfig,
  sourcePartition: number,
): Promise<DeadLetterDestination> {
  const { config, image, creation } = services;
  const { topic: name } = deadLetters;
  let problem = problemOfDestination(services, deadLetters);
  if (problem === undefined && topicNamed(image(), name) === undefined) {
    const refusal = await creation.ensure(name, CREATED_WITH);
    if (refusal !== undefined) throw misconfigured(`cannot create it: ${refusal.message}`);
    problem = problemOfDestination(services, deadLetters);
  }
  const topic = topicNamed(image(), name);
  if (problem !== undefined || topic === undefined) {
    throw misconfigured(problem ?? "it does not exist yet");
  }
  const overrides = overridesOf(image(), name);
  const partition = sourcePartition % topic.partitions.length;
  const leader = topic.partitions[partition]?.leader;
  if (leader === undefined || leader < 0) {
    throw new Refusal("LEADER_NOT_AVAILABLE", `partition ${partition} has no leader`);
  }
  const settings = topicConfig(overrides, config());
  const bytesMax = Math.min(settings.messageBytesMax, settings.segmentBytes);
  const heldBytesMax = Math.max(bytesMax, DECOMPRESSED_BYTES_MAX);
  return {
    topicId: topic.id,
    partition,
    leader,
    bytesMax,
    decompressedBytesMax: Math.min(settings.decompressedBytesMax, heldBytesMax),
    compression: settings.compression,
  };
}

function overridesOf(image: ClusterImage, topic: string): ReadonlyMap<string, string> {
  return image.configs.get(configKey(CONFIG_RESOURCE.topic, topic)) ?? new Map();
}

function misconfigured(detail: string): Refusal {
  return new Refusal("INVALID_CONFIG", detail);
}

/** Resolves when the batch is committed. Throws Refusal, Fault or Malformed. */
export async function produceTo(
  { config, links }: DestinationServices,
  { topicId, partition, leader }: DeadLetterDestination,
  records: Uint8Array,
): Promise<void> {
  const timeoutMs = config().value("request.timeout.ms");
  const topicData = [{ name: "", topicId, partitionData: [{ index: partition, records }] }];
  const body = { acks: ACKS_ALL, timeoutMs, topicData };
  const response = await links.ask(leader, Produce, { version: PRODUCE_VERSION, body, timeoutMs });
  const { errorCode = -1, errorMessage } = response.responses[0]?.partitionResponses[0] ?? {};
  if (errorCode === 0) return;
  const error = errorName(errorCode);
  const detail = errorMessage ? `: ${errorMessage}` : "";
  throw new Refusal(error, `broker ${leader} returned ${error}${detail}`);
}
