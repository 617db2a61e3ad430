// One node with a fixed port and data directory, which Odradek or Apache Kafka can run.

import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import {
  freePort,
  type NodeProcess,
  removeFolder,
  startConfigured,
  startProcess,
  temporaryFolder,
} from "../../harness/processes.ts";
import { missingKafka } from "../../kafka/launcher.ts";
import { unusable } from "../../harness/command_line.ts";
import { runCommand } from "../../harness/run_command.ts";

export type Broker = "Odradek" | "Kafka";

export interface SingleNodeOptions {
  /** The script that starts Kafka. */
  readonly kafka: string;
  readonly reactors: number | string;
  /** Broker configs in addition to `GROUP_SETTINGS`, `key=value` each. */
  readonly settings?: readonly string[];
}

/** Short heartbeat intervals, and sessions that expire only if a group config shortens them. */
const GROUP_SETTINGS = [
  ...["consumer", "streams"].flatMap((type) => [
    `group.${type}.min.heartbeat.interval.ms=500`,
    `group.${type}.heartbeat.interval.ms=500`,
    `group.${type}.min.session.timeout.ms=5000`,
    `group.${type}.max.session.timeout.ms=900000`,
    `group.${type}.session.timeout.ms=900000`,
  ]),
  "group.initial.rebalance.delay.ms=0",
  "auto.create.topics.enable=false",
  "offsets.topic.num.partitions=1",
  "transaction.state.log.num.partitions=1",
  "transaction.abort.timed.out.transaction.cleanup.interval.ms=1000",
];
const KAFKA_JVM = "-Xms256m -Xmx512m -XX:TieredStopAtLevel=1";
/** An error in Kafka's or Odradek's format, with the next line, which can name the exception. */
const LOGGED_ERROR = /^(?:.* (?:ERROR|FATAL) |\{"level":"(?:error|fatal)").*\n?.*/gm;
/** Kafka logs these on a slow machine: a slow controller event, and a timed-out transaction. */
const HARMLESS = /EventPerformanceMonitor|InvalidProducerEpochException/;

/** Parses the value of a flag such as `--of`. */
export function brokerOf(flag: string): Broker {
  if (flag === "ours" || flag === "kafka") return flag === "ours" ? "Odradek" : "Kafka";
  throw unusable(`Invalid broker ${flag}: expected ours or kafka`);
}

export class SingleNode implements AsyncDisposable {
  /** Also for the files of a run. It is deleted with the node. */
  readonly folder: string;
  readonly address: string;
  readonly #port: number;
  readonly #options: SingleNodeOptions;
  #broker: Broker = "Odradek";
  #odradek: NodeProcess | undefined;

  private constructor(folder: string, port: number, options: SingleNodeOptions) {
    [this.folder, this.#port, this.#options] = [folder, port, options];
    this.address = `127.0.0.1:${port}`;
  }

  static async start(broker: Broker, options: SingleNodeOptions): Promise<SingleNode> {
    const node = new SingleNode(await temporaryFolder("groups"), await freePort(), options);
    try {
      await node.run(broker);
    } catch (error) {
      await node[Symbol.asyncDispose]();
      throw error;
    }
    return node;
  }

  get broker(): Broker {
    return this.#broker;
  }

  /** Starts the stopped node. */
  async run(broker: Broker = this.#broker): Promise<void> {
    const { kafka, reactors, settings: extra = [] } = this.#options;
    if (broker === "Kafka" && !existsSync(kafka)) throw new Error(missingKafka(kafka));
    this.#broker = broker;
    const port = this.#port;
    const settings = [...GROUP_SETTINGS, ...extra];
    if (broker === "Kafka") return await this.#kafka("start", "--port", port, "--set", ...settings);
    const own = [`odradek.reactors=${reactors}`, "odradek.metrics.listener="];
    const properties = this.#path("server.properties");
    if (existsSync(properties)) {
      // As in docs/migrate.md, Odradek takes over Kafka's configuration file.
      const args = [properties, ...own.flatMap((setting) => ["--override", setting])];
      this.#odradek = await startConfigured({ args, environment: {}, port });
    } else {
      const overrides = ["node.id=1", ...settings, ...own];
      this.#odradek = await startProcess({ port, dataDir: this.#path("data"), overrides });
    }
  }

  async stop(): Promise<void> {
    await (this.#broker === "Kafka" ? this.#kafka("stop") : this.#odradek?.stop());
  }

  async kill(): Promise<void> {
    await (this.#broker === "Kafka" ? this.#kafka("stop", "--kill") : this.#odradek?.kill());
  }

  /** The errors that the node has logged since its last start. */
  async errors(): Promise<string[]> {
    const isKafka = this.#broker === "Kafka";
    const log = isKafka
      ? await readFile(this.#path("server.log"), "utf8")
      : this.#odradek?.output();
    return (log?.match(LOGGED_ERROR) ?? []).filter((error) => !HARMLESS.test(error));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill();
    await removeFolder(this.folder);
  }

  /** Follows the layout of Kafka's launcher. */
  #path(name: string): string {
    return join(this.folder, "node-1", name);
  }

  async #kafka(verb: string, ...flags: readonly (string | number)[]): Promise<void> {
    const env = { KAFKA_HEAP_OPTS: process.env["KAFKA_HEAP_OPTS"] ?? KAFKA_JVM };
    const args = [verb, "--dir", this.folder, ...flags.map(String)];
    await runCommand(this.#options.kafka, args, { env });
  }
}
