// Three nodes in three racks, each in a network namespace. The row needs "namespaces".

import { NODES } from "../../harness/cluster.ts";
import { OwnHosts } from "../../harness/faults/hosts.ts";
import type { NetworkSite } from "../faults/network.ts";
import type { RunState } from "../run_state.ts";
import { startSite } from "../start_site.ts";

export async function startOnHosts(run: RunState, config: readonly string[]): Promise<NetworkSite> {
  const links = run.cleanup.use(await OwnHosts.make(NODES.length));
  const site = await startSite(run, {
    nodes: links.nodeSpecs,
    config,
    configOf: (id) => [`broker.rack=${"abc"[id - 1]}`],
  });
  return { ...site, network: async () => ({ links, hostOf: (id) => id }) };
}
