// The surroundings of one application: its credentials, folder and processes, and a client with
// all permissions that prepares and inspects its topics.

import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { connect, text, topic } from "@odradek/client";
import type { TestCluster } from "../harness/cluster.ts";
import { pemFile } from "../harness/security.ts";
import { ensureTopics } from "../harness/topics.ts";
import { until } from "../harness/wait.ts";
import { Program } from "./program.ts";

export const PASSWORD = "application-secret";
export const PARTITIONS = 3;

type Settings = Readonly<Record<string, string>>;

export interface StoredRecord {
  /** `partition@offset` */
  readonly position: string;
  readonly value: string | null;
}

export class Trial implements AsyncDisposable {
  readonly name: string;
  readonly folder: string;
  /** The SASL_SSL listeners, the only ones that the application is given. */
  readonly bootstrap: string;
  /** `host:port` of the schema registry, which uses HTTPS. */
  readonly registry: string;
  readonly kafka: ReturnType<typeof connect>;
  readonly cleanup: AsyncDisposableStack = new AsyncDisposableStack();
  readonly #programs: Program[] = [];
  readonly #logFile: string;

  constructor(name: string, nodes: TestCluster, registry: string) {
    this.name = name;
    this.folder = join(nodes.folder, name);
    this.bootstrap = nodes.ids.map((id) => nodes.addressOf(id, "SASL_SSL")).join();
    this.registry = registry;
    this.kafka = this.cleanup.use(connect(nodes.addresses));
    mkdirSync(this.folder);
    this.#logFile = this.write("output.log", "");
  }

  /** The output of all its processes. */
  get log(): string {
    return readFileSync(this.#logFile, "utf8");
  }

  javaSettings(prefix = ""): Settings {
    const module = "org.apache.kafka.common.security.scram.ScramLoginModule";
    const settings = {
      "bootstrap.servers": this.bootstrap,
      "security.protocol": "SASL_SSL",
      "sasl.mechanism": "SCRAM-SHA-512",
      "sasl.jaas.config": `${module} required username="${this.name}" password="${PASSWORD}";`,
      "ssl.truststore.type": "PEM",
      "ssl.truststore.location": pemFile("ca"),
    };
    return Object.fromEntries(
      Object.entries(settings).map(([key, value]) => [prefix + key, value]),
    );
  }

  librdkafkaSettings(): Settings {
    return {
      "bootstrap.servers": this.bootstrap,
      "security.protocol": "sasl_ssl",
      "sasl.mechanism": "SCRAM-SHA-512",
      "sasl.username": this.name,
      "sasl.password": PASSWORD,
      "ssl.ca.location": pemFile("ca"),
    };
  }

  /** Writes a file into the folder, and returns its path. Settings become Java properties. */
  write(file: string, content: string | Settings): string {
    const lines =
      typeof content === "string" ? [content] : Object.entries(content).map((one) => one.join("="));
    writeFileSync(join(this.folder, file), lines.join("\n"));
    return join(this.folder, file);
  }

  spawn(command: readonly string[], stopSignal: NodeJS.Signals = "SIGKILL"): Program {
    const program = new Program(command, this.#logFile);
    this.#programs.push(program);
    this.cleanup.defer(() => program.stop(stopSignal));
    return program;
  }

  /** Fails as soon as a process has exited unexpectedly. */
  async until(
    what: string | (() => string),
    isMet: () => boolean | Promise<boolean>,
  ): Promise<void> {
    await until(what, () => {
      const crashed = this.#programs.find((one) => one.exit !== undefined && !one.isExitExpected);
      if (crashed !== undefined) throw new Error(`A process exited with ${crashed.exit}`);
      return isMet();
    });
  }

  /** Creates the topics `NAME.suffix`. */
  createTopics(...suffixes: string[]): Promise<void> {
    const topics = suffixes.map((one) => ({ name: `${this.name}.${one}`, partitions: PARTITIONS }));
    return ensureTopics(this.kafka.admin, topics);
  }

  async read(
    name: string,
    isolationLevel: "read_committed" | "read_uncommitted" = "read_committed",
  ): Promise<StoredRecord[]> {
    const records: StoredRecord[] = [];
    const source = topic(name, { value: text });
    for await (const batch of this.kafka.read(source, { until: "end", isolationLevel })) {
      for (const { partition, offset, value } of batch) {
        records.push({ position: `${partition}@${offset}`, value });
      }
    }
    return records;
  }

  /** Waits until the group `NAME` has committed all `count` records of `NAME.in`. */
  untilCommitted(count: number): Promise<void> {
    let sum = 0;
    return this.until(
      () => `the group has committed ${sum} of ${count} records`,
      async () => {
        const offsets = await this.kafka.admin.listGroupOffsets(this.name);
        const input = offsets.filter((one) => one.topic === `${this.name}.in`);
        sum = input.reduce((total, { offset }) => total + Number(offset), 0);
        return sum === count;
      },
    );
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.cleanup.disposeAsync();
  }
}
