// Preferred leader elections that respect maintenance mode.

import { BrokerRefused } from "@odradek/client/refused";
import { leaderCandidates } from "@odradek/metadata/maintenance";
import type { OperationContext } from "../operation.ts";
import {
  type ClusterSnapshot,
  liveBrokerIds,
  partitionName,
  type PartitionSnapshot,
} from "../snapshot/snapshot.ts";
import { waitForSnapshot } from "../snapshot/wait.ts";
import { counted } from "../texts.ts";

/** Limits how many partitions change their leader at once. */
const ELECTIONS_PER_REQUEST = 1000;

export function maintenanceIds({ brokers }: ClusterSnapshot): number[] {
  return brokers.filter(({ isInMaintenance }) => isInMaintenance).map(({ id }) => id);
}

/** The partitions whose leader a preferred election would change. */
export function dueElections(
  snapshot: ClusterSnapshot,
  avoided: readonly number[] = maintenanceIds(snapshot),
): PartitionSnapshot[] {
  const live = liveBrokerIds(snapshot);
  return snapshot.partitions.filter(({ leader, replicas, isr }) => {
    if (leader === null) return false;
    const candidates = leaderCandidates(replicas, avoided);
    const best = candidates.find((id) => isr.includes(id) && live.has(id));
    if (best === undefined || best === leader) return false;
    return best === candidates[0] || (avoided.includes(leader) && !avoided.includes(best));
  });
}

/** Elects preferred leaders for the selected partitions until none is due. */
export async function electPreferredLeaders(
  context: OperationContext,
  isSelected: (partition: PartitionSnapshot) => boolean,
): Promise<ClusterSnapshot> {
  return await waitForSnapshot(context, async (snapshot) => {
    const due = dueElections(snapshot).filter(isSelected);
    if (due.length === 0) return undefined;
    for (let at = 0; at < due.length; at += ELECTIONS_PER_REQUEST) {
      context.signal.throwIfAborted();
      const batch = due.slice(at, at + ELECTIONS_PER_REQUEST);
      for (const { outcome } of await context.cluster.admin.electLeaders("preferred", batch)) {
        if (outcome instanceof BrokerRefused && !outcome.isRetriable) throw outcome;
      }
    }
    const names = counted("partition", due.map(partitionName));
    return `The controller did not move the leaders of ${names}`;
  });
}

/** The number of partitions that each broker leads, by broker id. */
export function leaderCounts({ brokers, partitions }: ClusterSnapshot): Record<number, number> {
  const led = Map.groupBy(partitions, ({ leader }) => leader);
  return Object.fromEntries(brokers.map(({ id }) => [id, led.get(id)?.length ?? 0]));
}
