// What a resync and a switch share when they replace a topic with an empty mirror.

import type { Uuid } from "@odradek/base";
import { storedTopicConfigs, type TopicImage } from "@odradek/metadata";
import { isHiddenKey } from "@odradek/metadata/extensions/keys";
import type { SourceTopic } from "@odradek/protocol/messages/odradek/mirrors";
import { Refusal } from "@odradek/protocol/refusal";
import type { Records } from "./records.ts";
import { type LinkContext, resyncTopic } from "./topics.ts";

/** A comparison of logs holds only in its leader epochs. A promotion also begins new ones. */
export function checkLeaderEpochs(
  { name, partitions }: TopicImage,
  epochs: readonly number[],
): void {
  if (partitions.map(({ leaderEpoch }) => leaderEpoch).join() === epochs.join()) return;
  throw new Refusal(
    "INVALID_UPDATE_VERSION",
    `Topic ${name} has changed its leaders: repeat the command`,
  );
}

/** The mirror keeps the topic's replication factor, and the configs that a link does not copy. */
export function replaceWithSettings(
  context: LinkContext,
  replacedId: Uuid,
  source: SourceTopic,
): Records {
  const { image, link } = context;
  const first = image.topics.get(replacedId)?.partitions[0];
  if (first === undefined) return resyncTopic(context, replacedId, source);
  const kept = [...(storedTopicConfigs(image, source.name) ?? [])]
    .filter(([name]) => !isHiddenKey(name) && !source.configs.some((one) => one.name === name))
    .map(([name, value]) => ({ name, value }));
  const replicas = first.replicas.length - first.adding.length;
  const replicationFactor = Math.max(replicas, link.settings.replicationFactor);
  const settings = { ...link.settings, replicationFactor };
  const configs = [...source.configs, ...kept];
  return resyncTopic({ ...context, link: { ...link, settings } }, replacedId, {
    ...source,
    configs,
  });
}
