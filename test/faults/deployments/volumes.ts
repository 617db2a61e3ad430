// Three nodes, each with its log directory on a file system of its own. The row needs "root".

import { NODES } from "../../harness/cluster.ts";
import { Volume, type VolumeKind } from "../../harness/faults/volume.ts";
import { freePorts } from "../../harness/ports.ts";
import type { VolumeSite } from "../faults/disks.ts";
import type { RunState } from "../run_state.ts";
import { startSite } from "../start_site.ts";

export interface VolumeOptions {
  readonly kind: VolumeKind;
  readonly config?: readonly string[] | undefined;
  /** Whether `metadata.log.dir` is outside the volume. */
  readonly separatesMetadata: boolean;
}

export async function startOnVolumes(run: RunState, options: VolumeOptions): Promise<VolumeSite> {
  const volumes = new Map<number, Volume>();
  for (const id of NODES) volumes.set(id, run.cleanup.use(await Volume.create(options.kind)));
  const volumeOf = (id: number): Volume => volumes.get(id) as Volume;
  const metricsPort = await freePorts(NODES.length + 1);
  const site = await startSite(run, {
    config: options.config,
    configOf: (id, folder) => [
      `log.dirs=${volumeOf(id).logDirectory}`,
      `odradek.metrics.listener=127.0.0.1:${metricsPort + id}`,
      ...(options.separatesMetadata ? [`metadata.log.dir=${folder}`] : []),
    ],
  });
  return {
    ...site,
    volumeOf,
    logDirectoryOf: (id) => volumeOf(id).logDirectory,
    metric: (id, name) => readMetric(metricsPort + id, name),
  };
}

async function readMetric(port: number, name: string): Promise<number> {
  const text = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
  const samples = text.split("\n").filter((line) => line.split(/[ {]/)[0] === name);
  return samples.reduce((sum, line) => sum + Number(line.split(" ").at(-1)), 0);
}
