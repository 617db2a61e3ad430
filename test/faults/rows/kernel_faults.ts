// The kernel fails, fills, freezes or corrupts the file system of one of three nodes.

import { NODES } from "../../harness/cluster.ts";
import type { VolumeKind } from "../../harness/faults/volume.ts";
import { ensureTopics } from "../../harness/topics.ts";
import { forPrecision, passesTarget } from "../../harness/verdicts.ts";
import { pause } from "../../harness/wait.ts";
import { identicalReplicas, outOfSync } from "../checks/replicas.ts";
import { startOnVolumes } from "../deployments/volumes.ts";
import { flipBitForScrubber } from "../faults/damage.ts";
import { failDevice, fillVolume, freezeVolume, type VolumeSite } from "../faults/disks.ts";
import { type Fault, forMs, inject } from "../faults/fault.ts";
import { activeControllerOf, node, type Selector, stillInSync } from "../faults/victims.ts";
import type { Run } from "../run.ts";
import { scenario } from "../scenario.ts";
import { connectTo } from "../site.ts";
import { numbered } from "../workloads/numbered.ts";
import { replicated } from "../workloads/workload.ts";

interface KernelCase {
  readonly kind: VolumeKind;
  readonly config?: readonly string[];
  readonly topicConfigs?: Readonly<Record<string, string>>;
  fault(victim: Selector): Fault<VolumeSite>;
}

const WARM_UP_MS = 8000;
const RECOVERY_MS = 3000;
const PAUSE_MS_MAX = 15_000;
const IN_SYNC_MS_MAX = 90_000;
const LATE_TOPIC = { name: "created-while-full", partitions: 3, replicationFactor: 3 };

const CASES: Readonly<Record<string, KernelCase>> = {
  "full-volume": { kind: "tmpfs", fault: fillAndCreateTopic },
  "failing-device": { kind: "loop", fault: failDevice },
  "frozen-file-system": { kind: "loop", fault: freezeVolume },
  "flipped-bit": {
    kind: "loop",
    config: ["odradek.scrub.interval.ms=3000"],
    topicConfigs: { "segment.ms": "2000" },
    fault: flipBitForScrubber,
  },
};

export const KERNEL_FAULTS = scenario({
  name: "kernel-faults",
  purpose: "Fills, fails, freezes and corrupts the file system of one of three nodes",
  needs: ["Linux", "root"],
  cases: Object.keys(CASES),
  flags: {
    // A shorter fault would let writes resume in time even without a failover.
    seconds: { default: 25, short: 20, min: 20, help: "the duration of each fault" },
    victim: { default: "controller", choices: ["controller", "other"], help: "the node to hit" },
    "separate-metadata": { default: false, help: "puts metadata.log.dir on a healthy volume" },
  },
  plan(options, name) {
    const { kind, config, topicConfigs = {}, fault } = CASES[name] as KernelCase;
    const separatesMetadata = options["separate-metadata"];
    return {
      deploy: (run) => startOnVolumes(run, { kind, config, separatesMetadata }),
      workloads: [
        numbered({
          topic: replicated({ name: "kernel", partitions: 6, configs: topicConfigs }),
          producers: 2,
          recordsPerSecond: forPrecision(200),
          group: { id: "kernel-group", members: 2 },
        }),
      ],
      async faults(run) {
        await pause(WARM_UP_MS);
        const active = await activeControllerOf(run.site);
        const victim = node(options.victim === "controller" ? active : (active % NODES.length) + 1);
        const hold = forMs(options.seconds * 1000);
        const times = await inject(run, fault(victim), { hold, inSyncMsMax: IN_SYNC_MS_MAX });
        await pause(RECOVERY_MS);
        const pauseMs = run.timeline.unavailableMs({ from: times.fault, until: Date.now() });
        const seen = `${pauseMs} ms (limit ${PAUSE_MS_MAX} ms)`;
        run.verdicts.target("longest write pause", pauseMs <= PAUSE_MS_MAX, seen);
      },
      checks: [identicalReplicas],
      writesMayFail: true,
    };
  },
});

/** The node must stay up, and create its replicas of a new topic once it has free space. */
function fillAndCreateTopic(victim: Selector): Fault<VolumeSite> {
  return async (run) => {
    const full = await fillVolume(victim)(run);
    return {
      ...full,
      async check() {
        const late = [...(await stillInSync(run, await victim(run))), ...(await writeLate(run))];
        return late.filter((problem) => !passesTarget(problem, false));
      },
      async heal() {
        await full.heal();
        const late = await outOfSync(run.site, [LATE_TOPIC], IN_SYNC_MS_MAX);
        run.verdicts.none("the topic that was created meanwhile gets in sync", late);
      },
    };
  };
}

/** Creates a topic of which each node should lead a partition, and writes to all partitions. */
async function writeLate({ site }: Run): Promise<string[]> {
  await using cluster = connectTo(site.application);
  await ensureTopics(cluster.admin, [LATE_TOPIC]);
  await using producer = cluster.producer({ deliveryTimeoutMs: PAUSE_MS_MAX });
  const sends = NODES.map((_, partition) =>
    producer.send({ topic: LATE_TOPIC.name, partition, value: "late" }).then(
      () => [],
      (error: unknown) => [`partition ${partition} of a new topic took no record: ${error}`],
    ),
  );
  return (await Promise.all(sends)).flat();
}
