// What every client library goes through with a node: keyed records with headers in every
// compression that it has; a group of two with a third that joins and one that leaves; commits; and
// the node dies in the middle. What the programs say of it is judged here.

import { Admin, type Cluster, connect, OFFSET_TIMES, unwrap } from "@odradek/client";
import { startBroker } from "@odradek/testing";
import { freePorts } from "../harness/ports.ts";
import { startProcess } from "../harness/processes.ts";
import type { Client } from "./client.ts";
import { type ClientSecurity, createUser, secureListener } from "./security.ts";
import { type Program, startProgram } from "./program.ts";
import { Seen } from "./seen.ts";

export interface ScenarioOptions {
  readonly client: Client;
  /** Where it is installed. */
  readonly folder: string;
  readonly dataDir: string;
  /** Records in each phase. */
  readonly records: number;
  readonly reactors?: number;
  /** How the client logs in. Absent: it does not. */
  readonly security?: ClientSecurity | undefined;
  /**
   * The broker is one of `@odradek/testing`, in this process. It has nothing to come back with, so
   * that its connections end where a node would die. Default: false.
   */
  readonly isEmbedded?: boolean;
}

/** What the clients are tried on. */
interface Server {
  stop(): Promise<unknown>;
  /** Ends it in the middle of its work, and starts it again. */
  fail(): Promise<void>;
}

const TOPIC = "records";
const GROUP = "readers";
const PARTITIONS = 6;
const DEADLINE_MS = 240_000;
/** At least: two members, three, two again. */
const PHASES_MIN = 3;

/** Throws what went wrong. */
export async function runScenario(options: ScenarioOptions): Promise<void> {
  const run = new Run(options);
  await run.begin();
  try {
    await run.members(2);
    await run.phases();
    await run.committed();
  } finally {
    await run.end();
  }
}

class Run {
  readonly #options: ScenarioOptions;
  readonly #seen = new Seen();
  readonly #readers: Program[] = [];
  #port = 0;
  #server: Server | undefined;
  #cluster: Cluster | undefined;
  #written = 0;

  constructor(options: ScenarioOptions) {
    this.#options = options;
  }

