// The containers of docker-compose.yml: those that already run, and are left running, or a new
// project. Faults that use processes, folders or links need Docker on this machine, and root.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { docker, Project } from "../../compose/project.ts";
import { CLIENTS, type Host, Links } from "../../harness/faults/links.ts";
import { SlowProxy } from "../../harness/faults/slow_proxy.ts";
import { SmallVolume } from "../../harness/faults/small_volume.ts";
import type { Network } from "../faults/network.ts";
import type { RunState } from "../run_state.ts";
import { type Nodes, plainSite } from "../site.ts";
import { BROKERS, type Equipment, NODES, type RackedSite, rackOf } from "./racked.ts";

const FILE = "docker-compose.yml";
const RUNNING = "odradek";
const OWN = "odradek-chaos";
/** The first broker's port on the host. */
const PORT = 9092;
/** The user of the containers. */
const USER = 1000;
const SERVICES = NODES.map(serviceOf);

export async function startRackedContainers(run: RunState, needs: Equipment): Promise<RackedSite> {
  const { cleanup, folder } = run;
  let project = new Project({ files: [FILE], services: SERVICES, name: RUNNING });
  const isRunning = (await project.compose("ps", "--quiet")) !== "";
  if (isRunning && (needs.proxies || needs.smallVolumeOf)) {
    throw new Error("This fault needs a cluster of its own: docker compose down");
  }
  const proxies: SlowProxy[] = [];
  for (const id of needs.proxies ? BROKERS : []) {
    proxies.push(cleanup.use(await SlowProxy.before(portOf(id))));
  }
  const volume = needs.smallVolumeOf
    ? cleanup.use(await SmallVolume.mount(join(folder, "small"), USER))
    : undefined;
  if (!isRunning) {
    const overrides = join(folder, "overrides.json");
    await writeFile(overrides, JSON.stringify(overridesFor(needs, proxies, volume)));
    project = cleanup.use(new Project({ files: [FILE, overrides], services: SERVICES, name: OWN }));
    await project.up();
  }
  const nodes = new Containers(project);
  run.watch(nodes);
  const addresses = BROKERS.map((id, i) => proxies[i]?.address ?? `127.0.0.1:${portOf(id)}`);
  return {
    ...plainSite(addresses.join()),
    nodes,
    proxies,
    volumeOf: (id) => (id === needs.smallVolumeOf ? volume : undefined),
    network: () => nodes.network(),
  };
}

class Containers implements Nodes {
  readonly ids = NODES;
  readonly brokers = BROKERS;
  /** Docker does not report exits to this process. */
  readonly unexpectedExits = [];
  readonly #project: Project;

  constructor(project: Project) {
    this.#project = project;
  }

  async start(id: number): Promise<void> {
    const flags = ["--detach", "--wait", "--no-deps", "--no-recreate"];
    await this.#project.compose("up", ...flags, serviceOf(id));
  }

  async stop(id: number): Promise<undefined> {
    await this.#project.compose("stop", serviceOf(id));
  }

  async kill(id: number): Promise<void> {
    await this.#project.compose("kill", serviceOf(id));
  }

  async signal(id: number, signal: "SIGSTOP" | "SIGCONT"): Promise<void> {
    await this.#project.compose("kill", "--signal", signal, serviceOf(id));
  }

  async pidOf(id: number): Promise<number> {
    return Number(await this.#inspect(id, "{{.State.Pid}}"));
  }

  folderOf(id: number): Promise<string> {
    return this.#inspect(id, "{{range .Mounts}}{{.Source}}{{end}}");
  }

  logOf(id: number): Promise<string> {
    return this.#project.compose("logs", "--no-log-prefix", serviceOf(id));
  }

  /** Each container is a host. */
  async network(): Promise<Network> {
    const field = (id: number, name: string): Promise<string> =>
      this.#inspect(id, `{{range .NetworkSettings.Networks}}{{.${name}}}{{end}}`);
    const hosts = new Map<number, Host>();
    for (const id of NODES) {
      const prefix = ["nsenter", `--net=/proc/${await this.pidOf(id)}/ns/net`, "--"];
      hosts.set(id, { prefix, address: await field(id, "IPAddress"), device: "eth0" });
    }
    const device = `br-${(await field(BROKERS[0], "NetworkID")).slice(0, 12)}`;
    hosts.set(CLIENTS, { prefix: [], address: await field(BROKERS[0], "Gateway"), device });
    return { links: new Links(hosts), hostOf: (id) => id };
  }

  async #inspect(id: number, format: string): Promise<string> {
    const container = await this.#project.compose("ps", "--all", "--quiet", serviceOf(id));
    return (await docker("inspect", "--format", format, container.trim())).trim();
  }
}

function serviceOf(id: number): string {
  return id === rackOf(id) ? `broker-${id}` : `controller-${rackOf(id)}`;
}

function portOf(broker: number): number {
  return PORT + broker - 1;
}

function overridesFor(
  { smallVolumeOf }: Equipment,
  proxies: readonly SlowProxy[],
  volume: SmallVolume | undefined,
): object {
  const services = proxies.map(({ address }, i) => {
    const service = serviceOf(BROKERS[i] as number);
    const listeners = `PLAINTEXT://${service}:19092,HOST://${address}`;
    return [service, { environment: { KAFKA_ADVERTISED_LISTENERS: listeners } }];
  });
  const bind = {
    driver: "local",
    driver_opts: { type: "none", o: "bind", device: volume?.folder },
  };
  const volumes = smallVolumeOf === undefined ? {} : { [serviceOf(smallVolumeOf)]: bind };
  return { services: Object.fromEntries(services), volumes };
}
