// The usual deployment: a cluster of processes.

import { formatCluster } from "../harness/cluster.ts";
import type { ClusterOptions } from "../harness/layout.ts";
import type { RunState } from "./run_state.ts";
import { type ProcessSite, plainSite } from "./site.ts";

/** Starts processes, with `--reactors`. They end with the run, unless they are killed earlier. */
export async function startSite(run: RunState, options: ClusterOptions = {}): Promise<ProcessSite> {
  const site = await formatSite(run, options);
  await site.nodes.startAll();
  return site;
}

/** Prepares the nodes of `startSite` without starting them. */
export async function formatSite(run: RunState, options: ClusterOptions): Promise<ProcessSite> {
  const config = [`odradek.reactors=${run.options.reactors}`, ...(options.config ?? [])];
  const nodes = run.cleanup.use(await formatCluster({ ...options, config }));
  run.watch(nodes);
  return { ...plainSite(nodes.addresses), nodes };
}
