// The containers of docker-compose.yml: those that run already, and go on afterwards, or a cluster
// of our own. What goes by processes, folders and links needs Docker on this machine, and root.

import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { docker, Project } from "../../../compose/project.ts";
import { CLIENTS, type Host, Links } from "../../../harness/faults/links.ts";
import {
  BROKERS,
  type LinksAround,
  NODES,
  nodesOf,
  type RackedCluster,
  rackOf,
  RACKS,
  type Surroundings,
} from "./racked_cluster.ts";
import { SlowProxy } from "./slow_proxy.ts";
import { SmallVolume } from "../../../harness/faults/small_volume.ts";

const FILE = "docker-compose.yml";
const RUNNING = "odradek";
const OWN = "odradek-chaos";
/** On the host, of the first broker. */
const PORT = 9092;
/** Who writes in the containers. */
const USER = 1000;
const SERVICES = NODES.map(serviceOf);

interface Parts {
  readonly project: Project;
  /** Ours, to be taken down. */
  readonly isOwn: boolean;
  /** What there is beside the containers. */
  readonly folder: string;
  readonly proxies: readonly SlowProxy[];
  readonly smallVolume: SmallVolume | undefined;
}

export class RackedContainers implements RackedCluster {
  readonly #parts: Parts;

  private constructor(parts: Parts) {
    this.#parts = parts;
  }

  static async start({ proxies, smallVolumeOf }: Surroundings): Promise<RackedContainers> {
    const folder = await mkdtemp(join(tmpdir(), "odradek-chaos-"));
    const running = new Project({ files: [FILE], services: SERVICES, name: RUNNING });
    const isRunning = (await running.compose("ps", "--quiet")) !== "";
    const isSpecial = proxies === true || smallVolumeOf !== undefined;
    if (isRunning && isSpecial) {
      throw new Error("This fault needs a cluster of its own: docker compose down");
    }
    if (isRunning) {
      const nothing = { proxies: [], smallVolume: undefined };
      return new RackedContainers({ project: running, isOwn: false, folder, ...nothing });
    }
    const before = proxies === true
      ? await Promise.all(BROKERS.map((id) => SlowProxy.before(portOf(id))))
      : [];
    const smallVolume = smallVolumeOf === undefined
      ? undefined
      : await SmallVolume.mount(join(folder, "small"), USER);
    const changes = join(folder, "changes.json");
    await writeFile(changes, JSON.stringify(changesFor(before, { smallVolume, smallVolumeOf })));
    const project = new Project({ files: [FILE, changes], services: SERVICES, name: OWN });
    const containers = new RackedContainers({
      project,
      isOwn: true,
      folder,
      proxies: before,
      smallVolume,
    });
    try {
      await project.up();
    } catch (error) {
      await containers[Symbol.asyncDispose]();
      throw error;
    }
    return containers;
  }

  get addresses(): string {
    const { proxies } = this.#parts;
    const all = proxies.length === 0
      ? BROKERS.map((id) => `127.0.0.1:${portOf(id)}`)
      : proxies.map(({ address }) => address);
    return all.join(",");
  }

  get proxies(): readonly SlowProxy[] {
    return this.#parts.proxies;
  }

  get smallVolume(): SmallVolume | undefined {
    return this.#parts.smallVolume;
  }

  async stop(id: number): Promise<void> {
    await this.#compose("stop", serviceOf(id));
  }

  async kill(id: number): Promise<void> {
    await this.#compose("kill", serviceOf(id));
  }

  async restart(id: number): Promise<void> {
    await this.#compose("up", "--detach", "--wait", "--no-deps", "--no-recreate", serviceOf(id));
  }

  async signal(id: number, signal: "SIGSTOP" | "SIGCONT"): Promise<void> {
    await this.#compose("kill", "--signal", signal, serviceOf(id));
  }

  async pidOf(id: number): Promise<number> {
    return Number(await this.#inspect(id, "{{.State.Pid}}"));
  }

  async folderOf(id: number): Promise<string> {
    return await this.#inspect(id, "{{range .Mounts}}{{.Source}}{{end}}");
  }

  async outputOf(id: number): Promise<string> {
    return await this.#compose("logs", "--no-log-prefix", serviceOf(id));
  }

  async linksAround(rack: number): Promise<LinksAround> {
    const hosts = new Map<number, Host>();
    const networks = "{{range .NetworkSettings.Networks}}";
    for (const id of NODES) {
      const address = await this.#inspect(id, `${networks}{{.IPAddress}}{{end}}`);
      const prefix = ["nsenter", `--net=/proc/${await this.pidOf(id)}/ns/net`, "--"];
      hosts.set(id, { prefix, address, device: "eth0" });
    }
    const address = await this.#inspect(rack, `${networks}{{.Gateway}}{{end}}`);
    const network = await this.#inspect(rack, `${networks}{{.NetworkID}}{{end}}`);
    hosts.set(CLIENTS, { prefix: [], address, device: `br-${network.slice(0, 12)}` });
    const outside = [...NODES.filter((id) => rackOf(id) !== rack), CLIENTS];
    return { links: new Links(hosts), inside: nodesOf(rack), outside };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const { project, isOwn, folder, proxies, smallVolume } = this.#parts;
    if (isOwn) await project[Symbol.asyncDispose]();
    for (const proxy of proxies) await proxy[Symbol.asyncDispose]();
    await smallVolume?.[Symbol.asyncDispose]();
    await rm(folder, { recursive: true, force: true });
  }

  async #compose(...args: readonly string[]): Promise<string> {
    return await this.#parts.project.compose(...args);
  }

  async #inspect(id: number, format: string): Promise<string> {
    const container = (await this.#compose("ps", "--all", "--quiet", serviceOf(id))).trim();
    return (await docker("inspect", "--format", format, container)).trim();
  }
}

function serviceOf(id: number): string {
  return id === rackOf(id) ? `broker-${id}` : `controller-${rackOf(id)}`;
}

function portOf(broker: number): number {
  return PORT + broker - 1;
}

/** What our cluster has that docker-compose.yml has not. */
function changesFor(
  proxies: readonly SlowProxy[],
  { smallVolume, smallVolumeOf }: {
    readonly smallVolume: SmallVolume | undefined;
    readonly smallVolumeOf: number | undefined;
  },
): object {
  const services = proxies.map(({ address }, i) => {
    const id = RACKS[i] as number;
    const listeners = `PLAINTEXT://${serviceOf(id)}:19092,HOST://${address}`;
    return [serviceOf(id), { environment: { KAFKA_ADVERTISED_LISTENERS: listeners } }];
  });
  const volumes = smallVolume === undefined || smallVolumeOf === undefined ? {} : {
    [serviceOf(smallVolumeOf)]: {
      driver: "local",
      driver_opts: { type: "none", o: "bind", device: smallVolume.folder },
    },
  };
  return { services: Object.fromEntries(services), volumes };
}
