// Three controllers and three brokers as local processes, optionally with one network namespace
// per rack.

import { formatCluster } from "../../../harness/cluster.ts";
import { addressOf, loopbackUp, OwnHosts } from "../../../harness/faults/hosts.ts";
import type { NodeSpec } from "../../../harness/layout.ts";
import { CLIENTS } from "../../../harness/faults/links.ts";
import { NODES, type RackedCluster, RACKS, rackOf, type Surroundings } from "./racked_cluster.ts";
import { SlowProxy } from "./slow_proxy.ts";
import { SmallVolume } from "../../../harness/faults/small_volume.ts";

/** As in docker-compose.yml. */
const CONFIG = ["default.replication.factor=3", "min.insync.replicas=2"];

export async function startRackedProcesses(options: Surroundings): Promise<RackedCluster> {
  await loopbackUp();
  await using stack = new AsyncDisposableStack();
  const links = options.links ? stack.use(await OwnHosts.make(RACKS.length)) : undefined;
  const specOf = (id: number): NodeSpec => ({
    id,
    role: id === rackOf(id) ? "broker" : "controller",
    ...(links && { host: addressOf(rackOf(id)), through: links.prefix(rackOf(id)) }),
  });
  const nodes = stack.use(await formatCluster({ nodes: NODES.map(specOf), config: CONFIG }));
  const proxies: SlowProxy[] = [];
  for (const id of nodes.brokers) {
    nodes.addConfig(id, [`broker.rack=${"abc"[id - 1]}`]);
    if (!options.proxies) continue;
    const proxy = stack.use(await SlowProxy.before(nodes.portOf(id)));
    proxies.push(proxy);
    nodes.addConfig(id, [`advertised.listeners=PLAINTEXT://${proxy.address}`]);
  }
  const smallVolume = options.smallVolumeOf
    ? stack.use(await SmallVolume.mount(nodes.folderOf(options.smallVolumeOf)))
    : undefined;
  // A volume in use cannot be unmounted.
  stack.defer(() => nodes.killAll());
  await nodes.startAll();
  const resources = stack.move();
  return {
    addresses: options.proxies ? proxies.map(({ address }) => address).join() : nodes.addresses,
    proxies,
    smallVolume,
    stop: async (id) => void (await nodes.stop(id)),
    kill: (id) => nodes.kill(id),
    restart: (id) => nodes.start(id),
    signal: (id, signal) => nodes.signal(id, signal),
    pidOf: (id) => nodes.pidOf(id),
    folderOf: (id) => nodes.folderOf(id),
    outputOf: (id) => nodes.logOf(id),
    async linksAround(rack) {
      if (links === undefined) throw new Error("These nodes share one network");
      return { links, inside: [rack], outside: [...RACKS.filter((one) => one !== rack), CLIENTS] };
    },
    [Symbol.asyncDispose]: () => resources.disposeAsync(),
  };
}
