// Finds out whether a lost quorum explains a network error. A broker holds a forwarded request
// while it waits for a controller, so the client sees only a timeout.

import type { Cluster } from "@odradek/client";
import { DescribeQuorum } from "@odradek/protocol/messages/describe_quorum";
import { accessAt } from "./access.ts";
import { openOwnLink, quorumAt, RESPONSE_TIMEOUT_MS, unlessFailed } from "./reachability.ts";
import { ifResponding } from "./responding.ts";

/**
 * True if a broker responds but reaches no active controller. False proves nothing, so safety
 * checks use `ReachabilityProbe` instead.
 */
export async function confirmLostQuorum(cluster: Cluster): Promise<boolean> {
  if (cluster.settings.ofControllers) return false;
  return (await probe(cluster).catch(unlessFailed)) === true && !cluster.closedSignal.aborted;
}

async function probe(cluster: Cluster): Promise<boolean> {
  const { closedSignal, settings } = cluster;
  const connectTimeoutMs = Math.min(settings.callTimeoutMs, RESPONSE_TIMEOUT_MS);
  const shared = await ifResponding(cluster, cluster.link("any"), connectTimeoutMs);
  if (shared?.versionOf(DescribeQuorum) === undefined) return false;
  const link = await openOwnLink(cluster, shared.address, {
    expected: cluster.expectedNode(),
    connectTimeoutMs,
    requestTimeoutMs: RESPONSE_TIMEOUT_MS,
  });
  const close = (): void => link.close();
  closedSignal.addEventListener("abort", close);
  try {
    if (closedSignal.aborted || !(await accessAt(link))("Describe")) return false;
    return (await quorumAt(link)) === "lost";
  } finally {
    closedSignal.removeEventListener("abort", close);
    close();
  }
}
