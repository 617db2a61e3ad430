// A share group whose member is Kafka's console share consumer, which keeps running while the
// broker is replaced. It must print each record exactly once.

import { deepStrictEqual } from "node:assert";
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import type { Cluster } from "@odradek/client";
import { createTopic } from "../../clients/groups/feed.ts";
import { kafkaTool } from "../../harness/java/kafka.ts";
import { until } from "../../harness/wait.ts";
import { describeShareGroup } from "./observations.ts";
import { configure } from "./scripted_group.ts";

export const JAVA_GROUP = "java";
const TOPIC = "mails";
const PARTITIONS = 3;
const PER_ROUND = 60;

export class JavaGroup implements AsyncDisposable {
  readonly #cluster: Cluster;
  readonly #process: ChildProcess;
  readonly #exited: Promise<unknown>;
  readonly #received: number[] = [];
  #written = 0;

  private constructor(cluster: Cluster, address: string) {
    this.#cluster = cluster;
    const flags = ["--bootstrap-server", address, "--group", JAVA_GROUP, "--topic", TOPIC];
    const tool = kafkaTool("kafka-console-share-consumer", flags);
    const child = spawn(...tool, { stdio: ["ignore", "pipe", "ignore"] });
    createInterface(child.stdout).on("line", (line) => {
      if (/^\d+$/.test(line)) this.#received.push(Number(line));
    });
    this.#process = child;
    this.#exited = once(child, "close");
  }

  static async start(cluster: Cluster, address: string): Promise<JavaGroup> {
    await createTopic(cluster.admin, TOPIC, PARTITIONS);
    const set = { "share.auto.offset.reset": "earliest" };
    await configure(cluster, { type: "group", name: JAVA_GROUP }, set);
    return new JavaGroup(cluster, address);
  }

  /** Writes records, and waits until they are acknowledged. */
  async playRound(): Promise<void> {
    await using producer = this.#cluster.producer();
    const values = Array.from({ length: PER_ROUND }, () => this.#written++);
    await Promise.all(
      values.map((n) => producer.send({ topic: TOPIC, partition: n % PARTITIONS, value: `${n}` })),
    );
    await until("Java's share consumer", async () => {
      if (this.#process.exitCode !== null) throw new Error("Java's share consumer has exited");
      return new Set(this.#received).size === this.#written;
    });
    await until("a lag of 0", async () => {
      const description = JSON.stringify(await describeShareGroup(this.#cluster, JAVA_GROUP));
      return description.match(/"lag":0\b/g)?.length === PARTITIONS;
    });
    const all = Array.from({ length: this.#written }, (_, n) => n);
    deepStrictEqual(
      this.#received.toSorted((a, b) => a - b),
      all,
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#process.kill("SIGKILL");
    await this.#exited;
  }
}
