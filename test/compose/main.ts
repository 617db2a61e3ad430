// What an operator does with docker-compose.yml: starts it, writes and reads from the host, loses a
// broker and a controller, takes all down and finds the data again. Then compose files that were
// written for the apache/kafka image, and those for the registry, tiered storage and mirroring.

import * as assert from "uvu/assert";
import { checkConsole } from "../console/smoke.ts";
import { eventually, pause, until } from "../harness/wait.ts";
import { odradek, Project } from "./project.ts";

const TOPIC = "letters";
const TARGETS_URL = "http://127.0.0.1:9090/api/v1/targets?state=active";
const SCRAPED_MS_MAX = 60_000;

/** Numbered records, through one bootstrap address; all that were ever written are read again. */
class Letters {
  readonly #address: string;
  #written = 0;

  constructor(address: string, replicas: number, configs: readonly string[] = []) {
    this.#address = address;
    const layout = ["--partitions", "3", "--replication-factor", String(replicas)];
    const flags = configs.flatMap((config) => ["--config", config]);
    odradek(["topics", ...this.#at, "--create", ...layout, ...flags]);
  }

  get #at(): string[] {
    return ["--bootstrap-server", this.#address, "--topic", TOPIC];
  }

  write(count: number): void {
    const numbers = Array.from({ length: count }, (_, i) => `${this.#written + i}\n`);
    odradek(["produce", ...this.#at, "--request-required-acks", "all"], numbers.join(""));
    this.#written += count;
  }

  read(address = this.#address): void {
    const at = ["--bootstrap-server", address, "--topic", TOPIC];
    const most = ["--max-messages", String(this.#written), "--timeout-ms", "30000"];
    const read = odradek(["consume", ...at, "--from-beginning", ...most]);
    const numbers = read.split("\n").filter((line) => line !== "").map(Number);
    const expected = Array.from({ length: this.#written }, (_, i) => i);
    assert.equal(numbers.sort((a, b) => a - b), expected);
  }
}

async function checkCluster(): Promise<void> {
  await using project = new Project({ files: ["docker-compose.yml"] });
  say("three controllers, three brokers, Prometheus: all healthy", await project.up());
  const letters = new Letters("localhost:9092", 3);
  letters.write(100);
  letters.read();
  say("written to and read from the host");
  await checkConsole("http://localhost:9480", 3);
  say("the console shows three brokers");
  await allScraped();
  say("Prometheus reaches all six nodes");
  for (const service of ["broker-2", "controller-1"]) {
    await project.compose("kill", service);
    letters.write(100);
    letters.read();
    say(`${service} killed: goes on`, await project.up());
  }
  await project.compose("stop");
  const unclean = (await project.states()).filter(({ ExitCode }) => ExitCode !== 0);
  assert.equal(unclean, [], "containers that did not stop in order");
  await project.compose("down");
  const ms = await project.up();
  letters.read();
  say("down and up: the data is there", ms);
}

async function allScraped(): Promise<void> {
  const deadline = performance.now() + SCRAPED_MS_MAX;
  let seen = "";
  while (performance.now() < deadline) {
    const answer = await fetch(TARGETS_URL);
    const { data } = await answer.json() as {
      data: { activeTargets: { health: string; labels: { broker: string; cluster: string } }[] };
    };
    const up = data.activeTargets.filter(({ health }) => health === "up");
    if (up.length === 6) return;
    seen = JSON.stringify(data.activeTargets.map(({ health, labels }) => [labels.broker, health]));
    await new Promise((resolve) => setTimeout(resolve, 500));
  }
  throw new Error(`Prometheus does not reach all nodes: ${seen}`);
}

interface Example {
  readonly name: string;
  readonly project: Project;
  readonly address: string;
  readonly replicas: number;
}

async function checkExample({ name, project, address, replicas }: Example): Promise<void> {
  await using started = project;
  const ms = await started.up();
  const letters = new Letters(address, replicas);
  letters.write(100);
  letters.read();
  say(name, ms);
}

function say(what: string, ms?: number): void {
  console.log(ms === undefined ? what : `${what} (up in ${(ms / 1000).toFixed(1)} s)`);
}

async function checkApacheFiles(): Promise<void> {
  await checkExample({
    name: "a single node's file for the apache/kafka image",
    project: new Project({ files: ["test/compose/single_node.yml"] }),
    address: "localhost:9092",
    replicas: 1,
  });
  await checkExample({
    name: "three nodes' file for the apache/kafka image",
    project: new Project({ files: ["test/compose/three_nodes.yml"] }),
    address: "localhost:29092",
    replicas: 3,
  });
}

function checkCombined(): Promise<void> {
  return checkExample({
    name: "profile small: three combined nodes",
    project: new Project({
      files: ["docker-compose.yml"],
      services: ["node-1", "node-2", "node-3"],
    }),
    address: "localhost:9092",
    replicas: 3,
  });
}

async function checkRegistry(): Promise<void> {
  const files = ["docker-compose.yml", "docker-compose.registry.yml"];
  await using project = new Project({ files });
  const ms = await project.up();
  const url = (port: number): string => `http://127.0.0.1:${port}/subjects/letters-value/versions`;
  const headers = { "content-type": "application/json" };
  const body = JSON.stringify({ schema: '"string"' });
  await eventually(async () => {
    assert.is((await fetch(url(8081), { method: "POST", headers, body })).status, 200);
    for (const port of [8082, 8083]) assert.equal(await (await fetch(url(port))).json(), [1]);
  });
  say("registry: all brokers serve a registered schema", ms);
}

async function checkTiered(): Promise<void> {
  await using project = new Project({ files: ["docker-compose.yml", "docker-compose.tiered.yml"] });
  const ms = await project.up();
  const configs = ["remote.storage.enable=true", "segment.ms=1000", "local.retention.ms=1000"];
  const letters = new Letters("localhost:9092", 3, configs);
  await until("a segment is in MinIO", async () => {
    letters.write(100);
    await pause(5000);
    return (await project.compose("exec", "-T", "minio", "find", "/data/odradek")).includes(".log");
  });
  letters.read();
  say("tiered: segments reach MinIO", ms);
}

async function checkMirror(): Promise<void> {
  await using project = new Project({ files: ["docker-compose.mirror.yml"] });
  const ms = await project.up();
  const letters = new Letters("localhost:9092", 1);
  letters.write(100);
  const standby = "localhost:9192";
  odradek(["mirror", "create", "--link", "primary", "--execute", "--bootstrap-server", standby]);
  await eventually(() => letters.read(standby));
  say("mirror: the standby serves the primary's records", ms);
}

const PARTS = new Map([
  ["cluster", checkCluster],
  ["small", checkCombined],
  ["apache", checkApacheFiles],
  ["registry", checkRegistry],
  ["tiered", checkTiered],
  ["mirror", checkMirror],
]);

for (const name of process.argv.length > 2 ? process.argv.slice(2) : PARTS.keys()) {
  const check = PARTS.get(name);
  assert.ok(check, `Invalid part ${name}: expected ${[...PARTS.keys()].join(", ")}`);
  await check();
}
