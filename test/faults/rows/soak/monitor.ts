// Samples the resources of all nodes while the load runs, and prints progress.

import { writeFile } from "node:fs/promises";
import type { RunState } from "../../run_state.ts";
import type { Load, Workload } from "../../workloads/workload.ts";
import { cpuWaitMs, diskBytes, type ResourceSample, sampleProcess } from "./resources.ts";

const SAMPLE_MS = 5000;
const PROGRESS_MS = 30_000;

export class Monitor {
  /** By node id. */
  readonly samples = new Map<number, ResourceSample[]>();
  diskBytesMax = 0;
  /** Percent of the time in which some thread of the machine waited for a CPU; NaN: unknown. */
  cpuPressure = Number.NaN;

  /** `folders` are those of the servers. */
  watching(folders: readonly string[]): Workload {
    return {
      name: "monitor",
      topics: [],
      start: (load) => ({ finished: this.#watch(load, [...folders, load.run.history.path]) }),
    };
  }

  async #watch(load: Load, paths: readonly string[]): Promise<void> {
    const { run } = load;
    const waitedBeforeMs = cpuWaitMs();
    await Promise.all([
      load.repeat("sample", SAMPLE_MS, () => this.#sample(run)),
      load.repeat("progress", PROGRESS_MS, () => this.#report(run, paths)),
    ]);
    this.cpuPressure = (100 * (cpuWaitMs() - waitedBeforeMs)) / run.elapsedMs;
    await writeFile(run.file("samples.json"), JSON.stringify([...this.samples]));
  }

  async #sample(run: RunState): Promise<void> {
    for (const nodes of run.clusters) {
      for (const id of nodes.ids) {
        const all = this.samples.getOrInsert(id, []);
        // A node has no process while a fault keeps it down.
        const pid = await Promise.try(() => nodes.pidOf(id)).catch(() => undefined);
        const sample = pid === undefined ? undefined : sampleProcess(pid, run.elapsedMs);
        if (sample !== undefined) all.push(sample);
      }
    }
  }

  async #report(run: RunState, paths: readonly string[]): Promise<void> {
    const disk = await diskBytes(paths);
    this.diskBytesMax = Math.max(this.diskBytesMax, disk);
    const latest = (resource: keyof ResourceSample): string =>
      [...this.samples.values()].map((all) => all.at(-1)?.[resource].toFixed(0) ?? "-").join("/");
    const stall = run.stalls.longest();
    const own = sampleProcess(process.pid, 0);
    const parts = [
      `${(run.totals.bytes / 1e9).toFixed(2)} GB`,
      `disk ${(disk / 1e9).toFixed(1)} GB`,
      `stall ${(stall.durationMs / 1000).toFixed(1)} s (${stall.activity})`,
      `memory ${latest("memoryMb")} MB`,
      `fds ${latest("descriptors")}`,
      `maps ${latest("mappings")}`,
      `CPU ${latest("cpuSeconds")} s`,
      `clients ${own?.cpuSeconds.toFixed(0)} s and ${own?.memoryMb.toFixed(0)} MB`,
      `${run.totals.transactions} transactions`,
    ];
    run.log(parts.join(", "));
  }
}
