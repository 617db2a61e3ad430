// Seeded faults that overlap, on three nodes in three racks.

import { seededRandom } from "@odradek/base";
import { NODES } from "../../harness/cluster.ts";
import { quantile } from "../../harness/statistics.ts";
import { pause } from "../../harness/wait.ts";
import { identicalReplicas, outOfSync } from "../checks/replicas.ts";
import { startOnHosts } from "../deployments/hosts.ts";
import { type Fault, forMs, inject } from "../faults/fault.ts";
import { cut, type NetworkSite } from "../faults/network.ts";
import { kill, stop, suspend } from "../faults/processes.ts";
import { type PlannedFault, planOf } from "../faults/random_plan.ts";
import { allNodes, node } from "../faults/victims.ts";
import type { Run } from "../run.ts";
import { scenario } from "../scenario.ts";
import { bank } from "../workloads/bank.ts";
import { numbered } from "../workloads/numbered.ts";
import { replicated } from "../workloads/workload.ts";

const LAYOUT = { partitions: 6, configs: { "segment.bytes": "4194304" } };
const SELECTOR = "org.apache.kafka.common.replica.RackAwareReplicaSelector";
const WARM_UP_MS = 5000;
const IN_SYNC_MS_MAX = 60_000;

export const CHAOS_RANDOM = scenario({
  name: "chaos-random",
  purpose: "Injects seeded, overlapping kills, pauses and network partitions into three racks",
  needs: ["namespaces"],
  flags: {
    minutes: { default: 6, short: 0.1, min: 0.01, help: "the time in which the faults begin" },
    faults: { default: 20, short: 1, help: "the number of faults" },
    transactions: { default: true, help: "transfers between bank accounts; see --no-transactions" },
  },
  plan: ({ seed, minutes, faults: count, transactions }) => ({
    deploy: (run) => startOnHosts(run, [`replica.selector.class=${SELECTOR}`]),
    workloads: [
      numbered({
        topic: replicated({ name: "chaos", ...LAYOUT }),
        producers: 2,
        recordsPerSecond: 100,
        group: { id: "chaos-group", members: 3 },
      }),
      ...(transactions ? [bank(replicated({ name: "accounts", ...LAYOUT }))] : []),
    ],
    async faults(run) {
      await pause(WARM_UP_MS);
      const durationMs = minutes * 60_000;
      await overlap(run, planOf(seededRandom(seed), { nodes: NODES, count, durationMs }));
      const late = await outOfSync(run.site, run.topics, IN_SYNC_MS_MAX);
      run.verdicts.none("all replicas are in sync after the last fault", late);
    },
    checks: [identicalReplicas],
    writesMayFail: true,
  }),
});

/** A fault waits until the earlier faults of its nodes have healed. */
async function overlap(run: Run<NetworkSite>, plan: readonly PlannedFault[]): Promise<void> {
  const { timeline } = run;
  const healed = new Map<number, Promise<unknown>>();
  const silencesMs: number[] = [];
  const injections = plan.map((planned) => {
    const earlier = planned.nodes.map((id) => healed.get(id));
    const injection = Promise.all([pause(planned.atMs), ...earlier]).then(async () => {
      const options = { hold: forMs(planned.durationMs), inSyncMsMax: false } as const;
      const times = await inject(run, faultOf(planned), options);
      const silenceMs = timeline.longestGapMs(times.fault, times.healed);
      silencesMs.push(silenceMs);
      run.log(`healed after ${planned.durationMs} ms: ${times.what}; ${silenceMs} ms of silence`);
    });
    for (const id of planned.nodes) healed.set(id, injection);
    return injection;
  });
  await Promise.all(injections);
  run.log(
    `silence by fault: median ${quantile(silencesMs, 0.5)} ms, ` +
      `longest ${Math.max(...silencesMs)} ms; ` +
      `records waited: p50 ${timeline.waitMs(0.5)} ms, p99 ${timeline.waitMs(0.99)} ms`,
  );
}

function faultOf({ kind, nodes: [id = 0], from }: PlannedFault): Fault<NetworkSite> {
  switch (kind) {
    case "kill":
      return kill(node(id));
    case "kill all":
      return kill(allNodes());
    case "restart":
      return stop(node(id));
    case "pause":
      return suspend(node(id));
    case "cut":
    case "cut one way":
      return cut(node(id), { from, isOneWay: kind === "cut one way" });
  }
}
