// All three nodes lose power at the same moment, again and again, with default settings.

import { identicalReplicas } from "../checks/replicas.ts";
import { startOnVolumes } from "../deployments/volumes.ts";
import { cutPower, type VolumeSite } from "../faults/disks.ts";
import { rounds } from "../faults/fault.ts";
import { scenario } from "../scenario.ts";
import { bank } from "../workloads/bank.ts";
import { commits } from "../workloads/commits.ts";
import { numbered } from "../workloads/numbered.ts";
import { replicated } from "../workloads/workload.ts";

const PROGRESS = { min: 10, max: 40 } as const;

export const POWER_LOSS = scenario({
  name: "power-loss",
  purpose: "Cuts the power of three nodes together, under transactions and offset commits",
  needs: ["Linux", "root"],
  flags: { rounds: { default: 20, short: 2, help: "the number of power losses" } },
  plan(options) {
    const topic = replicated({ name: "powered", partitions: 6, configs: { "segment.ms": "5000" } });
    return {
      deploy: (run) => startOnVolumes(run, { kind: "loop", separatesMetadata: false }),
      workloads: [
        numbered({
          topic,
          recordsPerSecond: 200,
          producer: { deliveryTimeoutMs: 3_600_000 },
          group: { id: "powered-group", members: 2 },
        }),
        bank(replicated({ name: "accounts", partitions: 3 })),
        commits(topic),
      ],
      faults: rounds<VolumeSite>({
        count: options.rounds,
        before: (run) =>
          run.untilProgress(PROGRESS.min + run.random.below(PROGRESS.max - PROGRESS.min)),
        fault: () => cutPower,
      }),
      checks: [identicalReplicas],
      writesMayFail: true,
    };
  },
});
