// The nodes of one cluster. Each runs the cluster's original software or this checkout, on the same
// directories and server.properties.

import { appendFileSync } from "node:fs";
import { appendFile, mkdir } from "node:fs/promises";
import { join } from "node:path";
import { freePorts, type NodeProcess, startConfigured } from "../harness/processes.ts";
import type { Origin } from "./origin.ts";

/** What a node runs: "current" is this checkout. */
export type Program = "origin" | "current";

export type Roles = "broker,controller" | "broker" | "controller";

export interface MixedNodesOptions {
  readonly folder: string;
  readonly origin: Origin;
  /** The roles of nodes 1, 2, and so on. */
  readonly roles: readonly Roles[];
  readonly voters: "static" | "dynamic";
  /** More lines for a node's server.properties. */
  readonly settingsOf: (id: number) => readonly string[];
  /** The initial metadata.version. Default: that of the origin. */
  readonly release?: string;
}

const CLUSTER_ID = "Nk018hRAQFytWskYqtQduw";
/** `freePorts` also reserves the ports this far above. */
const CONTROLLER_OFFSET = 10;

export class MixedNodes implements AsyncDisposable {
  readonly ids: readonly number[];
  readonly origin: Origin;
  /** Unexpected exits, and fatal errors in the logs of stopped nodes. */
  readonly failures: string[] = [];
  readonly #options: MixedNodesOptions;
  readonly #firstPort: number;
  readonly #running = new Map<number, NodeProcess>();
  readonly #programs = new Map<number, Program>();

  private constructor(options: MixedNodesOptions, firstPort: number) {
    this.#options = options;
    this.#firstPort = firstPort;
    this.origin = options.origin;
    this.ids = options.roles.map((_, index) => index + 1);
  }

  /** Writes the configuration files and formats the directories. No node runs yet. */
  static async format(options: MixedNodesOptions): Promise<MixedNodes> {
    const nodes = new MixedNodes(options, await freePorts(options.roles.length));
    for (const id of nodes.ids) await nodes.#format(id);
    return nodes;
  }

  get addresses(): string {
    return this.#withRole("broker")
      .map((id) => `127.0.0.1:${this.#port(id)}`)
      .join();
  }

  get controllerAddresses(): string {
    return this.#withRole("controller")
      .map((id) => this.#controllerAddress(id))
      .join();
  }

  /** The value of `controller.quorum.voters`. */
  get voters(): string {
    return this.#withRole("controller")
      .map((id) => `${id}@${this.#controllerAddress(id)}`)
      .join();
  }

  fileOf(id: number): string {
    return join(this.#options.folder, `${id}`, "server.properties");
  }

  dataOf(id: number): string {
    return join(this.#options.folder, `${id}`, "data");
  }

  /** What the node runs, or ran last. */
  programOf(id: number): Program {
    return this.#programs.get(id) ?? "origin";
  }

  nameOf(program: Program): string {
    return program === "origin" ? this.origin.name : "Odradek";
  }

  /** The log of the running process. */
  outputOf(id: number): string {
    return this.#running.get(id)?.output() ?? "";
  }

  async addSettings(id: number, lines: readonly string[]): Promise<void> {
    await appendFile(this.fileOf(id), `${lines.join("\n")}\n`);
  }

  /** Resolves when the node serves requests. */
  async start(id: number, program: Program = this.programOf(id)): Promise<void> {
    const [file, port] = [this.fileOf(id), this.#port(id)];
    const node = await (program === "origin"
      ? this.origin.start(file, port)
      : startConfigured({ args: [file], environment: {}, port }));
    this.#running.set(id, node);
    this.#programs.set(id, program);
    void node.ended().then((code) => {
      if (this.#running.get(id) !== node) return;
      this.failures.push(`node ${id} (${this.nameOf(program)}) exited with status ${code}`);
    });
  }

  async startAll(): Promise<void> {
    await Promise.all(this.ids.map((id) => this.start(id)));
  }

  /** Appends the node's log to `node-ID.log`. */
  async stop(id: number, signal: "TERM" | "KILL"): Promise<void> {
    const node = this.#running.get(id);
    if (node === undefined) return;
    this.#running.delete(id);
    await (signal === "TERM" ? node.stop() : node.kill());
    const name = `node ${id} (${this.nameOf(this.programOf(id))})`;
    appendFileSync(join(this.#options.folder, `node-${id}.log`), `== ${name}\n${node.output()}`);
    const fatal = node.output().split("\n").find(isFatal);
    if (fatal !== undefined) this.failures.push(`${name} logged: ${fatal.slice(0, 300)}`);
  }

  async killAll(): Promise<void> {
    await Promise.all(this.ids.map((id) => this.stop(id, "KILL")));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.killAll();
  }

  async #format(id: number): Promise<void> {
    const { folder, voters, release } = this.#options;
    await mkdir(join(folder, `${id}`), { recursive: true });
    await this.addSettings(id, [...this.#identityOf(id), ...this.#options.settingsOf(id)]);
    const initial = this.#withRole("controller").map(
      (voter) => `${voter}@${this.#controllerAddress(voter)}:directory${voter}AAAAAAAAAAAA`,
    );
    const isVoter = voters === "dynamic" && this.#withRole("controller").includes(id);
    await this.origin.format([
      ...["--cluster-id", CLUSTER_ID, "--config", this.fileOf(id)],
      ...(isVoter ? ["--initial-controllers", initial.join()] : []),
      ...(release === undefined ? [] : ["--release-version", release]),
    ]);
  }

  #identityOf(id: number): string[] {
    const roles = this.#options.roles[id - 1] ?? "";
    const brokerListeners = roles.includes("broker")
      ? [`PLAINTEXT://127.0.0.1:${this.#port(id)}`]
      : [];
    const listeners = [
      ...brokerListeners,
      ...(roles.includes("controller") ? [`CONTROLLER://${this.#controllerAddress(id)}`] : []),
    ];
    // Kafka before 3.9 rejects an advertised controller listener, which dynamic voters need.
    const advertised = this.#options.voters === "dynamic" ? listeners : brokerListeners;
    return [
      `process.roles=${roles}`,
      `node.id=${id}`,
      this.#options.voters === "static"
        ? `controller.quorum.voters=${this.voters}`
        : `controller.quorum.bootstrap.servers=${this.controllerAddresses}`,
      "controller.listener.names=CONTROLLER",
      "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",
      `listeners=${listeners}`,
      ...(advertised.length === 0 ? [] : [`advertised.listeners=${advertised}`]),
      `log.dirs=${this.dataOf(id)}`,
      "log.cleaner.dedupe.buffer.size=8000000",
      "odradek.metrics.listener=",
      "odradek.log.format=text",
    ];
  }

  #withRole(role: "broker" | "controller"): number[] {
    return this.ids.filter((id) => this.#options.roles[id - 1]?.includes(role));
  }

  #port(id: number): number {
    return this.#firstPort + id - 1;
  }

  #controllerAddress(id: number): string {
    return `127.0.0.1:${this.#port(id) + CONTROLLER_OFFSET}`;
  }
}

/** Kafka continues after a failed load or snapshot, so only its log shows these. */
const FATAL_LINE =
  /^\[[^\]]*\] FATAL |^\S+ fatal |Encountered .*fault|Failed to load|Error loading/;
/** A change of leader interrupts a load. */
const INTERRUPTED_LOAD = /Stopped loading records .* no longer the leader/;

function isFatal(line: string): boolean {
  return FATAL_LINE.test(line) && !INTERRUPTED_LOAD.test(line);
}
