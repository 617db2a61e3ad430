// The last hop of a client: the leaders of the partitions.

import { reason } from "@odradek/base";
import type { Cluster } from "@odradek/client";
import { findHiddenTopics } from "../snapshot/hidden_topics.ts";
import { unlessFailed } from "../snapshot/reachability.ts";
import { counted, nodeNames, placeName } from "../texts.ts";
import { type Finding, notChecked, well } from "./findings.ts";
import { isQuorumLost, reachedOf, type Way } from "./way.ts";

const hop = "partitions";

/** Empty if no bootstrap server has responded. */
export async function partitionFindings(cluster: Cluster, way: Way): Promise<Finding[]> {
  if (reachedOf(way.bootstraps) === undefined) return [];
  try {
    return [await checkLeaders(cluster, way)];
  } catch (error) {
    unlessFailed(error);
    return [{ hop, fault: `cannot list the topics: ${reason(error)}`, remedy: null }];
  }
}

async function checkLeaders(cluster: Cluster, way: Way): Promise<Finding> {
  const topics = await cluster.admin.listTopics();
  const down = way.nodes.filter(({ visit }) => visit.deadEnd).map(({ node }) => node.id);
  const unavailable = topics
    .flatMap(({ name: topic, partitions }) => partitions.map((one) => ({ topic, ...one })))
    .filter(({ leader }) => leader === undefined || down.includes(leader));
  if (unavailable.length > 0) {
    const ids = new Set(unavailable.flatMap(({ leader, replicas }) => leader ?? replicas));
    const lack = unavailable.every(({ leader }) => leader === undefined) ? "" : "reachable ";
    return {
      hop,
      fault: `no ${lack}leader for ${counted("partition", unavailable.map(placeName))}`,
      remedy:
        `check ${nodeNames([...ids].sort((a, b) => a - b))}, including the log directories; ` +
        "odradek report shows which replica can lead without losing records",
    };
  }
  if (isQuorumLost(way.controllerTrouble)) {
    return notChecked(hop, "without an active controller, the leaders may be out of date");
  }
  const [hidden] = await findHiddenTopics(cluster, topics);
  return hidden ? notChecked(hop, `${hidden.message}. The visible topics have leaders`) : well(hop);
}
