// Finds out after a change of leaders whether positions are still in the log (KIP-320). A leader
// that was not in sync may lack records that were read, and has written others in their place.

import { safeInteger, ZERO_UUID } from "@odradek/base";
import { OffsetForLeaderEpoch } from "@odradek/protocol/messages/offset_for_leader_epoch";
import { findIn } from "../../cluster/answered.ts";
import { askLeadersApart } from "../../cluster/ask_leaders.ts";
import type { Connections } from "../../cluster/connections.ts";
import type { ClusterView } from "../../cluster/view.ts";
import { BrokerRefused, refusalOf } from "../../refused.ts";
import type { PartitionCursor } from "../fetched.ts";

export interface PositionCheckOptions {
  /** With "fail", a position that is no longer in the log is an error. */
  readonly resetOf: (topic: string) => "earliest" | "latest" | "fail";
  readonly failed: (one: PartitionCursor, error: unknown) => void;
}

/** Where the epoch of the last record that was read ends in the leader's log; -1: not known. */
interface EpochEnd {
  readonly leaderEpoch: number;
  readonly endOffset: number;
}

/** Before it, only followers may ask. */
const FOR_CONSUMERS_SINCE = 3;
const IS_KNOWN: EpochEnd = { leaderEpoch: 0, endOffset: Number.POSITIVE_INFINITY };

/** The epoch of the partition's leader; -1: unknown. */
export function epochIn({ topics }: ClusterView, { topic, partition }: PartitionCursor): number {
  return topics.get(topic)?.partitions[partition]?.leaderEpoch ?? -1;
}

/** Whether the topic was deleted, and made anew, since it was fetched. */
export function isOfOldTopic(
  { topics }: ClusterView,
  { topic, topicId }: PartitionCursor,
): boolean {
  return topicId !== undefined && topicId !== topics.get(topic)?.topicId;
}

/**
 * Whether the position belongs to a deleted topic of the same name. In another cluster the ids
 * prove nothing: a mirror may preserve offsets.
 */
export function isRecreated(view: ClusterView, one: PartitionCursor): boolean {
  const { topicId = ZERO_UUID, assignedTopicId } = one;
  const current = view.topics.get(one.topic)?.topicId ?? ZERO_UUID;
  if (assignedTopicId !== undefined) return assignedTopicId !== current;
  const haveIds = topicId !== ZERO_UUID && current !== ZERO_UUID;
  return haveIds && topicId !== current && one.clusterId === view.clusterId;
}

/** Whether a leader has come that may lack the record before the position. */
export function isUnchecked(one: PartitionCursor, leaderEpoch: number): boolean {
  const { leaderEpoch: read, checkedEpoch } = one;
  return read >= 0 && read < leaderEpoch && checkedEpoch < leaderEpoch;
}

/**
 * Moves positions that are not in the leader's log to the first diverging offset, or to the log
 * start if that is unknown, with a warning. With the reset "fail", they get OFFSET_OUT_OF_RANGE.
 */
export async function checkPositions(
  cluster: Connections,
  some: readonly PartitionCursor[],
  { resetOf, failed }: PositionCheckOptions,
): Promise<void> {
  const { view } = cluster;
  try {
    const ends = await askLeadersApart(cluster, some, (node, led) => askLeader(cluster, node, led));
    for (const [one, end] of ends) {
      if (end instanceof Error) {
        failed(one, end);
        continue;
      }
      const position = one.position as number;
      const reset = resetOf(one.topic);
      const isLost = end.endOffset < position || end.leaderEpoch < 0;
      if (isLost) {
        const isFound = end.endOffset >= 0 && end.leaderEpoch >= 0;
        const what = isFound ? `the records from ${end.endOffset} on` : "records that were read";
        const why = `log truncation after a leader change removed ${what}`;
        if (reset === "fail") {
          failed(one, new BrokerRefused("OFFSET_OUT_OF_RANGE", why));
          continue;
        }
        // Without a known divergence any retained record may be unread, so "latest" could skip it.
        one.position = isFound ? end.endOffset : "earliest";
        one.leaderEpoch = isFound ? end.leaderEpoch : -1;
        const place = `${one.topic}-${one.partition}`;
        const message =
          `Read ${place} up to offset ${position}, but ${why}. Resuming from ` +
          (isFound ? `${end.endOffset}` : "its earliest offset");
        cluster.meter.consumerEvent("reset", one.topic);
        cluster.settings.onWarning({ code: "ODRADEK_TRUNCATED", message });
      }
      one.checkedEpoch = epochIn(view, one);
    }
  } catch (error) {
    for (const one of some) failed(one, error);
  }
}

async function askLeader(
  cluster: Connections,
  node: number,
  some: readonly PartitionCursor[],
): Promise<Map<PartitionCursor, EpochEnd | BrokerRefused>> {
  const { view } = cluster;
  const link = await cluster.link({ node });
  const version = link.versionOf(OffsetForLeaderEpoch) ?? 0;
  if (version < FOR_CONSUMERS_SINCE) return new Map(some.map((one) => [one, IS_KNOWN]));
  const answer = await link.ask(OffsetForLeaderEpoch, {
    replicaId: -1,
    topics: [...Map.groupBy(some, ({ topic }) => topic)].map(([topic, parts]) => ({
      topic,
      partitions: parts.map((one) => ({
        partition: one.partition,
        currentLeaderEpoch: epochIn(view, one),
        leaderEpoch: one.leaderEpoch,
      })),
    })),
  });
  const topics = answer.topics.map(({ topic: name, partitions: parts }) => ({ name, parts }));
  const find = findIn(topics, ({ partition }) => partition);
  return new Map(
    some.map((one) => {
      const told = find(one);
      if (told === undefined) return [one, new BrokerRefused("UNKNOWN_TOPIC_OR_PARTITION")];
      const { errorCode, leaderEpoch, endOffset } = told;
      return [one, refusalOf(errorCode) ?? { leaderEpoch, endOffset: safeInteger(endOffset) }];
    }),
  );
}