  async begin(): Promise<void> {
    const { security } = this.#options;
    this.#port = await freePorts(2);
    this.#server = await (this.#options.isEmbedded === true ? this.#embed() : this.#startNode());
    const isSecure = security !== undefined;
    this.#cluster = connect(`127.0.0.1:${isSecure ? this.#port + 1 : this.#port}`);
    if (isSecure) await createUser(this.#cluster);
    const topic = { name: TOPIC, partitions: PARTITIONS };
    unwrap((await new Admin(this.#cluster).createTopics([topic])).get(topic));
  }

  async end(): Promise<void> {
    for (const reader of this.#readers) reader.kill();
    this.#cluster?.close();
    await this.#server?.stop();
  }

  /** Programs come or go until the group has so many. */
  async members(count: number): Promise<void> {
    while (this.#readers.length < count) this.#readers.push(this.#read());
    while (this.#readers.length > count) await this.#readers.shift()?.stop();
    await this.#until(async () => await this.#memberCount() === count, `${count} members`);
  }

  async phases(): Promise<void> {
    const { codecs } = this.#options.client;
    for (let phase = 0; phase < Math.max(PHASES_MIN, codecs.length); phase++) {
      if (phase === 1) await this.members(3);
      if (phase === 2) await this.members(2);
      const before = this.#seen.count;
      const writing = this.#write(codecs[phase % codecs.length] ?? "none", this.#options.records);
      if (phase === 2) await Promise.all([writing, this.#killAfter(before)]);
      await writing;
      await this.#readAll();
    }
    this.#seen.check(this.#options.client.mayRepeat);
  }

  /** Who comes after them all has nothing left to read but what is new. */
  async committed(): Promise<void> {
    // kafkajs commits behind a batch only, and merely beats while there is none: whoever had read
    // all when the node died, and could not say so, says so behind the next batch, not before.
    await this.#write("none", 100);
    await this.#readAll();
    let wanting = "";
    await this.#until(
      async () => (wanting = await this.#uncommitted()) === "",
      () => `all that was read is committed, but of partition ${wanting}`,
    );
    for (const reader of this.#readers.splice(0)) await reader.stop();
    this.#seen.forget();
    const first = this.#written;
    await this.members(1);
    await this.#write("none", 100);
    await this.#readAll(first);
    const again = this.#seen.below(first);
    if (again > 0) throw new Error(`${again} records were read again after they were committed`);
  }

  #read(): Program {
    const { client, folder } = this.#options;
    const args = ["consume", this.#address, TOPIC, GROUP];
    return startProgram(client.command(folder), args, {
      take: (line) => this.#seen.take(line),
      environment: this.#environment,
    });
  }

  async #write(codec: string, count: number): Promise<void> {
    const { client, folder } = this.#options;
    const args = ["produce", this.#address, TOPIC, codec, `${this.#written}`, `${count}`];
    this.#written += count;
    const options = { take: () => undefined, environment: this.#environment };
    await startProgram(client.command(folder), args, options).ended();
  }

  async #readAll(from = 0): Promise<void> {
    const wanted = this.#written - from;
    await this.#until(
      () => this.#seen.count >= wanted,
      () => `${wanted} records are read, not ${this.#seen.count}`,
    );
  }

  /** As soon as some more records have been read than these: in the middle of the others. */
  async #killAfter(count: number): Promise<void> {
    await this.#until(() => this.#seen.count > count, "something is read before the node dies");
    await this.#server?.fail();
  }

  async #embed(): Promise<Server> {
    const broker = await startBroker({ port: this.#port });
    return { stop: () => broker.close(), fail: async () => broker.disconnect() };
  }

  async #startNode(): Promise<Server> {
    const { dataDir, reactors = 1, security } = this.#options;
    const overrides = [
      ...(security === undefined ? [] : secureListener(security, this.#port)),
      `odradek.reactors=${reactors}`,
      "offsets.topic.num.partitions=3",
      "group.initial.rebalance.delay.ms=500",
    ];
    const start = () => startProcess({ port: this.#port, dataDir, overrides });
    let node = await start();
    return {
      stop: () => node.stop(),
      fail: async () => {
        await node.kill();
        node = await start();
      },
    };
  }

  async #memberCount(): Promise<number> {
    const described = await new Admin(this.#cluster as Cluster).describeGroups([GROUP]);
    const group = described.get(GROUP);
    return group !== undefined && "members" in group && group.state === "Stable"
      ? group.members.length
      : 0;
  }

  /** `partition: committed of end`, of each where they differ; empty: none. */
  async #uncommitted(): Promise<string> {
    const admin = new Admin(this.#cluster as Cluster);
    const queries = Array.from({ length: PARTITIONS }, (_, partition) => ({
      topic: TOPIC,
      partition,
      timestamp: OFFSET_TIMES.latest,
    }));
    const ends = await admin.listOffsets(queries);
    const offsets = await admin.listGroupOffsets(GROUP);
    return queries.flatMap((query) => {
      const { partition } = query;
      const { offset: end } = unwrap(ends.get(query));
      const committed = offsets.find((one) => one.partition === partition)?.offset ?? 0;
      return committed === end ? [] : [`${partition}: ${committed} of ${end}`];
    }).join(", ");
  }

  async #until(
    isSo: () => boolean | Promise<boolean>,
    what: string | (() => string),
  ): Promise<void> {
    const deadline = performance.now() + DEADLINE_MS;
    while (!await isSo()) {
      for (const reader of this.#readers) reader.check();
      if (performance.now() > deadline) {
        const wanted = typeof what === "string" ? what : what();
        throw new Error(`Not within ${DEADLINE_MS / 1000} s: ${wanted}`);
      }
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
  }

  get #environment(): Readonly<Record<string, string>> {
    return this.#options.security?.environment ?? {};
  }

  get #address(): string {
    return `127.0.0.1:${this.#port}`;
  }
}
