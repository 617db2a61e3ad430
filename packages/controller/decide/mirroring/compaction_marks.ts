// Records that a promoted topic was compacted. A failback needs to know that even if the policy has
// changed back, because removed records can hide where the two logs diverge.

import { type ClusterImage, CONFIG_RESOURCE } from "@odradek/metadata";
import { readState, stateRecord } from "@odradek/metadata/extensions/stored";
import { EXTENSION_STATE } from "@odradek/metadata/extensions/table";
import { linksOf } from "@odradek/metadata/mirroring/state";
import type { MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";

type ConfigRecordDraft = Extract<MetadataRecordDraft, { readonly type: "ConfigRecord" }>;

/** The records to write together with a config change. */
export function compactionMarks(
  image: ClusterImage,
  { resourceType, resourceName, name: key, value }: ConfigRecordDraft,
): ConfigRecordDraft[] {
  if (resourceType !== CONFIG_RESOURCE.topic || key !== "cleanup.policy") return [];
  // Without a value, the topic follows each broker's default, which the controller cannot know.
  if (typeof value === "string" && !value.includes("compact")) return [];
  const kind = EXTENSION_STATE.detachedTopic;
  return linksOf(image).flatMap((link) => {
    const name = `${link.name}.${resourceName}`;
    const state = readState(image, kind, name);
    if (state?.ok !== true || state.value.wasCompacted === true) return [];
    return [stateRecord(image, kind, { name, value: { ...state.value, wasCompacted: true } })];
  });
}
