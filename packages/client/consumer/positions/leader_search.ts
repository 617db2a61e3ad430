// Finds the leaders of partitions that have none the client knows of, or only one that lags behind.

import type { Connections } from "../../cluster/connections.ts";
import { BrokerRefused } from "../../refused.ts";
import { isOld, type PartitionCursor } from "../fetched.ts";
import { isOfOldTopic, isRecreated } from "./position_check.ts";

/** Undefined if the metadata has no leader, or is too old to use. */
export function leaderOf(cluster: Connections, one: PartitionCursor): number | undefined {
  if (!cluster.isFresh) return undefined;
  const known = cluster.view.topics.get(one.topic)?.partitions[one.partition];
  return known === undefined || isOld(known, one) ? undefined : known.leader;
}

/** `failed`: told of each partition whose leader is not found. */
export async function findLeaders(
  cluster: Connections,
  some: readonly PartitionCursor[],
  failed: (one: PartitionCursor, error: unknown) => void,
): Promise<void> {
  for (const one of some) {
    try {
      const known = await cluster.partition(one);
      if (isRecreated(cluster.view, one)) {
        // The new topic may belong to other members. The coordinator revokes the old one.
        if (one.assignedTopicId !== undefined) throw new BrokerRefused("UNKNOWN_TOPIC_ID");
        throw new BrokerRefused("OFFSET_OUT_OF_RANGE", "the topic was deleted and recreated");
      }
      const isBehind = isOld(known, one);
      // Epochs begin anew with a topic, too: its leader is not behind.
      const isLost = isBehind && isOfOldTopic(cluster.view, one);
      if (isLost) throw new BrokerRefused("OFFSET_OUT_OF_RANGE");
      if (known.leader === undefined || isBehind) throw new BrokerRefused("LEADER_NOT_AVAILABLE");
    } catch (error) {
      failed(one, error);
    }
  }
}
