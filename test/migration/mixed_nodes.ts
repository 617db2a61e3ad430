// The nodes of one cluster. Each runs Kafka or Odradek, on the same directories and
// server.properties. Kafka formats the directories.

import { appendFileSync, existsSync } from "node:fs";
import { appendFile, mkdir } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { Software } from "@odradek/operations/migrate/nodes";
import { runCommand } from "../clients/run_command.ts";
import { QUICK_JAVA } from "../exactly_once/committed_reader.ts";
import {
  freePorts,
  type NodeProcess,
  startCommand,
  startConfigured,
} from "../integration/processes.ts";
import { KAFKA_LAUNCHER, missingKafka } from "../kafka/launcher.ts";

export type Roles = "broker,controller" | "broker" | "controller";

export interface MixedNodesOptions {
  readonly folder: string;
  /** Kafka's class path. */
  readonly classes: string;
  /** The roles of nodes 1, 2, and so on. */
  readonly roles: readonly Roles[];
  readonly voters: "static" | "dynamic";
  /** More lines for a node's server.properties. */
  readonly settingsOf: (id: number) => readonly string[];
  /** The initial metadata.version. Default: Kafka's newest. */
  readonly release?: string;
}

const CLUSTER_ID = "Nk018hRAQFytWskYqtQduw";
/** `freePorts` also reserves the ports this far above. */
const CONTROLLER_OFFSET = 10;
const LOG4J2 = fileURLToPath(new URL("../kafka/log4j2.properties", import.meta.url));
const JAVA = [
  ...QUICK_JAVA,
  "-Xmx384M",
  "-Dlevel=info",
  `-Dlog4j2.configurationFile=${LOG4J2}`,
  // Kafka 3 uses log4j 1.
  `-Dlog4j.configuration=${new URL("../kafka/log4j.properties", import.meta.url)}`,
];

/** The class path of the Kafka in `KAFKA_HOME`. */
export async function kafkaClasses(): Promise<string> {
  if (!existsSync(KAFKA_LAUNCHER)) throw new Error(missingKafka(KAFKA_LAUNCHER));
  return (await runCommand(KAFKA_LAUNCHER, ["classpath"])).trim();
}

/** Resolves when the output of a Java class matches `readyLine`. */
export function startJava(
  classes: string,
  args: readonly string[],
  { port, readyLine }: { readonly port: number; readonly readyLine: RegExp },
): Promise<NodeProcess> {
  const command = ["java", ...JAVA, "-cp", classes, ...args];
  return startCommand(command, { port, environment: {}, readyLine, readyMsMax: 300_000 });
}

export function startKafka(classes: string, file: string, port: number): Promise<NodeProcess> {
  const readyLine = /Kafka Server started|\[KafkaServer id=\d+\] started/;
  return startJava(classes, ["kafka.Kafka", file], { port, readyLine });
}

export class MixedNodes implements AsyncDisposable {
  readonly ids: readonly number[];
  /** Unexpected exits, and fatal errors in the logs of stopped nodes. */
  readonly failures: string[] = [];
  readonly #options: MixedNodesOptions;
  readonly #firstPort: number;
  readonly #running = new Map<number, NodeProcess>();
  readonly #software = new Map<number, Software>();

  private constructor(options: MixedNodesOptions, firstPort: number) {
    this.#options = options;
    this.#firstPort = firstPort;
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
  softwareOf(id: number): Software {
    return this.#software.get(id) ?? "kafka";
  }

  /** The log of the running process. */
  outputOf(id: number): string {
    return this.#running.get(id)?.output() ?? "";
  }

  async addSettings(id: number, lines: readonly string[]): Promise<void> {
    await appendFile(this.fileOf(id), `${lines.join("\n")}\n`);
  }

  /** Resolves when the node serves requests. */
  async start(id: number, software: Software = this.softwareOf(id)): Promise<void> {
    const [file, port] = [this.fileOf(id), this.#port(id)];
    const node = await (software === "kafka"
      ? startKafka(this.#options.classes, file, port)
      : startConfigured({ args: [file], environment: {}, port }));
    this.#running.set(id, node);
    this.#software.set(id, software);
    void node.ended().then((code) => {
      if (this.#running.get(id) !== node) return;
      this.failures.push(`node ${id} (${software}) exited by itself with status ${code}`);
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
    const name = `node ${id} (${this.softwareOf(id)})`;
    appendFileSync(join(this.#options.folder, `node-${id}.log`), `== ${name}\n${node.output()}`);
    const fatal = FATAL_LINE.exec(node.output());
    if (fatal !== null) this.failures.push(`${name} logged: ${fatal[0].slice(0, 300)}`);
  }

  async killAll(): Promise<void> {
    await Promise.all(this.ids.map((id) => this.stop(id, "KILL")));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.killAll();
  }

  async #format(id: number): Promise<void> {
    const { folder, classes, voters, release } = this.#options;
    await mkdir(join(folder, `${id}`), { recursive: true });
    await this.addSettings(id, [...this.#identityOf(id), ...this.#options.settingsOf(id)]);
    const initial = this.#withRole("controller").map(
      (voter) => `${voter}@${this.#controllerAddress(voter)}:directory${voter}AAAAAAAAAAAA`,
    );
    const isVoter = voters === "dynamic" && this.#withRole("controller").includes(id);
    await runCommand("java", [
      ...JAVA,
      ...["-cp", classes, "kafka.tools.StorageTool", "format"],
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
    return [
      `process.roles=${roles}`,
      `node.id=${id}`,
      this.#options.voters === "static"
        ? `controller.quorum.voters=${this.voters}`
        : `controller.quorum.bootstrap.servers=${this.controllerAddresses}`,
      "controller.listener.names=CONTROLLER",
      "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",
      `listeners=${listeners}`,
      // Kafka before 3.9 rejects an advertised controller listener, which dynamic voters need.
      `advertised.listeners=${this.#options.voters === "dynamic" ? listeners : brokerListeners}`,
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
  /^(?:\[[^\]]*\] FATAL |\S+ fatal |.*(?:Encountered .*fault|Failed to load|Error loading)).*$/m;
