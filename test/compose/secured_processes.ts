// Checks docker-compose.secure.yml on a machine without a Docker engine: the nodes that the compose
// files describe run as processes, with the same commands and settings. Only hosts, ports and
// folders are replaced. Each node's paths lead to the volumes that it mounts.

import { execFile, spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { readFile, symlink } from "node:fs/promises";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import * as assert from "uvu/assert";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { freePorts } from "../harness/ports.ts";
import { ODRADEK_COMMAND } from "../harness/processes.ts";
import { eventually, until } from "../harness/wait.ts";
import {
  type ComposeService,
  mountVolumes,
  readSecuredCompose,
  runSecrets,
} from "./secured_services.ts";

const run = promisify(execFile);

const SECRETS = "/etc/kafka/secrets";
const launchers = dirname(ODRADEK_COMMAND[1] ?? "");

/** Ports of a container: clients, nodes, controllers, metrics, internal clients. */
const PORTS = [9092, 19092, 9093, 9404, 29092];

/** The services of the default profile that use our image. */
async function readServices(): Promise<Map<string, ComposeService>> {
  const services = Object.entries((await readSecuredCompose()).services);
  return new Map(services.filter(([, one]) => one.image === "odradek" && !one.profiles));
}

/** What stands for the containers' network and folders here. */
class Place {
  readonly #services: ReadonlyMap<string, ComposeService>;
  readonly #port: number;
  readonly folder: string;

  constructor(services: ReadonlyMap<string, ComposeService>, port: number, folder: string) {
    this.#services = services;
    this.#port = port;
    this.folder = folder;
  }

  portOf(service: string, port: number): number {
    const at = [...this.#services.keys()].indexOf(service);
    return this.#port + at * PORTS.length + PORTS.indexOf(port);
  }

  /** The settings of a service. */
  environmentOf(name: string): Record<string, string> {
    const { environment = {} } = this.#services.get(name) as ComposeService;
    const given = Object.entries(environment).filter(([, text]) => text !== null);
    return {
      ...Object.fromEntries(given.map(([key, text]) => [key, this.#here(name, String(text))])),
      // Six nodes on one busy machine may need more than the default minute.
      KAFKA_INITIAL_BROKER_REGISTRATION_TIMEOUT_MS: "240000",
      KAFKA_LOG_DIRS: join(this.folder, "volumes", name),
      KAFKA_ODRADEK_METRICS_LISTENER: `127.0.0.1:${this.portOf(name, 9404)}`,
      ...("KAFKA_ODRADEK_CONSOLE_LISTENER" in environment && {
        KAFKA_ODRADEK_CONSOLE_LISTENER: "127.0.0.1:0",
      }),
    };
  }

  #here(name: string, text: string): string {
    return text
      .replaceAll(SECRETS, join(this.folder, "containers", name, SECRETS))
      .replaceAll(
        /\/\/127\.0\.0\.1:(\d+)/g,
        (_, published: string) => `//127.0.0.1:${this.portOf(this.#publisher(published), 9092)}`,
      )
      .replaceAll(
        /\/\/:(\d+)/g,
        (_, port: string) => `//127.0.0.1:${this.portOf(name, Number(port))}`,
      )
      .replaceAll(
        /(\/\/|@)([a-z]+-\d):(\d+)/g,
        (_, before: string, host: string, port: string) =>
          `${before}127.0.0.1:${this.portOf(host, Number(port))}`,
      );
  }

  #publisher(port: string): string {
    const found = [...this.#services].find(([, { ports = [] }]) =>
      ports.some((mapping) => mapping.split(":")[1] === port),
    );
    return found?.[0] ?? "";
  }
}

function startNode(name: string, place: Place): ChildProcess {
  const root = join(place.folder, "containers", name);
  const child = spawn(process.execPath, [join(import.meta.dirname, "container_process.ts"), root], {
    env: { PATH: process.env["PATH"], ...place.environmentOf(name) },
    stdio: ["ignore", "pipe", "inherit"],
  });
  child.stdout.on("data", (chunk: Buffer) => process.stdout.write(chunk));
  const end = (): void => void child.kill("SIGKILL");
  process.once("exit", end);
  child.once("exit", () => process.off("exit", end));
  return child;
}

async function ready(name: string, child: ChildProcess, place: Place): Promise<void> {
  let output = "";
  child.stdout?.on("data", (chunk: Buffer) => (output += chunk.toString()));
  // Each health check is a process, so polling during the start would slow the nodes down.
  await until(`${name} is ready`, () => {
    assert.is(child.exitCode, null, `${name} has exited`);
    return output.includes(" ready in ");
  });
  const env = { PATH: process.env["PATH"], ...place.environmentOf(name) };
  await eventually(() => run(join(place.folder, "odradek"), ["health"], { env }));
}

const folder = await temporaryFolder("secured");
const services = await readServices();
const port = await freePorts(services.size * PORTS.length);
const place = new Place(services, port, folder);
const nodes = [...services.keys()].filter((name) => name !== "secrets");
const odradek = join(folder, "odradek");
await symlink(join(launchers, "odradek.mjs"), odradek);
for (const [name, service] of services) await mountVolumes(name, service, folder);
const secrets = join(folder, "volumes", "secrets");

async function checkMetrics(name: string): Promise<void> {
  const url = `http://127.0.0.1:${place.portOf(name, 9404)}/metrics`;
  const token = await readFile(join(folder, "volumes/prometheus-secrets/metrics.token"), "utf8");
  const headers = { authorization: `Bearer ${token.trim()}` };
  assert.is((await fetch(url)).status, 401, `${name} without the token`);
  assert.is((await fetch(url, { headers })).status, 200, `${name} with the token of Prometheus`);
}

async function checkClients(isFirst: boolean): Promise<void> {
  const at = ["--bootstrap-server", `127.0.0.1:${place.portOf("broker-1", 9092)}`];
  const admin = ["--command-config", join(secrets, "admin.properties")];
  const said = async (args: readonly string[]): Promise<string> =>
    (await run(odradek, [...args, ...at])).stdout;
  const topic = ["--topic", "letters"];
  if (isFirst) {
    await said(["topics", "--create", ...topic, "--replication-factor", "3", ...admin]);
    await said(["produce", ...topic, "--value", "hello", ...admin]);
  }
  const read = ["consume", ...topic, "--from-beginning", "--max-messages", "1"];
  assert.match(await said([...read, ...admin]), /^hello$/m);
  const short = ["--command-property", "default.api.timeout.ms=3000"];
  const refused = await said(["topics", "--list", ...short]).catch(() => "refused");
  assert.is(refused, "refused", "an unauthenticated client");
}

let running: ChildProcess[] = [];
try {
  for (const round of ["first start", "second start"]) {
    await runSecrets(services.get("secrets") ?? {}, join(folder, "containers", "secrets"));
    running = nodes.map((name) => startNode(name, place));
    await Promise.all(running.map((child, i) => ready(nodes[i] as string, child, place)));
    console.log(`${round}: ${nodes.length} nodes are ready`);
    await checkClients(round === "first start");
    for (const name of nodes) await checkMetrics(name);
    for (const child of running) child.kill("SIGTERM");
    await Promise.all(running.map((child) => child.exitCode ?? once(child, "exit")));
  }
  console.log("clients and metrics require authentication");
} finally {
  for (const child of running) child.kill("SIGKILL");
  await removeFolder(folder);
}
