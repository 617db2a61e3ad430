// Samples the nodes while the load runs, notices unplanned exits, and prints progress.

import type { TestCluster } from "../harness/cluster.ts";
import type { Deployment } from "./deployment.ts";
import { phaseAt } from "./phases.ts";
import { cpuWaitMs, diskBytes, type ResourceSample, sampleProcess } from "./resources.ts";
import type { Soak } from "./soak.ts";

export interface Observations {
  /** By node id. */
  readonly samples: ReadonlyMap<number, readonly ResourceSample[]>;
  readonly diskBytesMax: number;
  /** Percent of the time in which some thread of the machine waited for a CPU; NaN: unknown. */
  readonly cpuPressure: number;
}

const SAMPLE_MS = 5000;
const PROGRESS_MS = 30_000;

export async function monitor(soak: Soak, deployment: Deployment): Promise<Observations> {
  const { clusters, folders } = deployment;
  const ids = clusters.flatMap((nodes) => nodes.ids);
  const samples = new Map<number, ResourceSample[]>(ids.map((node) => [node, []]));
  let diskBytesMax = 0;
  const waitedBeforeMs = cpuWaitMs();
  const sampling = soak.repeat("sample", SAMPLE_MS, async () => {
    for (const [node, all] of samples) {
      const pid = pidOf(clusters, node);
      if (pid === undefined) continue;
      const sample = sampleProcess(pid, soak.elapsedMs);
      if (sample !== undefined) all.push(sample);
    }
    for (const exit of clusters.flatMap((nodes) => nodes.unexpectedExits.splice(0)))
      soak.fail(exit);
  });
  await soak.repeat("progress", PROGRESS_MS, async () => {
    const disk = await diskBytes(folders);
    diskBytesMax = Math.max(diskBytesMax, disk);
    const latest = (resource: keyof ResourceSample): string =>
      [...samples.values()].map((all) => all.at(-1)?.[resource].toFixed(0) ?? "-").join("/");
    const stall = soak.stalls.longest();
    const own = sampleProcess(process.pid, 0);
    const parts = [
      `${(soak.totals.bytes / 1e9).toFixed(2)} GB`,
      `disk ${(disk / 1e9).toFixed(1)} GB`,
      `stall ${(stall.durationMs / 1000).toFixed(1)} s (${stall.activity})`,
      `memory ${latest("memoryMb")} MB`,
      `fds ${latest("descriptors")}`,
      `maps ${latest("mappings")}`,
      `CPU ${latest("cpuSeconds")} s`,
      `clients ${own?.cpuSeconds.toFixed(0)} s and ${own?.memoryMb.toFixed(0)} MB`,
      `${soak.totals.transactions} transactions`,
      `records ${phaseAt(soak.elapsedMs, soak.settings.durationMs).name}`,
    ];
    soak.log(parts.join(", "));
  });
  await sampling;
  const cpuPressure = (100 * (cpuWaitMs() - waitedBeforeMs)) / soak.elapsedMs;
  return { samples, diskBytesMax, cpuPressure };
}

/** Undefined while a fault keeps the node down. */
function pidOf(clusters: readonly TestCluster[], node: number): number | undefined {
  try {
    return clusters.find(({ ids }) => ids.includes(node))?.pidOf(node);
  } catch {
    return undefined;
  }
}
