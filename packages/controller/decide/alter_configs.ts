// Configurations are altered, key by key or as whole sets. Each resource is judged for itself: one
// bad key leaves all of it as it was, and the others go on.

import type { NodeId, Uuid } from "@odradek/base";
import type { Steps } from "@odradek/base/steps";
import {
  type ClusterImage,
  CONFIG_RESOURCE,
  configKey,
  problemOfTopicName,
  topicNamed,
} from "@odradek/metadata";
import {
  altered,
  brokerDefinition,
  checkBrokerSettings,
  checkClientMetricsSettings,
  checkGroupSettings,
  checkNewBrokerValues,
  clientMetricsDefinition,
  type ConfigDefinition,
  groupDefinition,
  inheritedOfGroup,
  inheritedOfTopic,
  readAlterations,
  readReplacement,
  repeatedAmong,
  type RequestedAlteration,
  type ResolvedConfig,
  textOf,
  topicDefinition,
  validateTopicConfigs,
} from "@odradek/metadata/configs/mod";
import { GuardViolation } from "@odradek/metadata/guards/check";
import { formerCompactionRecords } from "@odradek/metadata/extensions/former_compaction";
import { isHiddenKey, isKeptIfOmitted } from "@odradek/metadata/extensions/keys";
import { errors } from "@odradek/protocol/errors";
import type {
  IncrementalAlterConfigsResponse,
} from "@odradek/protocol/messages/incremental_alter_configs";
import { MIN_ISR_KEY } from "@odradek/metadata/redundancy";
import { Refusal } from "@odradek/protocol/refusal";
import type { MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";
import { checkBatchSize, type Circumstances, type SlicedDecision } from "./decision.ts";
import {
  checkExtensions,
  checkReadableByKafka,
  type Configs,
  withoutLegacy,
} from "./compatible_configs.ts";
import { checkCordon } from "./cordoned.ts";
import { keepsEligible } from "./election_rules.ts";
import { compactionMarks } from "./extensions/compaction_marks.ts";
import { topicsLosingCompaction } from "./extensions/disabled_compaction.ts";
import { checkAlterable, decideRepair } from "./extensions/repairs.ts";
import { checkClusterState } from "./guards/cluster_state.ts";
import { checkInheritedConfigs, checkTopicConfigs } from "./guards/topic_configs.ts";
import { chosenMinIsrRecords } from "./cluster_min_isr.ts";
import { replicationFactorOf, withDefaultMinIsr } from "./topic_min_isr.ts";
import { checkTieringDefaults } from "./tiering/settings.ts";
import { decideTiering, withSweeps } from "./tiering/transitions.ts";

export type AlterConfigsReply = IncrementalAlterConfigsResponse["responses"][number];

interface Resource {
  readonly resourceType: number;
  readonly resourceName: string;
}

/** Alterations have operations; without them the configs are a whole new set. */
export interface AlteredResource extends Resource {
  readonly configs: readonly (
    & Pick<RequestedAlteration, "name" | "value">
    & Partial<RequestedAlteration>
  )[];
}

export interface AlterConfigsCommand {
  readonly resources: readonly AlteredResource[];
  /** What is not named goes. */
  readonly isReplacement: boolean;
  readonly validateOnly: boolean;
  /** Whether a broker has validated and forwarded the request. */
  readonly isForwarded?: boolean;
  /** Why the requester may not alter a resource. */
  readonly refusalOf: (resource: AlteredResource) => Refusal | undefined;
}

type ConfigRecordDraft = Extract<MetadataRecordDraft, { readonly type: "ConfigRecord" }>;

export function* decideAlterConfigs(
  next: ClusterImage,
  command: AlterConfigsCommand,
  circumstances: Circumstances,
): SlicedDecision<readonly AlterConfigsReply[]> {
  const records: MetadataRecordDraft[] = [];
  const violations: GuardViolation[] = [];
  const isRepeated = repeatedAmong(command.resources);
  const reply: AlterConfigsReply[] = [];
  const uncompacted = new Set<Uuid>();
  for (const resource of command.resources) {
    try {
      const refusal = command.refusalOf(resource);
      if (refusal !== undefined) throw refusal;
      if (isRepeated(resource)) {
        throw new Refusal("INVALID_REQUEST", "Each resource must appear at most once.");
      }
      const { altered, topicIds } = yield* alterOne(next, resource, { command, circumstances });
      const made = keepsEligible(next) ? [...altered, ...inSyncMinChanged(altered)] : altered;
      const repairs = altered.flatMap((record) => decideRepair(next, record));
      const marks = [...compactionMarks(next, altered), ...chosenMinIsrRecords(next, altered)];
      if (!command.validateOnly) {
        records.push(...made, ...repairs, ...marks);
        for (const id of topicIds) uncompacted.add(id);
      }
      reply.push(outcome(resource, errors.NONE.code, null));
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      if (error instanceof GuardViolation && !command.validateOnly) violations.push(error);
      reply.push(outcome(resource, error.code, error.message));
    }
    yield;
  }
  const batch = withSweeps(next, [...formerCompactionRecords(next, uncompacted), ...records]);
  checkBatchSize(batch);
  return { records: batch, reply, violations };
}

export function refusedResource(resource: Resource, { code, message }: Refusal): AlterConfigsReply {
  return outcome(resource, code, message);
}

function outcome({ resourceType, resourceName }: Resource, errorCode: number, text: string | null) {
  return { errorCode, errorMessage: text, resourceType, resourceName };
}

interface Altering {
  readonly command: AlterConfigsCommand;
  readonly circumstances: Circumstances;
}

interface Alteration {
  readonly altered: ConfigRecordDraft[];
  /** The topics that are no longer compacted. */
  readonly topicIds: readonly Uuid[];
}

function* alterOne(
  image: ClusterImage,
  resource: AlteredResource,
  { command, circumstances }: Altering,
): Steps<Alteration> {
  const { config } = circumstances;
  const { resourceType, resourceName } = resource;
  const rules = rulesOf(resourceType, config);
  const present = image.configs.get(configKey(resourceType, resourceName)) ?? new Map();
  for (const { name } of resource.configs) checkAlterable(image, { ...resource, name }, config);
  const alterations = command.isReplacement
    ? []
    : readAlterations(resource.configs as readonly RequestedAlteration[]);
  const requested = command.isReplacement
    ? replaced(resource, present)
    : altered(alterations, { ...rules, present });
  const isTopic = resourceType === CONFIG_RESOURCE.topic;
  const topic = isTopic && present.has(MIN_ISR_KEY) ? topicNamed(image, resourceName) : undefined;
  const settings = topic === undefined
    ? requested
    : withDefaultMinIsr({ image, config }, requested, replicationFactorOf(topic.partitions));
  rules.checkName(resourceName, image);
  const check = (some: Configs): void =>
    rules.check(new Map([...some].filter(([key]) => !isHiddenKey(key))), resourceName);
  check(withoutLegacy(settings, present, check));
  const records = recordsBetween(resource, present, settings);
  checkReadableByKafka(records);
  const change = { name: resourceName, before: present, after: settings };
  if (resourceType === CONFIG_RESOURCE.broker) {
    checkNewBrokerValues(records, config);
    const { isForwarded = false } = command;
    checkCordon(image, { before: present, after: settings, isForwarded });
    const editedLists = alterations
      .filter(({ operation }) => operation === "append" || operation === "subtract")
      .map(({ name }) => name);
    checkClusterState({ ...change, editedLists }, config);
    yield* checkInheritedConfigs(image, change, config);
    yield* checkTieringDefaults(image, change, config);
  }
  if (isTopic) {
    records.push(...decideTiering(image, change, circumstances));
    checkTopicConfigs(change, config);
  }
  if (resourceType === CONFIG_RESOURCE.group) checkExtensions(image, records);
  const topicIds = yield* topicsLosingCompaction(image, { ...change, resourceType }, config);
  return { altered: records, topicIds };
}

function replaced(resource: AlteredResource, present: Configs): Configs {
  const kept = [...present].filter(([key]) => isKeptIfOmitted(resource, key));
  return new Map([...kept, ...readReplacement(resource.configs)]);
}

function recordsBetween(
  { resourceType, resourceName, configs }: AlteredResource,
  before: ReadonlyMap<string, string>,
  after: ReadonlyMap<string, string>,
): ConfigRecordDraft[] {
  const gone = [...before.keys()].filter((name) => !after.has(name))
    .map((name) => [name, null] as const);
  // A broker may have to read a file again that has the same name as before.
  const isNamed = (name: string): boolean =>
    resourceType === CONFIG_RESOURCE.broker && configs.some((one) => one.name === name);
  const set = [...after].filter(([name, value]) => before.get(name) !== value || isNamed(name));
  return [...gone, ...set].map(([name, value]) => ({
    type: "ConfigRecord",
    resourceType,
    resourceName,
    name,
    value,
  }));
}

/**
 * Who is eligible to lead was reckoned by the minimum of in-sync replicas: with another one nobody
 * is (KIP-966). For the same reason it is one for all brokers, and set. Refuses.
 */
function inSyncMinChanged(records: readonly ConfigRecordDraft[]): MetadataRecordDraft[] {
  const record = records.find(({ name }) => name === MIN_ISR_KEY);
  if (record === undefined) return [];
  const { resourceType, resourceName, value } = record;
  if (resourceType === CONFIG_RESOURCE.topic) {
    return [{ type: "ClearElrRecord", topicName: resourceName }];
  }
  if (resourceType === CONFIG_RESOURCE.broker && resourceName !== "") {
    const why = "Broker-level min.insync.replicas cannot be altered while ELR is enabled.";
    throw new Refusal("INVALID_CONFIG", why);
  }
  if (resourceType === CONFIG_RESOURCE.broker && value === null) {
    const why = "Cluster-level min.insync.replicas cannot be removed while ELR is enabled.";
    throw new Refusal("INVALID_CONFIG", why);
  }
  return [{ type: "ClearElrRecord", topicName: "" }];
}

/** What holds for one kind of resource. */
interface Rules {
  readonly definitionOf: (name: string) => ConfigDefinition | undefined;
  readonly inherited: (name: string) => string | null;
  readonly checkName: (name: string, image: ClusterImage) => void;
  readonly check: (settings: ReadonlyMap<string, string>, resourceName: string) => void;
}

function rulesOf(type: number, config: ResolvedConfig): Rules {
  switch (type) {
    case CONFIG_RESOURCE.topic:
      return {
        definitionOf: topicDefinition,
        inherited: (name) => inheritedOfTopic(name, config),
        checkName: checkTopic,
        check: (settings) => {
          const refused = validateTopicConfigs(settings, config);
          if (refused !== undefined) throw new Refusal(refused.error, refused.message);
        },
      };
    case CONFIG_RESOURCE.broker:
      return {
        definitionOf: brokerDefinition,
        inherited: (name) => config.read(name).text,
        checkName: checkBroker,
        check: (settings, name) => checkBrokerSettings(settings, { isForAll: name === "" }),
      };
    case CONFIG_RESOURCE.clientMetrics:
      return {
        definitionOf: clientMetricsDefinition,
        inherited: (name) => {
          const definition = clientMetricsDefinition(name);
          return definition ? textOf(definition.type, definition.default) : null;
        },
        checkName: (name) => refuseEmpty(name, "Subscription name can't be empty"),
        check: checkClientMetricsSettings,
      };
    case CONFIG_RESOURCE.group:
      return {
        definitionOf: groupDefinition,
        inherited: (name) => inheritedOfGroup(name, config),
        checkName: (name) => refuseEmpty(name, "Default group resources are not allowed."),
        check: (settings) => checkGroupSettings(settings, config),
      };
    default:
      throw new Refusal("INVALID_REQUEST", `Unknown resource type ${type}`);
  }
}

function checkTopic(name: string, image: ClusterImage): void {
  refuseEmpty(name, "Default topic resources are not allowed.");
  const problem = problemOfTopicName(name);
  if (problem !== undefined) {
    throw new Refusal("INVALID_TOPIC_EXCEPTION", `Topic name is invalid: ${problem}`);
  }
  if (image.topicIds.has(name)) return;
  throw new Refusal("UNKNOWN_TOPIC_OR_PARTITION", `The topic '${name}' does not exist.`);
}

function checkBroker(name: string, image: ClusterImage): void {
  if (name === "") return;
  if (!/^-?\d+$/.test(name)) {
    throw new Refusal("INVALID_REQUEST", "Unable to parse broker name as a base 10 number.");
  }
  const id = Number(name) as NodeId;
  if (image.brokers.has(id) || image.controllers.has(id)) return;
  throw new Refusal("BROKER_ID_NOT_REGISTERED", `No broker with id ${name} found.`);
}

function refuseEmpty(name: string, message: string): void {
  if (name === "") throw new Refusal("INVALID_REQUEST", message);
}
