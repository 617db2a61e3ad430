// DescribeConfigs as every node answers it, broker or controller: what counts for a topic, the node
// itself, all brokers, the node's loggers, a group or a subscription of client metrics. Who may
// ask, the caller knows.

import type { NodeId } from "@odradek/base";
import { type ErrorName, errors } from "@odradek/protocol/errors";
import type {
  DescribeConfigsRequest,
  DescribeConfigsResponse,
} from "@odradek/protocol/messages/describe_configs";
import { Refusal } from "@odradek/protocol/refusal";
import type { ListingSources, Visibility } from "../../extensions/listing.ts";
import { safeDefaults } from "../../guards/state_topics.ts";
import { type ClusterImage, CONFIG_RESOURCE, configKey } from "../../image.ts";
import { problemOfTopicName } from "../../topic_names.ts";
import { describeLoggers, LOGGER_RESOURCE, type Loggers } from "../altering/logger_settings.ts";
import {
  CONFIG_SOURCES,
  describeBroker,
  describeClientMetrics,
  describeCluster,
  describeCopySource,
  type DescribedConfig,
  describeExtensionState,
  describeGroup,
  describeRole,
  describeTopic,
} from "../describe.ts";
import type { ResolvedConfig } from "../resolved_config.ts";

type Asked = DescribeConfigsRequest["resources"][number];
type Answered = DescribeConfigsResponse["results"][number];

export interface DescribingNode {
  readonly nodeId: NodeId;
  readonly image: ClusterImage;
  /** What counts for the node at the moment. */
  readonly config: ResolvedConfig;
  readonly loggers: Loggers;
  readonly isAllowed: (type: "Topic" | "Group" | "Cluster", name: string) => boolean;
  /** For resources that the request does not name. Denials are not logged. */
  readonly isVisible: Visibility;
  readonly rejections?: ListingSources["rejections"];
}

/**
 * Limits the configs that are computed for resources other than distinct topics: a group has
 * configs whether or not it exists, and a resource can be repeated.
 */
const OTHER_BYTES_MAX = 64 * 1024 * 1024;
/** About what a config or synonym takes in memory, apart from its strings. */
const CONFIG_BYTES = 100;

/** Returns a function that describes one resource of the request. */
export function resourceDescriber(
  request: DescribeConfigsRequest,
  node: DescribingNode,
): (asked: Asked) => Answered {
  const topics = new Set<string>();
  /** Topics with equal overrides share one list. */
  const shared = new Map<string, Answered["configs"]>();
  let otherBytes = 0;
  let tooMany: Refusal | undefined;
  const ofTopic = (asked: Asked): Answered["configs"] => {
    const { resourceType, resourceName, configurationKeys } = asked;
    checkTopic(node.image, resourceName);
    topics.add(resourceName);
    const overrides = node.image.configs.get(configKey(resourceType, resourceName)) ?? [];
    const key = JSON.stringify([configurationKeys, ...overrides]);
    return shared.getOrInsertComputed(key, () => selected(describe(node, asked), asked, request));
  };
  const ofOther = (asked: Asked): Answered["configs"] => {
    const all = describe(node, asked);
    otherBytes += all.reduce((sum, one) => sum + sizeOf(one, request), 0);
    if (otherBytes > OTHER_BYTES_MAX) tooMany = invalid("Too many resources; send fewer at once");
    return selected(all, asked, request);
  };
  return (asked) => {
    const { resourceType, resourceName } = asked;
    try {
      const [type, error] = guarded(resourceType);
      if (!node.isAllowed(type, resourceName)) throw new Refusal(error);
      const isNewTopic = type === "Topic" && !topics.has(resourceName);
      if (!isNewTopic && tooMany !== undefined) return undescribed(asked, tooMany);
      const configs = isNewTopic ? ofTopic(asked) : ofOther(asked);
      return { errorCode: errors.NONE.code, errorMessage: "", resourceType, resourceName, configs };
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      return undescribed(asked, error);
    }
  };
}

function sizeOf(config: DescribedConfig, request: DescribeConfigsRequest): number {
  const copies = 1 + (request.includeSynonyms ? config.synonyms.length : 0);
  const documentation = request.includeDocumentation ? (config.documentation?.length ?? 0) : 0;
  return copies * (CONFIG_BYTES + config.name.length + (config.value?.length ?? 0)) + documentation;
}

export function undescribed(
  { resourceType, resourceName }: Asked,
  { code, message }: Refusal,
): Answered {
  return { errorCode: code, errorMessage: message, resourceType, resourceName, configs: [] };
}

