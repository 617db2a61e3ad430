// Whether the quorum survives the removal of a voter. The remaining voters must commit the removal,
// so without a healthy majority of them it stops the cluster and cannot be undone.

import { sleep } from "@odradek/base";
import type { Cluster } from "@odradek/client";
import { quorumOf } from "../snapshot/read.ts";
import type { QuorumSnapshot } from "../snapshot/snapshot.ts";
import { nodeNames } from "../texts.ts";
import { majorityOf } from "./can_stop.ts";

/** A voter needs a few fetches to catch up with a new leader. */
const CATCH_UP = { attempts: 10, backoffMs: 500 };

/** `healthy` lists the voters that are running and caught up. */
export function voterRemovalObstacle(
  quorum: QuorumSnapshot,
  id: number,
  healthy: readonly number[],
): string | undefined {
  const others = quorum.voters.map((voter) => voter.id).filter((other) => other !== id);
  const behind = others.filter((other) => !healthy.includes(other));
  const remaining = others.length - behind.length;
  const needed = majorityOf(quorum.isDynamic ? others.length : quorum.voters.length);
  if (remaining >= needed) return undefined;
  const cause = behind.length > 0 ? `; down or lagging: ${nodeNames(behind)}` : "";
  const count = `${remaining} other voters are healthy (minimum: ${needed})`;
  return `The controller quorum would be lost: ${count}${cause}`;
}

/** Also works through a controller listener. Skips removals that the leader rejects itself. */
export async function checkVoterRemoval(cluster: Cluster, id: number): Promise<string | undefined> {
  for (let attempt = 1; ; attempt++) {
    const quorum = quorumOf(await cluster.admin.describeQuorum());
    if (!quorum.isDynamic || quorum.voters.length === 1) return undefined;
    const healthy = quorum.voters.filter((one) => one.isCaughtUp).map((one) => one.id);
    const obstacle = voterRemovalObstacle(quorum, id, healthy);
    if (obstacle === undefined || attempt === CATCH_UP.attempts) return obstacle;
    await sleep(cluster.clock, CATCH_UP.backoffMs);
  }
}
