// The state of mirroring. It is JSON in hidden configs, so the metadata log needs no record type
// that Kafka or an older release cannot read. The keys, after `odradek.mirroring.`:
//
// | resource | key                     | value                                       |
// |----------|-------------------------|---------------------------------------------|
// | topic    | source                  | `Mirror`                                    |
// | cluster  | link.<link>             | `MirrorLink`                                |
// | cluster  | detached.<link>.<topic> | `DetachedTopic`                             |
// | cluster  | quota.<link>.<quota>    | a quota that the link has created           |
// | cluster  | producer.ids            | the ranges of ids issued before each jump   |

import { type Uuid, ZERO_UUID } from "@odradek/base";
import type { LinkSettings } from "@odradek/protocol/messages/odradek/mirrors";
import { MIRROR_KEY, MIRRORING_KEY_PREFIX } from "../copies.ts";
import { type ClusterImage, CONFIG_RESOURCE, configKey, type TopicImage } from "../image.ts";
import { storedTopicConfigs } from "../tiering/topic_tiering.ts";

export interface MirrorLink {
  readonly name: string;
  readonly settings: LinkSettings;
  readonly isPaused: boolean;
  /** After a cutover of the whole link, it copies no new topics, ACLs or quotas. */
  readonly isClosed: boolean;
}

export interface Mirror {
  readonly link: string;
  /** Zero if the source has no topic ids. */
  readonly sourceTopicId: Uuid;
  /** The first local leader epoch. Every mirrored batch has a lower one. */
  readonly firstEpoch: number;
  readonly createdMs: number;
  /** It is stored because retention at the source can erase the evidence. */
  readonly haltReason?: string | undefined;
}

/**
 * A topic that its link copies again only in a resync. Its id must not be reused after a deletion,
 * because a stopped broker would take its old replica for one of the new topic.
 */
export interface DetachedTopic {
  /** False: the topic was here before the link, as in a failback. */
  readonly isPromoted: boolean;
  readonly sourceTopicId: Uuid;
  /** The sum of the end offsets at the cutover; -1 if unknown. */
  readonly endOffsetSum: number;
}

export type IdRange = readonly [first: number, end: number];

export const LINK_PREFIX = `${MIRRORING_KEY_PREFIX}link.`;
export const ISSUED_IDS_KEY = `${MIRRORING_KEY_PREFIX}producer.ids`;

export const detachedPrefix = (link: string): string => `${MIRRORING_KEY_PREFIX}detached.${link}.`;
export const quotaPrefix = (link: string): string => `${MIRRORING_KEY_PREFIX}quota.${link}.`;

type Configs = ReadonlyMap<string, string>;

/** The configs of an image never change, so each set is parsed once. */
const parsed = new WeakMap<Configs, ReadonlyMap<string, unknown>>();

function valuesOf(configs: Configs | undefined): ReadonlyMap<string, unknown> {
  if (configs === undefined) return new Map();
  let values = parsed.get(configs);
  if (values === undefined) {
    const own = [...configs].filter(([key]) => key.startsWith(MIRRORING_KEY_PREFIX));
    values = new Map(
      own.map(([key, text]) => [key, parseValue(text)] as const).filter(([, one]) => one),
    );
    parsed.set(configs, values);
  }
  return values;
}

/** Kafka and older releases let clients set these keys, so a value may not be the controller's. */
function parseValue(text: string): unknown {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === "object" ? value : undefined;
  } catch {
    return undefined;
  }
}

function clusterValues({ configs }: ClusterImage): ReadonlyMap<string, unknown> {
  return valuesOf(configs.get(configKey(CONFIG_RESOURCE.broker, "")));
}

/** The cluster's values under a prefix, by the rest of their keys. */
export function storedUnder<Value>(image: ClusterImage, prefix: string): Map<string, Value> {
  const entries = [...clusterValues(image)].filter(([key]) => key.startsWith(prefix));
  return new Map(entries.map(([key, value]) => [key.slice(prefix.length), value as Value]));
}

export function linksOf(image: ClusterImage): MirrorLink[] {
  return [...storedUnder<MirrorLink>(image, LINK_PREFIX).values()].filter(
    (link) => "settings" in link,
  );
}

export function linkNamed(image: ClusterImage, name: string): MirrorLink | undefined {
  return clusterValues(image).get(LINK_PREFIX + name) as MirrorLink | undefined;
}

export function mirrorOf(image: ClusterImage, topic: string): Mirror | undefined {
  return valuesOf(storedTopicConfigs(image, topic)).get(MIRROR_KEY) as Mirror | undefined;
}

/** A source that is upgraded gives ids to the topics that had none. */
export function isSameTopic({ sourceTopicId }: Mirror | DetachedTopic, topicId: Uuid): boolean {
  return sourceTopicId === topicId || sourceTopicId === ZERO_UUID;
}

export function mirroredTopics(image: ClusterImage, link: string): TopicImage[] {
  return [...image.topics.values()].filter(({ name }) => mirrorOf(image, name)?.link === link);
}

export function detachedTopics(image: ClusterImage, link: string): Map<string, DetachedTopic> {
  return storedUnder(image, detachedPrefix(link));
}

export function issuedProducerIds(image: ClusterImage): readonly IdRange[] {
  return (clusterValues(image).get(ISSUED_IDS_KEY) as IdRange[] | undefined) ?? [];
}