function selected(
  all: readonly DescribedConfig[],
  { configurationKeys }: Asked,
  { includeSynonyms, includeDocumentation }: DescribeConfigsRequest,
): Answered["configs"] {
  const isAsked = isWanted(configurationKeys);
  return all.filter(({ name }) => isAsked(name)).map((one) => ({
    name: one.name,
    value: one.value,
    readOnly: one.readOnly,
    configSource: one.source,
    isSensitive: one.sensitive,
    synonyms: includeSynonyms ? [...one.synonyms] : [],
    configType: one.type,
    documentation: includeDocumentation ? one.documentation : null,
  }));
}

/** No keys are all of them, as null is. */
function isWanted(keys: readonly string[] | null): (name: string) => boolean {
  if (keys === null || keys.length === 0) return () => true;
  const wanted = new Set(keys);
  return (name) => wanted.has(name);
}

function guarded(type: number): ["Topic" | "Group" | "Cluster", ErrorName] {
  switch (type) {
    case CONFIG_RESOURCE.topic:
      return ["Topic", "TOPIC_AUTHORIZATION_FAILED"];
    case CONFIG_RESOURCE.group:
      return ["Group", "GROUP_AUTHORIZATION_FAILED"];
    default:
      return ["Cluster", "CLUSTER_AUTHORIZATION_FAILED"];
  }
}

/** Replaces the broker's values that a state topic does not inherit. */
function withSafeDefaults(
  entries: readonly DescribedConfig[],
  defaults: ReadonlyMap<string, string>,
): DescribedConfig[] {
  return entries.map((entry) => {
    const { name } = entry;
    const value = defaults.get(name);
    if (value === undefined || entry.source === CONFIG_SOURCES.topic) return entry;
    const source = CONFIG_SOURCES.default;
    return { ...entry, value, source, synonyms: [{ name, value, source }] };
  });
}

function describe(
  { image, config, nodeId, loggers, isVisible, rejections }: DescribingNode,
  { resourceType, resourceName: name, configurationKeys }: Asked,
): DescribedConfig[] {
  const overrides = image.configs.get(configKey(resourceType, name)) ?? new Map<string, string>();
  switch (resourceType) {
    case CONFIG_RESOURCE.topic:
      checkTopic(image, name);
      // Monitoring tools request one key of thousands of topics.
      return [
        ...withSafeDefaults(
          describeTopic(overrides, config, isWanted(configurationKeys)),
          safeDefaults(name, config),
        ),
        ...describeCopySource(overrides, configurationKeys),
        ...describeRole(image, name, configurationKeys),
      ];
    case CONFIG_RESOURCE.broker:
      if (name === "") {
        const listing = describeExtensionState(image, configurationKeys, { isVisible, rejections });
        return [...describeCluster(config), ...listing];
      }
      checkNode(name, nodeId, ", expected {} or empty string, but received ");
      return describeBroker(config, image);
    case LOGGER_RESOURCE:
      if (name === "") throw invalid("Broker id must not be empty");
      checkNode(name, nodeId, ", expected {} but received ");
      return describeLoggers(loggers);
    case CONFIG_RESOURCE.clientMetrics:
      if (name === "") throw invalid("Client metrics subscription name must not be empty");
      return describeClientMetrics(overrides);
    case CONFIG_RESOURCE.group:
      if (name === "") throw invalid("Group name must not be empty");
      return describeGroup(overrides, config);
    default:
      throw invalid(`Unknown resource type ${resourceType}`);
  }
}

function checkTopic(image: ClusterImage, name: string): void {
  const problem = problemOfTopicName(name);
  if (problem !== undefined) {
    throw new Refusal("INVALID_TOPIC_EXCEPTION", `Topic name is invalid: ${problem}`);
  }
  if (!image.topicIds.has(name)) throw new Refusal("UNKNOWN_TOPIC_OR_PARTITION");
}

/** Only a node knows what counts for it. `unexpected`: how Kafka goes on, its own id at {}. */
function checkNode(name: string, nodeId: NodeId, unexpected: string): void {
  if (name === String(nodeId)) return;
  if (!/^-?\d+$/.test(name)) throw invalid(`Broker id must be an integer, but it is: ${name}`);
  throw invalid(`Unexpected broker id${unexpected.replace("{}", String(nodeId))}${name}`);
}

function invalid(message: string): Refusal {
  return new Refusal("INVALID_REQUEST", message);
}
