// Records how a promoted topic was compacted. A failback needs that even if the configs have
// changed back, because removed records can hide a deleted key, or where the two logs diverge.

import { type ClusterImage, CONFIG_RESOURCE } from "@odradek/metadata";
import type { DetachedTopic } from "@odradek/metadata/extensions/formats";
import { readState, readStates, stateRecord } from "@odradek/metadata/extensions/stored";
import { EXTENSION_STATE } from "@odradek/metadata/extensions/table";
import { storedTopicConfigs } from "@odradek/metadata/tiering/topic_tiering";
import type { MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";

type ConfigRecordDraft = Extract<MetadataRecordDraft, { readonly type: "ConfigRecord" }>;

const [POLICY, DELETE_RETENTION] = ["cleanup.policy", "delete.retention.ms"];

/** The records to write together with the changes of one resource. */
export function compactionMarks(
  image: ClusterImage,
  changes: readonly ConfigRecordDraft[],
): ConfigRecordDraft[] {
  const relevant = changes.filter(
    ({ resourceType, name }) =>
      resourceType === CONFIG_RESOURCE.topic && (name === POLICY || name === DELETE_RETENTION),
  );
  const topic = relevant[0]?.resourceName;
  if (topic === undefined) return [];
  const kind = EXTENSION_STATE.detachedTopic;
  return readStates(image, EXTENSION_STATE.link).flatMap(([link]) => {
    const name = `${link}.${topic}`;
    const state = readState(image, kind, name);
    if (state?.ok !== true) return [];
    const value = relevant.reduce((one, change) => marked(image, one, change), state.value);
    return [stateRecord(image, kind, { name, value })];
  });
}

/** An unset config follows each broker's default, so this assumes the worst value for it. */
function marked(
  image: ClusterImage,
  topic: DetachedTopic,
  { resourceName, name, value }: ConfigRecordDraft,
): DetachedTopic {
  if (name === POLICY) {
    return (value ?? "compact").includes("compact") ? { ...topic, wasCompacted: true } : topic;
  }
  const former = value === null ? undefined : storedTopicConfigs(image, resourceName)?.get(name);
  const formerMs = Number(former ?? 0);
  return {
    ...topic,
    deleteRetentionMsMin: Math.min(formerMs, topic.deleteRetentionMsMin ?? Infinity),
  };
}
