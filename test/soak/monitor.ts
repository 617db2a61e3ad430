// Samples the nodes while the load runs, notices unplanned exits, and prints progress.

import { NODES, type TestCluster } from "../harness/cluster.ts";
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

export async function monitor(soak: Soak, nodes: TestCluster): Promise<Observations> {
  const samples = new Map<number, ResourceSample[]>(NODES.map((node) => [node, []]));
  /** By pid: consecutive samples for which it was missing. */
  const misses = new Map<number, number>();
  let diskBytesMax = 0;
  const waitedBeforeMs = cpuWaitMs();
  const sampling = soak.repeat("sample", SAMPLE_MS, async () => {
    for (const [node, all] of samples) {
      const pid = pidOf(nodes, node);
      if (pid === undefined) continue;
      const sample = sampleProcess(pid, soak.elapsedMs);
      if (sample !== undefined) all.push(sample);
      else misses.set(pid, (misses.get(pid) ?? 0) + 1);
      // The first miss may be a race with a planned fault.
      if (sample === undefined && misses.get(pid) === 2) {
        soak.fail(`node ${node} exited unexpectedly:\n${nodes.outputOf(node).slice(-2000)}`);
      }
    }
  });
  await soak.repeat("progress", PROGRESS_MS, async () => {
    const disk = await diskBytes(nodes.folder);
    diskBytesMax = Math.max(diskBytesMax, disk);
    const latest = (resource: keyof ResourceSample): string =>
      [...samples.values()].map((all) => all.at(-1)?.[resource].toFixed(0) ?? "-").join("/");
    const stall = soak.stalls.longest();
    const parts = [
      `${(soak.totals.bytes / 1e9).toFixed(2)} GB`,
      `disk ${(disk / 1e9).toFixed(1)} GB`,
      `stall ${(stall.durationMs / 1000).toFixed(1)} s (${stall.activity})`,
      `memory ${latest("memoryMb")} MB`,
      `fds ${latest("descriptors")}`,
      `maps ${latest("mappings")}`,
      `CPU ${latest("cpuSeconds")} s`,
      `client CPU ${sampleProcess(process.pid, 0)?.cpuSeconds.toFixed(0)} s`,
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
function pidOf(nodes: TestCluster, node: number): number | undefined {
  try {
    return nodes.pidOf(node);
  } catch {
    return undefined;
  }
}
