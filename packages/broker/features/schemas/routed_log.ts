// Gives this node's schema registry access to `_schemas`: creates the topic, checks its settings,
// and sends requests to its leader over the broker's own inter-broker connections. The registry
// therefore needs no credentials, and the leader need not run a registry.

import { Fault, type NodeId, ZERO_UUID } from "@odradek/base";
import { type ClusterImage, CONFIG_RESOURCE, configKey, topicNamed } from "@odradek/metadata";
import { brokersWithoutExtensions } from "@odradek/metadata/compatibility";
import { type ResolvedConfig, topicSetting } from "@odradek/metadata/configs/mod";
import type { Logger } from "@odradek/network";
import {
  AppendSchemas,
  FetchSchemas,
  SCHEMAS_TOPIC,
  type SchemaLog,
} from "@odradek/protocol/messages/odradek/schema_log";
import { Refusal } from "@odradek/protocol/refusal";
import type { Response } from "@odradek/protocol/schema/mod";
import type { BrokerLinks } from "../../cluster/broker_links.ts";
import type { TopicCreation } from "../../cluster/topic_creation.ts";
import { unsafeSettings } from "./unsafe_settings.ts";

/** How long the leader waits for the in-sync replicas. */
export const APPEND_TIMEOUT_MS = 5000;

export interface RoutedLogOptions {
  readonly image: () => ClusterImage;
  readonly config: () => ResolvedConfig;
  readonly links: Pick<BrokerLinks, "ask">;
  readonly creation: Pick<TopicCreation, "ensure">;
  readonly logger: Pick<Logger, "warn">;
}

/** Failures are error codes in the responses, so that they can cross threads. */
export function routedSchemaLog(options: RoutedLogOptions): SchemaLog {
  const { links } = options;
  const checkSettings = settingsCheck(options);
  return {
    fetch: (body) =>
      findLeader(options)
        .finally(checkSettings)
        .then((leader) => links.ask(leader, FetchSchemas, { version: 0, body, timeoutMs: 0 }))
        .catch((error: unknown) => failedFetch(asRefusal(error))),
    append: (body) =>
      findLeader(options)
        .then((leader) =>
          links.ask(leader, AppendSchemas, { version: 0, body, timeoutMs: APPEND_TIMEOUT_MS }),
        )
        .catch((error: unknown) => failedAppend(asRefusal(error))),
  };
}

/** Returns a function that warns whenever the topic's unsafe settings have changed. */
function settingsCheck({ image, config, logger }: RoutedLogOptions): () => void {
  let checked: ClusterImage | undefined;
  let logged = "";
  return () => {
    if (checked === image()) return;
    checked = image();
    const problems = unsafeSettings(checked, config()).join("; ");
    if (problems !== "" && problems !== logged) {
      logger.warn(`${SCHEMAS_TOPIC} can lose schemas, whose ids would be reused: ${problems}`);
    }
    logged = problems;
  };
}

export function failedFetch({ code, message }: Refusal): Response<typeof FetchSchemas> {
  const nothing = { topicId: ZERO_UUID, highWatermark: -1n, batches: new Uint8Array(0) };
  return { errorCode: code, errorMessage: message, ...nothing };
}

export function failedAppend({ code, message }: Refusal): Response<typeof AppendSchemas> {
  return { errorCode: code, errorMessage: message, isAppended: false, conflicts: 0 };
}

async function findLeader(options: RoutedLogOptions): Promise<NodeId> {
  if (topicNamed(options.image(), SCHEMAS_TOPIC) === undefined) {
    const refusal = await options.creation.ensure(SCHEMAS_TOPIC);
    const what = `Cannot create ${SCHEMAS_TOPIC}`;
    if (refusal) throw new Refusal("UNKNOWN_TOPIC_OR_PARTITION", `${what}: ${refusal.message}`);
  }
  const image = options.image();
  const [partition, ...more] = topicNamed(image, SCHEMAS_TOPIC)?.partitions ?? [];
  if (more.length > 0) {
    const what = `${SCHEMAS_TOPIC} has ${more.length + 1} partitions`;
    throw new Refusal("INVALID_CONFIG", `${what}; the schema registry requires exactly one`);
  }
  checkCompacted(image, options.config());
  const leader = partition?.leader;
  if (leader === undefined || leader < 0) throw new Refusal("LEADER_NOT_AVAILABLE");
  if (!brokersWithoutExtensions(image).includes(leader)) return leader;
  const what = `The leader of ${SCHEMAS_TOPIC}, broker ${leader}, does not run Odradek`;
  throw new Refusal("UNSUPPORTED_VERSION", `${what}; move the partition's leadership`);
}

function checkCompacted({ configs }: ClusterImage, config: ResolvedConfig): void {
  const overrides = configs.get(configKey(CONFIG_RESOURCE.topic, SCHEMAS_TOPIC)) ?? new Map();
  const policy = topicSetting("cleanup.policy", overrides, config).join(",");
  if (policy === "compact") return;
  const what = `${SCHEMAS_TOPIC} has cleanup.policy=${policy}, but retention would delete schemas`;
  throw new Refusal("INVALID_CONFIG", `${what}; set cleanup.policy=compact`);
}

function asRefusal(error: unknown): Refusal {
  if (error instanceof Refusal) return error;
  if (error instanceof Fault) return new Refusal("NETWORK_EXCEPTION", error.message);
  throw error;
}
