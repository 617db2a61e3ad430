// Whether and how a topic is tiered (KIP-405). Its tiering id is part of every object key. The
// controller assigns a new one whenever tiering is enabled, so earlier uploads never count again.

import { isTieredConfig } from "../compatibility.ts";
import type { ResolvedConfig } from "../configs/resolved_config.ts";
import { topicSetting } from "../configs/topic_config.ts";
import { EXTENSION_STATE } from "../extensions/table.ts";
import { type ClusterImage, CONFIG_RESOURCE, configKey } from "../image.ts";

/** A stored topic config that clients cannot describe, and can set only to repair it. */
export const TIERING_ID_KEY = EXTENSION_STATE.tieringId.key;

/** The value of `local.retention.*` that stands for the total retention. */
export const SAME_AS_TOTAL = -2;

type Configs = ReadonlyMap<string, string>;

/** Effective settings. In all of them, -1 means no limit. */
export interface TopicTiering {
  /** 22 characters of URL-safe Base64. */
  readonly tieringId: string;
  readonly localRetentionMs: number;
  readonly localRetentionBytes: number;
  /** A segment is uploaded once it has reached either lag; 0 is reached at once. */
  readonly copyLagMs: number;
  readonly copyLagBytes: number;
  /** Uploads are stopped, and uploaded segments stay readable (KIP-950). */
  readonly isCopyDisabled: boolean;
}

/** Undefined unless Odradek tiers the topic with these stored configs. */
export function tieringIdOf(configs: Configs | undefined): string | undefined {
  if (!isTieredConfig(configs)) return undefined;
  const { key, codec, version } = EXTENSION_STATE.tieringId;
  const id = codec.decode(configs?.get(key) ?? "", version);
  return id.ok ? id.value : undefined;
}

/** Whether a Kafka plugin has written the topic's remote segments, which Odradek cannot read. */
export function isTieredByKafka(configs: Configs | undefined): boolean {
  return isTieredConfig(configs) && !configs?.has(TIERING_ID_KEY);
}

/** Whether the topic is tiered, but its tiering id is missing or unreadable. */
export function hasUnknownTier(configs: Configs | undefined): boolean {
  return isTieredConfig(configs) && tieringIdOf(configs) === undefined;
}

export function storedTopicConfigs(
  { configs }: Pick<ClusterImage, "configs">,
  topic: string,
): Configs | undefined {
  return configs.get(configKey(CONFIG_RESOURCE.topic, topic));
}

/** Undefined unless Odradek tiers the topic. */
export function topicTiering(
  image: Pick<ClusterImage, "configs">,
  topic: string,
  broker: ResolvedConfig,
): TopicTiering | undefined {
  return tieringOf(storedTopicConfigs(image, topic), broker);
}

/** Like `topicTiering`, from the topic's stored configs. */
export function tieringOf(
  configs: Configs | undefined,
  broker: ResolvedConfig,
): TopicTiering | undefined {
  const tieringId = tieringIdOf(configs);
  if (configs === undefined || tieringId === undefined) return undefined;
  const [time, size] = [tierLimits("ms", configs, broker), tierLimits("bytes", configs, broker)];
  return {
    tieringId,
    localRetentionMs: time.local,
    localRetentionBytes: size.local,
    copyLagMs: time.copyLag,
    copyLagBytes: size.copyLag,
    isCopyDisabled: topicSetting("remote.log.copy.disable", configs, broker),
  };
}

/** The retentions and the copy lag in one unit, with references resolved; -1 means no limit. */
export function tierLimits(
  unit: "ms" | "bytes",
  configs: Configs,
  broker: ResolvedConfig,
): { readonly total: number; readonly local: number; readonly copyLag: number } {
  const total = Math.max(-1, topicSetting(`retention.${unit}`, configs, broker));
  const configured = topicSetting(`local.retention.${unit}`, configs, broker);
  const local = configured === SAME_AS_TOTAL ? total : configured;
  const lag = topicSetting(`remote.copy.lag.${unit}`, configs, broker);
  return { total, local, copyLag: lag === -1 ? local : lag };
}

/** The names of the topics that Odradek tiers. */
export function tieredTopics(image: Pick<ClusterImage, "configs" | "topicIds">): string[] {
  return Array.from(image.topicIds, ([name]) => name).filter(
    (name) => tieringIdOf(storedTopicConfigs(image, name)) !== undefined,
  );
}
