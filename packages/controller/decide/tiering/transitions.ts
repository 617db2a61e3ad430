// Enables and disables tiering for a topic: assigns its tiering id, and retires the id's prefix.

import { isUuid, randomUuid, type Uuid } from "@odradek/base";
import {
  type ClusterImage,
  CONFIG_RESOURCE,
  isTieredByKafka,
  isTieredConfig,
  TIERING_ID_KEY,
  tieringIdOf,
  type TopicImage,
  topicNamed,
} from "@odradek/metadata";
import { topicSetting } from "@odradek/metadata/configs/mod";
import { readState, stateRecord } from "@odradek/metadata/extensions/stored";
import { EXTENSION_STATE } from "@odradek/metadata/extensions/table";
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
  const idRecord = (value: Uuid | null) =>
    stateRecord(image, EXTENSION_STATE.tieringId, { name, value });
  // The client has deleted the unreadable id of an untiered topic.
  if (!isTieredConfig(before) && !isTieredConfig(after) && !after.has(TIERING_ID_KEY)) return [];
  if (after.get(TIERING_ID_KEY) !== before.get(TIERING_ID_KEY)) {
    rejectIf(restoredIdProblem(image, after) ?? clusterProblem(image, circumstances));
  }
  if (!isTieredConfig(after)) {
    if (isTieredConfig(before)) checkDisabling(change, circumstances);
    return before.has(TIERING_ID_KEY) ? [idRecord(null)] : [];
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
  return [idRecord(randomUuid(random))];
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
    const id = topic && readState(image, EXTENSION_STATE.tieringId, topic.name);
    return topic && id?.ok ? [{ topicId: topic.id, tieringId: id.value }] : [];
  });
  return [...sweepRecords(image, prefixes), ...records];
}

function topicLosingId(image: ClusterImage, record: MetadataRecordDraft): TopicImage | undefined {
  if (record.type === "RemoveTopicRecord") return image.topics.get(record.topicId);
  if (record.type !== "ConfigRecord" || record.name !== TIERING_ID_KEY) return undefined;
  // A correction may itself be wrong, so the objects of the replaced id are kept.
  if (record.value !== null) return undefined;
  const isTopic = record.resourceType === CONFIG_RESOURCE.topic;
  return isTopic ? topicNamed(image, record.resourceName) : undefined;
}
