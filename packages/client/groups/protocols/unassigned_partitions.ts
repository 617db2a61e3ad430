// Detects a cooperative rebalance that has stopped halfway.
//
// A partition that moves has no owner between two rebalances, and its former owner starts the
// second one. If that is a static member which restarts first, the coordinator returns its stored
// assignment without a rebalance, and no member would ever consume the partition.

import { keyOf } from "@odradek/base";
import { DescribeGroups } from "@odradek/protocol/messages/describe_groups";
import type { Connections } from "../../cluster/connections.ts";
import type { Coordinator } from "../../cluster/coordinator.ts";
import { BrokerRefused, throwIfRefused } from "../../refused.ts";
import { decodeAssignment } from "../consumer_protocol.ts";

/** Whether a stable group leaves a partition of these topics unassigned. Throws like a request. */
export async function hasUnassignedPartitions(
  cluster: Connections,
  coordinator: Coordinator,
  topics: readonly string[],
): Promise<boolean> {
  const { groups } = await coordinator.ask(DescribeGroups, { groups: [coordinator.key] });
  const [group] = groups;
  throwIfRefused(group?.errorCode ?? 0);
  if (group?.groupState !== "Stable") return false;
  const assigned = new Set(
    group.members.flatMap(({ memberAssignment }) => decodeAssignment(memberAssignment).map(keyOf)),
  );
  for (const topic of topics) {
    try {
      const { partitions } = await cluster.topic(topic);
      if (partitions.some(({ partition }) => !assigned.has(keyOf({ topic, partition }))))
        return true;
    } catch (error) {
      // The topic is missing or not authorized, so the leader has not assigned it either.
      if (!(error instanceof BrokerRefused)) throw error;
    }
  }
  return false;
}
