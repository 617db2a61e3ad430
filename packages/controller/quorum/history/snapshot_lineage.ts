// Decides whether a leader's snapshot continues the local metadata when the logs no longer overlap.
// Topics, processes and log directories have random ids, which two clusters do not share.

import type { NodeId, Uuid } from "@odradek/base";
import type { PartitionLog } from "@odradek/log";
import { type ClusterImage, metadataBatch } from "@odradek/metadata";
import { visitBatches } from "../log/stored_batches.ts";

export interface LocalMetadata {
  readonly nodeId: NodeId;
  /** What has been applied; the log continues it. */
  readonly image: ClusterImage;
  readonly log: PartitionLog;
}

/** True if the local metadata has topics, and no id in common with the snapshot. */
export async function isUnrelated(local: LocalMetadata, snapshot: ClusterImage): Promise<boolean> {
  const { topics, incarnations, directories } = await idsOf(local);
  if (topics.size === 0 || [...topics].some((id) => snapshot.topics.has(id))) return false;
  // An operator may have moved other brokers to the new cluster with their directories. This one
  // registers only after its metadata has passed the check, so its own directories are evidence.
  const own = directories.get(local.nodeId) ?? [...directories.values()].flat();
  const brokers = [...snapshot.brokers.values()];
  if (brokers.some((broker) => broker.directories.some((id) => own.includes(id)))) return false;
  const nodes = [...brokers, ...snapshot.controllers.values()];
  return !nodes.some(({ incarnationId }) => incarnations.has(incarnationId));
}

async function idsOf({ image, log }: LocalMetadata) {
  const brokers = [...image.brokers.values()];
  const nodes = [...brokers, ...image.controllers.values()];
  const topics = new Set<Uuid>(image.topicIds.values());
  const incarnations = new Set<Uuid>(nodes.map(({ incarnationId }) => incarnationId));
  const directories = new Map<number, readonly Uuid[]>(
    brokers.map((broker) => [broker.id, broker.directories]),
  );
  await visitBatches(log, image.endOffset, (batch) => {
    for (const record of metadataBatch(batch).records) {
      if (record.type === "TopicRecord") topics.add(record.topicId);
      if (record.type === "RemoveTopicRecord") topics.delete(record.topicId);
      if (record.type === "RegisterControllerRecord") incarnations.add(record.incarnationId);
      if (record.type !== "RegisterBrokerRecord") continue;
      incarnations.add(record.incarnationId);
      directories.set(record.brokerId, record.logDirs);
    }
  });
  return { topics, incarnations, directories };
}
