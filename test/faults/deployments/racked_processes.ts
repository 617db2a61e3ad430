// Three controllers and three brokers as local processes, optionally with one network namespace
// per rack.

import { formatCluster } from "../../harness/cluster.ts";
import { addressOf, OwnHosts } from "../../harness/faults/hosts.ts";
import { SlowProxy } from "../../harness/faults/slow_proxy.ts";
import { SmallVolume } from "../../harness/faults/small_volume.ts";
import type { NodeSpec } from "../../harness/layout.ts";
import type { RunState } from "../run_state.ts";
import { plainSite } from "../site.ts";
import { BROKERS, type Equipment, NODES, type RackedSite, rackOf } from "./racked.ts";

/** As in docker-compose.yml. */
const CONFIG = ["default.replication.factor=3", "min.insync.replicas=2"];

export async function startRackedProcesses(run: RunState, needs: Equipment): Promise<RackedSite> {
  const { cleanup, options } = run;
  const links = needs.links ? cleanup.use(await OwnHosts.make(BROKERS.length)) : undefined;
  const specOf = (id: number): NodeSpec => ({
    id,
    role: id === rackOf(id) ? "broker" : "controller",
    ...(links && { host: addressOf(rackOf(id)), through: links.prefix(rackOf(id)) }),
  });
  const config = [...CONFIG, `odradek.reactors=${options.reactors}`];
  const nodes = cleanup.use(await formatCluster({ nodes: NODES.map(specOf), config }));
  const proxies: SlowProxy[] = [];
  for (const id of nodes.brokers) {
    nodes.addConfig(id, [`broker.rack=${"abc"[id - 1]}`]);
    if (!needs.proxies) continue;
    const proxy = cleanup.use(await SlowProxy.before(nodes.portOf(id)));
    proxies.push(proxy);
    nodes.addConfig(id, [`advertised.listeners=PLAINTEXT://${proxy.address}`]);
  }
  const volume = needs.smallVolumeOf
    ? cleanup.use(await SmallVolume.mount(nodes.folderOf(needs.smallVolumeOf)))
    : undefined;
  // A volume in use cannot be unmounted.
  cleanup.defer(() => nodes.killAll());
  run.watch(nodes);
  await nodes.startAll();
  return {
    ...plainSite(needs.proxies ? proxies.map(({ address }) => address).join() : nodes.addresses),
    nodes,
    proxies,
    volumeOf: (id) => (id === needs.smallVolumeOf ? volume : undefined),
    async network() {
      if (links === undefined) throw new Error("These nodes share one network");
      return { links, hostOf: rackOf };
    },
  };
}
