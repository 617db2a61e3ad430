// Restores users, ACLs, quotas, configs or group offsets without any topic, into a running cluster.

import { keyOf, type Uuid } from "@odradek/base";
import type { Cluster } from "@odradek/client";
import { readLogOffsets } from "../groups/log_offsets.ts";
import { counted } from "../texts.ts";
import type { OffsetsTarget } from "./groups.ts";
import { isSelected, type RestorePart } from "./selection.ts";
import type { RestoredSettings } from "./settings.ts";
import type { RestoreFindings, RestoreRequest } from "./source.ts";

export interface ExistingTopic extends OffsetsTarget {
  readonly topicId: Uuid;
}

export function onlyParts(all: RestoredSettings, parts: readonly RestorePart[]): RestoredSettings {
  const hasConfigs = parts.includes("configs");
  return {
    clusterConfigs: hasConfigs ? all.clusterConfigs : {},
    otherConfigs: hasConfigs ? all.otherConfigs : [],
    users: parts.includes("users") ? all.users : [],
    quotas: parts.includes("quotas") ? all.quotas : [],
    acls: parts.includes("acls") ? all.acls : [],
  };
}

/** The selected topics of the point that the cluster has, with their current offsets. */
export async function findExistingTopics(
  { admin }: Cluster,
  request: RestoreRequest,
  { warnings, obstacles }: RestoreFindings,
): Promise<ExistingTopic[]> {
  const current = new Map((await admin.listTopics()).map((topic) => [topic.name, topic]));
  const { groups, topics } = request.source.point;
  const consumed = new Set(groups.flatMap(({ offsets }) => offsets.map(({ topic }) => topic)));
  const selected = topics.filter(({ name }) => consumed.has(name) && isSelected(request, name));
  const pairs = selected.flatMap((stored) => {
    const topic = current.get(request.as ?? stored.name);
    return topic === undefined ? [] : [{ stored, topic }];
  });
  const absent = selected
    .map(({ name }) => name)
    .filter((name) => !current.has(request.as ?? name));
  if (absent.length > 0 && request.topic !== undefined) {
    const name = request.as ?? request.topic;
    obstacles.push(`Topic ${name} does not exist. To restore it too, use --with-offsets`);
  } else if (absent.length > 0) warnings.push(`This cluster lacks ${counted("topic", absent)}`);
  // Offsets mean nothing in a topic that was created again, unless it is a restored one.
  const others = pairs.filter(({ stored, topic }) => stored.topicId !== topic.topicId);
  if (others.length > 0 && request.topic === undefined) {
    const names = others.map(({ topic }) => topic.name);
    obstacles.push(
      `The id of ${counted("topic", names)} is not that in the backup, so its offsets may name ` +
        "other records. Add --exclude, or select a restored topic with --topic",
    );
  }
  const partitions = pairs.flatMap(({ topic }) =>
    topic.partitions.map(({ partition }) => ({ topic: topic.name, partition })),
  );
  const [starts, ends] = await Promise.all([
    readLogOffsets(admin, partitions, "earliest"),
    readLogOffsets(admin, partitions, "latest"),
  ]);
  const unread = partitions.map(keyOf).filter((key) => !starts.has(key) || !ends.has(key));
  if (unread.length > 0) {
    obstacles.push(
      `Cannot read the offsets of ${counted("partition", unread)}: see odradek doctor`,
    );
  }
  return pairs.map(({ stored, topic: { name, topicId, partitions: own } }) => {
    const extents = own.map(({ partition }) => {
      const key = keyOf({ topic: name, partition });
      return { startOffset: starts.get(key) ?? 0, endOffset: ends.get(key) ?? 0 };
    });
    return { name, topicId, stored: { name: stored.name, partitions: extents } };
  });
}
