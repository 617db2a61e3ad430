// Kills a partition's leader, and restarts it after a successor has taken over.

import { untilClear } from "../../harness/wait.ts";
import { outOfSync } from "../checks/replicas.ts";
import { inject } from "../faults/fault.ts";
import { kill } from "../faults/processes.ts";
import { leader, node, partitionsOf } from "../faults/victims.ts";
import type { Run } from "../run.ts";
import { connectTo, type ProcessSite } from "../site.ts";

export interface Failover {
  readonly site: ProcessSite;
  readonly topic: string;
  readonly partition: number;
  /** Runs while the successor leads. */
  readonly meanwhile?: () => Promise<unknown>;
}

const IN_SYNC_MS_MAX = 240_000;

/** Resolves when the replicas of all topics are in sync again, including internal ones. */
export async function failOver(run: Run<ProcessSite>, failover: Failover): Promise<void> {
  const { site, topic, partition, meanwhile } = failover;
  const [victim = -1] = (await leader(failover)(run)).ids;
  const hold = async (): Promise<void> => {
    await untilClear("a new leader", async () => {
      const { leader: id = -1 } = (await partitionsOf(site, topic))[partition] ?? {};
      return id === victim || id < 0 ? `${topic}-${partition} has the leader ${id}` : undefined;
    });
    await meanwhile?.();
  };
  await inject(run, kill(node(victim, site)), { hold, inSyncMsMax: false });
  await using cluster = connectTo(site.operator);
  const late = await outOfSync(site, await cluster.admin.listTopics(), IN_SYNC_MS_MAX);
  run.verdicts.none(`node ${victim} is in sync again`, late);
}
