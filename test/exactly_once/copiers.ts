// Numbers go through a chain of three topics, copied by Kafka's own transactional copier. Each node
// and each copier is killed in turn meanwhile. A read_committed consumer finds every
// number once, in order, at the end of the chain.

import { Admin, type Cluster, connect, Producer, unwrap } from "@odradek/client";
import { untilInSync } from "../harness/health.ts";
import { NODES, type TestCluster } from "../harness/cluster.ts";
import { kafkaTool } from "../harness/java/kafka.ts";
import { pause } from "../harness/wait.ts";
import { readCommitted } from "./committed_reader.ts";
import { Numbers } from "./numbers.ts";
import { RestartedProgram } from "../harness/restarted_program.ts";

export interface CopierChainOptions {
  readonly nodes: TestCluster;
  readonly kills: number;
  /** How many are copied before each kill, and again before what was killed is looked after. */
  readonly records: number;
  readonly log: (line: string) => void;
}

const TOPICS = ["numbers", "copies", "copies-of-copies"] as const;
const LAST = TOPICS[TOPICS.length - 1] as string;
const TRANSACTION_RECORDS = 50;
/** One that is killed leaves offsets pending, and the next asks for them before it ends those. */
const TRANSACTION_MS_MAX = 10_000;
/** Written ahead of the copiers, in steps: one that has copied all there was ends. */
const STEPS_AHEAD = 50;
/** Nothing is late here, however slow the machine: only lost. */
const DELIVERY_MS_MAX = 3_600_000;
const PROGRESS_MS_MAX = 240_000;
const LOOK_MS = 100;
/** A reader that gets nothing for so long has read all. */
const QUIET_MS = 20_000;

/** What is wrong; empty: all is well. */
export async function runCopierChain(options: CopierChainOptions): Promise<string[]> {
  const { nodes, kills, log } = options;
  await using cluster = connect(nodes.addresses);
  const admin = new Admin(cluster);
  const configs = { "min.insync.replicas": "2" };
  const topics = TOPICS.map((name) => ({ name, partitions: 1, replicationFactor: 3, configs }));
  const created = await admin.createTopics(topics);
  for (const topic of topics) unwrap(created.get(topic));
  const chain = new Chain(cluster, options);
  const victims = [...NODES, ...chain.copiers];
  try {
    for (let kill = 1; kill <= kills; kill++) {
      const victim = victims[(kill - 1) % victims.length] ?? 1;
      await chain.goesOn();
      const beganMs = Date.now();
      if (typeof victim !== "number") victim.kill();
      else await nodes.kill(victim);
      await chain.goesOn();
      const awayMs = Date.now() - beganMs;
      if (typeof victim === "number") {
        await nodes.start(victim);
        for (const topic of TOPICS) {
          await untilInSync(admin, { topic, replicas: NODES.length, msMax: PROGRESS_MS_MAX });
        }
      }
      const name = typeof victim === "number" ? `node ${victim}` : victim.name;
      const progress = `${options.records} more after ${awayMs} ms; ${chain.copied} by now`;
      log(`kill ${kill} of ${kills}: ${name}; ${progress}`);
    }
    await chain.reaches(chain.written);
    return [...chain.failures, ...chain.problems, ...(await chain.readAgain())];
  } finally {
    await chain.stop();
  }
}

class Chain {
  readonly copiers: readonly RestartedProgram[];
  readonly #options: CopierChainOptions;
  readonly #producer: Producer;
  readonly #reader: Numbers;
  readonly #reading: RestartedProgram;
  written = 0;

  constructor(cluster: Cluster, options: CopierChainOptions) {
    this.#options = options;
    this.#producer = new Producer(cluster, { deliveryTimeoutMs: DELIVERY_MS_MAX });
    this.copiers = TOPICS.slice(1).map((to, i) => this.#copier(TOPICS[i] as string, to));
    this.#reader = new Numbers();
    this.#reading = this.#readCommitted("reader", (line) => this.#reader.take(line));
  }

  /** How many committed ones the reader has seen at the end of the chain. */
  get copied(): number {
    return this.#reader.count;
  }

  get failures(): string[] {
    return [...this.copiers, this.#reading].flatMap(({ failures }) => failures);
  }

  get problems(): string[] {
    return this.#reader.problems(this.written);
  }

  /** Resolves when so many more have come through. */
  async goesOn(): Promise<void> {
    const { records } = this.#options;
    const goal = this.copied + records;
    await this.#write(goal + STEPS_AHEAD * records - this.written);
    await this.reaches(goal);
  }

  async reaches(count: number): Promise<void> {
    const deadline = Date.now() + PROGRESS_MS_MAX;
    while (this.copied < count) {
      if (Date.now() > deadline) {
        const said = this.failures.at(-1) ?? "";
        throw new Error(`Only ${this.copied} of ${count} came through in time. ${said}`);
      }
      await pause(LOOK_MS);
    }
  }

  /** What someone finds who comes later. */
  async readAgain(): Promise<string[]> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const again = new Numbers();
    let timer = setTimeout(resolve, PROGRESS_MS_MAX);
    const reading = this.#readCommitted("second reader", (line) => {
      again.take(line);
      clearTimeout(timer);
      timer = setTimeout(resolve, again.count < this.written ? PROGRESS_MS_MAX : QUIET_MS);
    });
    await promise;
    await reading.stop();
    return again.problems(this.written).map((problem) => `read again: ${problem}`);
  }

  async stop(): Promise<void> {
    await Promise.all([...this.copiers, this.#reading].map((program) => program.stop()));
    await this.#producer.close();
  }

  async #write(count: number): Promise<void> {
    const sent: Promise<unknown>[] = [];
    for (let i = 0; i < count; i++) {
      const value = `${this.written++}`;
      sent.push(this.#producer.send({ topic: TOPICS[0], partition: 0, value }));
    }
    await Promise.all(sent);
  }

  #copier(from: string, to: string): RestartedProgram {
    const command = kafkaTool("kafka-transactional-message-copier", [
      ...["--broker-list", this.#options.nodes.addresses],
      ...["--input-topic", from, "--input-partition", "0", "--output-topic", to],
      ...["--transactional-id", `copier-to-${to}`, "--consumer-group", `copiers-to-${to}`],
      ...["--transaction-size", `${TRANSACTION_RECORDS}`, "--enable-random-aborts"],
      ...["--transaction-timeout", `${TRANSACTION_MS_MAX}`],
    ]).flat();
    return new RestartedProgram({ name: `copier to ${to}`, command });
  }

  #readCommitted(name: string, take: (line: string) => void): RestartedProgram {
    const { addresses } = this.#options.nodes;
    return readCommitted({ name, addresses, topic: LAST, take });
  }
}
