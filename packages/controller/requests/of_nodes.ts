// Nodes create internal topics and change their replicas by themselves. All that a node needs for
// that is ClusterAction, as for everything else between nodes.

import { isStateTopic } from "@odradek/metadata/guards/state_topics";
import { CLUSTER, type Hooks, type RequestContext } from "@odradek/network";

/** Whether the request is from a node, and names only internal topics or the schema registry's. */
export function isOwnOfNode(
  hooks: Hooks,
  context: RequestContext,
  topics: readonly string[],
): boolean {
  return topics.every(isStateTopic) && hooks.allows(context, "ClusterAction", CLUSTER);
}
