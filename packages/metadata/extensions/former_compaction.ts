// Remembers the topics whose compaction was disabled. Any of their replicas may lack older values
// of a key, even if the leader's log is complete, so a failback must not truncate them in place.

import type { Uuid } from "@odradek/base";
import type { MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";
import type { RegisteredFeature } from "../compatibility.ts";
import type { ResolvedConfig } from "../configs/mod.ts";
import { type ClusterImage, CONFIG_RESOURCE, configKey } from "../image.ts";
import { readState, readStates, stateRecord } from "./stored.ts";
import { EXTENSION_STATE } from "./table.ts";

const KIND = EXTENSION_STATE.formerCompaction;

/** Beyond this number, one mark stands for all topics. That bounds the state and the batch. */
export const FORMERLY_COMPACTED_TOPICS_MAX = 1000;
const ALL_TOPICS = "all";

/** A broker registers with this feature if its file enables compaction by default. */
export const DEFAULT_COMPACTION_FEATURE = "odradek.default.compaction";

/** `config` is the broker's static configuration. */
export function compactionFeatures(config: ResolvedConfig): RegisteredFeature[] {
  if (!compactsByDefault(config)) return [];
  return [{ name: DEFAULT_COMPACTION_FEATURE, minSupportedVersion: 0, maxSupportedVersion: 1 }];
}

/** Whether any broker may compact the topics without a `cleanup.policy` of their own. */
export function mayCompactByDefault(image: ClusterImage, config: ResolvedConfig): boolean {
  const stored = (name: string): ReadonlyMap<string, string> =>
    image.configs.get(configKey(CONFIG_RESOURCE.broker, name)) ?? new Map();
  const compactsWith = (broker: ReadonlyMap<string, string>): boolean =>
    compactsByDefault(config.withDynamic({ cluster: stored(""), broker }));
  const isClusterDefault = compactsWith(new Map());
  return [...image.brokers.values()].some(({ id, features }) => {
    if (features.has(DEFAULT_COMPACTION_FEATURE)) return true;
    const own = stored(String(id));
    return own.has("log.cleanup.policy") ? compactsWith(own) : isClusterDefault;
  });
}

function compactsByDefault(config: ResolvedConfig): boolean {
  return config.value("log.cleanup.policy").includes("compact");
}

export function wasFormerlyCompacted(image: Pick<ClusterImage, "configs">, topicId: Uuid): boolean {
  return [topicId, ALL_TOPICS].some((name) => readState(image, KIND, name) !== undefined);
}

/** Marks the topics, and removes the marks of deleted ones. */
export function formerCompactionRecords(
  image: ClusterImage,
  topicIds: ReadonlySet<Uuid>,
): MetadataRecordDraft[] {
  const added = [...topicIds].filter((id) => !wasFormerlyCompacted(image, id));
  if (added.length === 0) return [];
  const stored = readStates(image, KIND).map(([id]) => id);
  const deleted = stored.filter((id) => !image.topics.has(id as Uuid));
  if (stored.length - deleted.length + added.length > FORMERLY_COMPACTED_TOPICS_MAX) {
    return [stateRecord(image, KIND, { name: ALL_TOPICS, value: "true" })];
  }
  return [
    ...deleted.map((name) => stateRecord(image, KIND, { name, value: null })),
    ...added.map((name) => stateRecord(image, KIND, { name, value: "true" })),
  ];
}
