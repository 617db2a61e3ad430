// Three controllers and three brokers as processes of this machine, on one network, or with links
// between their racks that can be cut.

import { ClusterNodes, type NodePlace } from "../../../integration/cluster_nodes.ts";
import { freePort, temporaryFolder } from "../../../harness/processes.ts";
import { addressOf, loopbackUp, OwnHosts } from "../../../harness/hosts.ts";
import { CLIENTS } from "../../../harness/links.ts";
import {
  BROKERS,
  CONTROLLERS,
  type LinksAround,
  NODES,
  type RackedCluster,
  rackOf,
  RACKS,
  type Surroundings,
} from "./racked_cluster.ts";
import { SlowProxy } from "./slow_proxy.ts";
import { SmallVolume } from "./small_volume.ts";

const PORT = 9092;
const CONTROLLER_PORT = 9093;
/** As docker-compose.yml has it. */
const SETTINGS = ["default.replication.factor=3", "min.insync.replicas=2"];

/** By the number of its broker. */
type Proxies = ReadonlyMap<number, SlowProxy>;

export class RackedProcesses extends ClusterNodes implements RackedCluster {
  #hosts: OwnHosts | undefined;
  #proxies: Proxies = new Map();
  smallVolume: SmallVolume | undefined;
  /** Of former lives. */
  readonly #outputs = new Map<number, string>();

  static async start({ links, proxies, smallVolumeOf }: Surroundings): Promise<RackedProcesses> {
    await loopbackUp();
    const hosts = links === true ? await OwnHosts.make(RACKS.length) : undefined;
    const places = hosts === undefined ? await placesHere() : placesOn(hosts);
    const before = proxies === true ? await proxiesBefore(places) : new Map();
    const folder = await temporaryFolder("racks");
    const nodes = new RackedProcesses({
      folder,
      places,
      overrides: SETTINGS,
      overridesOf: (id) => settingsOf(id, before),
    });
    [nodes.#hosts, nodes.#proxies] = [hosts, before];
    if (smallVolumeOf !== undefined) {
      nodes.smallVolume = await SmallVolume.mount(nodes.folderOf(smallVolumeOf));
    }
    await nodes.restartAll();
    return nodes;
  }

  override get addresses(): string {
    const { proxies } = this;
    return proxies.length === 0 ? super.addresses : proxies.map((one) => one.address).join(",");
  }

  get proxies(): readonly SlowProxy[] {
    return [...this.#proxies.values()];
  }

  override outputOf(id: number): string {
    return (this.#outputs.get(id) ?? "") + super.outputOf(id);
  }

  override async stop(id: number): Promise<void> {
    const { output } = await this.stopped(id);
    this.#outputs.set(id, (this.#outputs.get(id) ?? "") + output);
  }

  linksAround(rack: number): Promise<LinksAround> {
    const links = this.#hosts;
    if (links === undefined) throw new Error("These processes are all on one network");
    const outside = [...RACKS.filter((one) => one !== rack), CLIENTS];
    return Promise.resolve({ links, inside: [rack], outside });
  }

  override async [Symbol.asyncDispose](): Promise<void> {
    await this.killAll();
    for (const proxy of this.proxies) await proxy[Symbol.asyncDispose]();
    await this.smallVolume?.[Symbol.asyncDispose]();
    await super[Symbol.asyncDispose]();
    await this.#hosts?.[Symbol.asyncDispose]();
  }
}

async function placesHere(): Promise<Map<number, NodePlace>> {
  const ports = new Set<number>();
  while (ports.size < NODES.length) ports.add(await freePort());
  const [...free] = ports;
  return new Map<number, NodePlace>([
    ...CONTROLLERS.map((id) => [id, { controllerPort: free.pop() as number }] as const),
    ...BROKERS.map((id) => [id, { port: free.pop() as number }] as const),
  ]);
}

/** A rack is a host. */
function placesOn(hosts: OwnHosts): Map<number, NodePlace> {
  return new Map(NODES.map((id) => {
    const rack = rackOf(id);
    const port = id === rack ? { port: PORT } : { controllerPort: CONTROLLER_PORT };
    return [id, { host: addressOf(rack), through: hosts.prefix(rack), ...port }];
  }));
}

async function proxiesBefore(places: ReadonlyMap<number, NodePlace>): Promise<Proxies> {
  const proxies = new Map<number, SlowProxy>();
  for (const id of BROKERS) {
    proxies.set(id, await SlowProxy.before(places.get(id)?.port as number));
  }
  return proxies;
}

function settingsOf(id: number, proxies: Proxies): string[] {
  const proxy = proxies.get(id);
  return [
    ...id === rackOf(id) ? [`broker.rack=${"abc"[id - 1]}`] : [],
    ...proxy === undefined ? [] : [`advertised.listeners=PLAINTEXT://${proxy.address}`],
  ];
}
