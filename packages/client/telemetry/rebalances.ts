// Tells of changes of the partitions of group consumers.

import type { TopicPartition } from "@odradek/base";
import type { Connections } from "../cluster/connections.ts";
import { attributesOf, type ClientEvent, REBALANCES } from "./channels.ts";

interface Change {
  /** As in `onRebalance`. */
  readonly type: "assigned" | "revoked" | "lost";
  readonly partitions: readonly TopicPartition[];
}

/** `odradek.client.rebalance`: partitions were assigned, revoked or lost. */
export interface RebalanceEvent extends ClientEvent, Change {}

interface Member {
  readonly cluster: Connections;
  readonly groupId: string;
}

export function tellRebalance({ cluster, groupId }: Member, change: Change): void {
  if (!REBALANCES.hasSubscribers || change.partitions.length === 0) return;
  const about = { "messaging.consumer.group.name": groupId };
  const attributes = attributesOf(cluster.settings.clientId, about);
  const event: RebalanceEvent = { attributes, ...change };
  REBALANCES.publish(event);
}
