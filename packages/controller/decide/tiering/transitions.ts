// Enables and disables tiering for a topic: assigns its tiering id, and retires the id's prefix.

import { isUuid, randomUuid } from "@odradek/base";
import {
  type ClusterImage,
  CONFIG_RESOURCE,
  isTieredByKafka,
  isTieredConfig,
  storedTopicConfigs,
  TIERING_ID_KEY,
  tieringIdOf,
  type TopicImage,
  topicNamed,
} from "@odradek/metadata";
import { topicSetting } from "@odradek/metadata/configs/mod";
import { checkTopicChanges } from "@odradek/metadata/guards/check";
import { isStateTopic } from "@odradek/metadata/guards/state_topics";
import { sweepLedger, sweepRecords } from "@odradek/metadata/tiering/sweep_ledger";
import { Refusal } from "@odradek/protocol/refusal";
import type { MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";
import type { Configs } from "../compatible_configs.ts";
import type { Circumstances } from "../decision.ts";
import type { ConfigsChange } from "../guards/topic_configs.ts";
import { clusterProblem } from "./nodes.ts";
import { tieringProblems } from "./settings.ts";

/** Checks a topic's new configs, and returns the change of its tiering id. Throws Refusal. */
export function decideTiering(
  image: ClusterImage,
  change: ConfigsChange,
  circumstances: Circumstances,
): Extract<MetadataRecordDraft, { readonly type: "ConfigRecord" }>[] {
  const { name, before, after } = change;
  const { config, random } = circumstances;
  const resource = { resourceType: CONFIG_RESOURCE.topic, resourceName: name };
  const record = { type: "ConfigRecord", ...resource, name: TIERING_ID_KEY } as const;
  if (after.get(TIERING_ID_KEY) !== before.get(TIERING_ID_KEY)) {
    rejectIf(restoredIdProblem(image, after) ?? clusterProblem(image, circumstances));
  }
  if (!isTieredConfig(after)) {
    if (isTieredConfig(before)) checkDisabling(change, circumstances);
    return before.has(TIERING_ID_KEY) ? [{ ...record, value: null }] : [];
  }
  if (isTieredByKafka(before)) return [];
  if (isTieredConfig(before)) {
    // A rule that a static default breaks must not block other changes, such as throttles.
    const existing = tieringProblems(before, config);
    rejectIf(tieringProblems(after, config).find((problem) => !existing.includes(problem)));
    return [];
  }
  rejectIf(clusterProblem(image, circumstances));
  if (isStateTopic(name)) rejectIf(`Topic ${name} holds the cluster's state, and cannot be tiered`);
  rejectIf(tieringProblems(after, config)[0]);
  return [{ ...record, value: randomUuid(random) }];
}

/** Whether a client may set this hidden key: an older controller's AlterConfigs drops the id. */
export function isDroppedId(key: string, configs: Configs): boolean {
  return key === TIERING_ID_KEY && isTieredByKafka(configs);
}

function restoredIdProblem(image: ClusterImage, configs: Configs): string | undefined {
  const id = tieringIdOf(configs) ?? "";
  if (!isUuid(id)) {
    const expected = "the id in the topic's object keys, and remote.storage.enable=true";
    return `Invalid ${TIERING_ID_KEY} ${configs.get(TIERING_ID_KEY)}: expected ${expected}`;
  }
  const isRetired = [...sweepLedger(image).values()].flat().some((one) => one.tieringId === id);
  return isRetired
    ? `The objects of tiering id ${id} are being deleted: use the later id`
    : undefined;
}

function checkDisabling({ name, after }: ConfigsChange, { config }: Circumstances): void {
  if (!topicSetting("remote.log.delete.on.disable", after, config)) {
    rejectIf(
      "Disabling remote.storage.enable loses the topic's remote segments: " +
        "set remote.log.delete.on.disable=true in the same request to confirm it",
    );
  }
  checkTopicChanges(name, [{ kind: "deleteRecords" }], config);
}

function rejectIf(problem: string | undefined): void {
  if (problem !== undefined) throw new Refusal("INVALID_CONFIG", problem);
}

/**
 * Adds the ledger entries for the tiering ids that `records` end. They come first, so that none is
 * lost if the records span batches. Brokers do not sweep a prefix that is still in use.
 */
export function withSweeps(
  image: ClusterImage,
  records: readonly MetadataRecordDraft[],
): MetadataRecordDraft[] {
  const prefixes = records.flatMap((record) => {
    const topic = topicLosingId(image, record);
    const tieringId = topic && storedTopicConfigs(image, topic.name)?.get(TIERING_ID_KEY);
    return topic && tieringId ? [{ topicId: topic.id, tieringId }] : [];
  });
  return [...sweepRecords(prefixes), ...records];
}

function topicLosingId(image: ClusterImage, record: MetadataRecordDraft): TopicImage | undefined {
  if (record.type === "RemoveTopicRecord") return image.topics.get(record.topicId);
  if (record.type !== "ConfigRecord" || record.name !== TIERING_ID_KEY) return undefined;
  const isTopic = record.resourceType === CONFIG_RESOURCE.topic;
  return isTopic ? topicNamed(image, record.resourceName) : undefined;
}
