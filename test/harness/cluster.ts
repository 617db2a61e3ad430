// Starts a cluster of real processes. Each node can be stopped, killed or paused, and restarted
// with other software on the same directory and server.properties.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { removeFolder, temporaryFolder } from "./folders.ts";
import { CLUSTER_ID, ClusterLayout, type ClusterOptions, type NodeSpec } from "./layout.ts";
import { freePorts } from "./ports.ts";
import { type NodeProcess, reactorStartConfig, startCommand } from "./processes.ts";
import { runCommand } from "./run_command.ts";
import { SCRAM_CREDENTIALS, SECURE_LISTENERS } from "./security.ts";
import type { Software } from "./software.ts";

/** The node ids of the default cluster. */
export const NODES = [1, 2, 3] as const;

/** The node ids of a cluster with `nodes: DEDICATED_ROLES`. */
export const CONTROLLERS = [1, 2, 3] as const;
export const BROKERS = [4, 5, 6] as const;
export const DEDICATED_ROLES: readonly NodeSpec[] = [
  ...CONTROLLERS.map((id) => ({ id, role: "controller" }) as const),
  ...BROKERS.map((id) => ({ id, role: "broker" }) as const),
];

/** Resolves when all nodes serve requests. */
export async function startCluster(options: ClusterOptions = {}): Promise<TestCluster> {
  await using cleanup = new AsyncDisposableStack();
  const cluster = cleanup.use(await formatCluster(options));
  await cluster.startAll();
  cleanup.move();
  return cluster;
}

/** Prepares the nodes without starting them. */
export async function formatCluster(options: ClusterOptions): Promise<TestCluster> {
  const { nodes = NODES.length, isSecure } = options;
  const count = typeof nodes === "number" ? nodes : nodes.length;
  const span = count + (isSecure ? SECURE_LISTENERS.SASL_SSL : 0);
  const port = options.port ?? (await freePorts(span));
  const folder = options.folder ?? (await temporaryFolder("cluster"));
  await using cleanup = new AsyncDisposableStack();
  const cluster = cleanup.use(new TestCluster({ ...options, port, folder }));
  cluster.keepsFolder = options.folder !== undefined;
  await cluster.format();
  cleanup.move();
  return cluster;
}

export class TestCluster extends ClusterLayout implements AsyncDisposable {
  /** Describes each exit that no `stop` or `kill` caused. */
  readonly unexpectedExits: string[] = [];
  /** Whether the folder outlives the cluster, with each node's log in `ID.log`. */
  keepsFolder = false;
  readonly #running = new Map<number, NodeProcess>();
  readonly #runs: { id: number; software: Software; node: NodeProcess }[] = [];
  readonly #addedConfig = new Map<number, readonly string[]>();

  pidOf(id: number): number {
    const node = this.#running.get(id);
    if (node === undefined) throw new Error(`Node ${id} is not running`);
    return node.pid;
  }

  /** What the node runs, or ran last. */
  softwareOf(id: number): Software {
    return this.#runs.findLast((run) => run.id === id)?.software ?? this.origin;
  }

  /** The output of the running process. */
  outputOf(id: number): string {
    return this.#running.get(id)?.output() ?? "";
  }

  /** The output of all processes that the node has had. */
  logOf(id: number): string {
    return this.#runs.map((run) => (run.id === id ? run.node.output() : "")).join("");
  }

  /** The lines apply from the node's next start. */
  addConfig(id: number, lines: readonly string[]): void {
    this.#addedConfig.set(id, [...(this.#addedConfig.get(id) ?? []), ...lines]);
  }

  async format(): Promise<void> {
    const { isSecure, release } = this.options;
    if (isSecure) await writeFile(this.scramFile, SCRAM_CREDENTIALS.join("\n"));
    const [command, ...args] = (await this.origin.storage?.()) ?? [];
    if (command === undefined) return;
    const initial = this.voters.map((voter, i) => `${voter}:directory${i}AAAAAAAAAAAA`);
    for (const id of this.ids) {
      await this.#writeConfig(id, this.origin);
      const isVoter = this.isDynamic && this.controllers.includes(id);
      await runCommand(command, [
        ...[...args, "format", "--cluster-id", CLUSTER_ID, "--config", this.fileOf(id)],
        ...(isVoter ? ["--initial-controllers", initial.join()] : []),
        ...(this.specOf(id).isObserver ? ["--no-initial-controllers"] : []),
        ...(release === undefined ? [] : ["--release-version", release]),
        ...(isSecure ? SCRAM_CREDENTIALS.flatMap((user) => ["--add-scram", user]) : []),
      ]);
    }
  }

  /** Starts a stopped node, and resolves when it serves requests. */
  async start(id: number, software: Software = this.softwareOf(id)): Promise<void> {
    const reactors = (await this.#writeConfig(id, software)).get("odradek.reactors");
    const { through = [] } = this.specOf(id);
    const node = await startCommand([...through, ...(await software.server()), this.fileOf(id)], {
      port: this.portOf(id),
      readyLine: software.readyLine,
      // ODRADEK_TEST_REACTORS sets this variable, which would override the file.
      environment: reactors === undefined ? {} : { KAFKA_ODRADEK_REACTORS: undefined },
    });
    this.#running.set(id, node);
    this.#runs.push({ id, software, node });
    void node.ended().then((code) => {
      if (this.#running.get(id) !== node) return;
      this.unexpectedExits.push(`node ${id} (${software.name}) exited with status ${code}`);
    });
  }

  /** Starts the nodes that are stopped. */
  async startAll(): Promise<void> {
    await Promise.all(this.ids.filter((id) => !this.#running.has(id)).map((id) => this.start(id)));
  }

  /** Shuts the node down cleanly. Returns its exit status and its output. */
  async stop(id: number): Promise<{ readonly code: number | null; readonly output: string }> {
    const node = this.#running.get(id);
    this.#running.delete(id);
    return { code: (await node?.stop()) ?? null, output: node?.output() ?? "" };
  }

  /** Also kills a node that is shutting down. */
  async kill(id: number): Promise<void> {
    this.#running.delete(id);
    await this.#runs.findLast((run) => run.id === id)?.node.kill();
  }

  async killAll(): Promise<void> {
    await Promise.all(this.ids.map((id) => this.kill(id)));
  }

  signal(id: number, signal: NodeJS.Signals): void {
    process.kill(this.pidOf(id), signal);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.killAll();
    if (!this.keepsFolder) return await removeFolder(this.folder);
    for (const id of this.ids) await writeFile(join(this.folder, `${id}.log`), this.logOf(id));
  }

  /** Returns the lines by key. */
  async #writeConfig(id: number, software: Software): Promise<Map<string | undefined, string>> {
    const lines = [...this.configOf(id, software), ...(this.#addedConfig.get(id) ?? [])];
    lines.unshift(...reactorStartConfig(lines));
    const byKey = new Map(lines.map((line) => [line.split("=", 1)[0], line]));
    // A key without "=" removes the harness's own setting.
    for (const [key, line] of byKey) if (key === line) byKey.delete(key);
    await writeFile(this.fileOf(id), `${[...byKey.values()].join("\n")}\n`);
    return byKey;
  }
}
