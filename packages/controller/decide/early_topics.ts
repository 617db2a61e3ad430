// A client can create a topic while the brokers of a new cluster are still starting. If such a
// topic has the default replication factor, it gets its missing replicas as they register.

import type { NodeId } from "@odradek/base";
import { forEachInSteps, type Steps } from "@odradek/base/steps";
import {
  brokersWithoutExtensions,
  type ClusterImage,
  CONFIG_RESOURCE,
  type TopicImage,
  topicNamed,
} from "@odradek/metadata";
import { allState } from "@odradek/metadata/extensions/stored";
import { EXTENSION_STATE } from "@odradek/metadata/extensions/table";
import { REDUNDANT_REPLICAS } from "@odradek/metadata/redundancy";
import type { MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";
import type { Circumstances } from "./decision.ts";
import { topicElectionRules } from "./election_rules.ts";
import { partitionChange } from "./partition_change.ts";

const KIND = EXTENSION_STATE.earlyTopic;
/** The copy is not throttled, so an older topic, which may be large, is left to the operator. */
export const EARLY_TOPIC_AGE_MS_MAX = 3_600_000;

type Context = Pick<Circumstances, "config" | "now">;

/** The mark for a new topic that leaves its replication factor to the controller. */
export function earlyTopicRecords(
  image: ClusterImage,
  name: string,
  { config, now }: Context,
): MetadataRecordDraft[] {
  // Nothing says how many brokers will come, but a cluster rarely has fewer than controllers.
  const controllers = Math.max(
    config.value("controller.quorum.voters").length,
    config.value("controller.quorum.bootstrap.servers").length,
  );
  if (image.brokers.size >= Math.min(REDUNDANT_REPLICAS, controllers)) return [];
  if (config.isSet("default.replication.factor")) return [];
  return brokersWithoutExtensions(image).length > 0 ? [] : [markRecord(name, `${now}`)];
}

/** `image` already has the broker, which has registered for the first time. */
export function* earlyTopicGrowth(
  image: ClusterImage,
  brokerId: NodeId,
  { config, now }: Context,
): Steps<MetadataRecordDraft[]> {
  const records: MetadataRecordDraft[] = [];
  const hasKafka = brokersWithoutExtensions(image).length > 0;
  for (const { kind, resourceName, text } of allState(image)) {
    const topic = kind === KIND ? topicNamed(image, resourceName) : undefined;
    if (topic === undefined) continue;
    const grows = !hasKafka && now - Number(text) <= EARLY_TOPIC_AGE_MS_MAX;
    if (grows) records.push(...(yield* addReplica({ image, config }, topic, brokerId)));
    if (!grows || image.brokers.size >= REDUNDANT_REPLICAS) {
      records.push(markRecord(resourceName, null));
    }
  }
  return records;
}

function* addReplica(
  context: Pick<Circumstances, "config"> & { readonly image: ClusterImage },
  topic: TopicImage,
  brokerId: NodeId,
): Steps<MetadataRecordDraft[]> {
  const records: MetadataRecordDraft[] = [];
  const rulesOf = topicElectionRules(context, topic);
  yield* forEachInSteps(topic.partitions, (partition) => {
    const { replicas, adding, removing } = partition;
    if (removing.length > 0 || replicas.includes(brokerId)) return;
    const target = { replicas: [...replicas, brokerId], adding: [...adding, brokerId] };
    const record = partitionChange(topic.id, partition, { target, rules: rulesOf(partition) });
    if (record !== undefined) records.push(record);
  });
  return records;
}

function markRecord(resourceName: string, value: string | null): MetadataRecordDraft {
  const resourceType = CONFIG_RESOURCE.topic;
  return { type: "ConfigRecord", resourceType, resourceName, name: KIND.key, value };
}
