// A simulated cluster with a dynamic quorum and a producer, on which operations are run.

import { sleep } from "@odradek/base";
import { type Cluster, Producer, topic as topicNamed, unwrap } from "@odradek/client";
import { healthyVoters } from "@odradek/operations/health/can_stop";
import type { OperationContext, OperationEvent } from "@odradek/operations/operation";
import { readSnapshot } from "@odradek/operations/snapshot/read";
import type { ClusterSnapshot } from "@odradek/operations/snapshot/snapshot";
import * as assert from "uvu/assert";
import { ScriptedCluster } from "../scenarios/scripted_cluster.ts";

export const TOPIC = "orders";
export const PARTITIONS = 8;
const SEND_EVERY_MS = 100;
const CALL_MS_MAX = 300_000;

export interface OperatedClusterOptions {
  readonly seed?: number;
  /** Default: 1, 2 and 3. */
  readonly brokers?: readonly number[];
  /** Default: the brokers. */
  readonly voters?: readonly number[];
  readonly isStatic?: boolean;
  readonly settings?: Readonly<Record<string, unknown>>;
}

export class OperatedCluster extends ScriptedCluster {
  readonly client: Cluster;
  readonly events: OperationEvent[] = [];
  readonly settingsOf: (id: number) => Readonly<Record<string, unknown>>;
  /** The values of the records that were acknowledged. */
  readonly acknowledged: string[] = [];
  #sent = 0;
  #load: { readonly stop: AbortController; readonly done: Promise<void> } | undefined;

  private constructor(
    seed: number,
    ids: readonly number[],
    settingsOf: OperatedCluster["settingsOf"],
  ) {
    super(seed, {}, { brokers: ids, settingsOf });
    this.settingsOf = settingsOf;
    this.client = this.connect("operator");
  }

  /** Resolves when all voters have joined and the topic has three replicas in sync. */
  static async start(options: OperatedClusterOptions = {}): Promise<OperatedCluster> {
    const { brokers = [1, 2, 3], voters = brokers, isStatic = false, settings } = options;
    const ids = [...new Set([...brokers, ...voters])];
    const layout = { brokers, voters, isStatic };
    const nodes = new OperatedCluster(options.seed ?? 1, ids, (id) => ({
      ...settingsOf(id, layout),
      ...settings,
    }));
    await nodes.startAll(ids);
    await nodes.untilSnapshot("all have joined", (snapshot) => {
      const live = snapshot.brokers.filter(({ state }) => state === "live");
      return live.length === brokers.length && healthyVoters(snapshot).length === voters.length;
    });
    await nodes.createTopic(TOPIC, { partitions: PARTITIONS, replicationFactor: 3 });
    return nodes;
  }

  async startAll(ids: readonly number[]): Promise<void> {
    for (const id of ids) this.machine(id).powerOn();
    await this.until("all serve", () => ids.every((id) => this.machine(id).program !== undefined));
  }

  async createTopic(name: string, shape: object): Promise<void> {
    const topic = { name, ...shape };
    unwrap((await this.call(this.client.admin.createTopics([topic]))).get(topic));
    await this.untilSnapshot(`${name} exists`, (one) =>
      one.partitions.some((p) => p.topic === name),
    );
  }

  context(signal = new AbortController().signal): OperationContext {
    return { cluster: this.client, signal, report: (event) => void this.events.push(event) };
  }

  /** Like `within`, but a call that does not return fails the test. */
  async call<T>(promise: Promise<T>): Promise<T> {
    const result = await this.within(
      promise.then((value) => ({ value })),
      CALL_MS_MAX,
    );
    assert.ok(result, `The call did not return after ${JSON.stringify(this.events.slice(-3))}`);
    return result.value;
  }

  /** Returns the message of the error with which a call must fail. */
  failureOf(promise: Promise<unknown>): Promise<string> {
    return this.call(
      promise.then(
        () => "It succeeded",
        (error: Error) => error.message,
      ),
    );
  }

  snapshot(): Promise<ClusterSnapshot> {
    return this.call(readSnapshot(this.client));
  }

  untilSnapshot(what: string, holds: (snapshot: ClusterSnapshot) => boolean): Promise<void> {
    return this.until(what, async () => holds(await readSnapshot(this.client)), 120_000);
  }

  /** Cuts the power of a node that does not come back, and waits until it is fenced. */
  async lose(id: number): Promise<void> {
    this.crash(id, { isLost: true });
    await this.untilSnapshot(`broker ${id} is fenced`, ({ brokers, quorum }) => {
      return quorum !== null && brokers.find((broker) => broker.id === id)?.state === "fenced";
    });
  }

  /** Produces with acks=all until `stopLoad`. A record that fails, fails the test. */
  startLoad(valueBytes = 20): void {
    const [stop, producer] = [new AbortController(), new Producer(this.connect("producer"))];
    const run = async (): Promise<void> => {
      const sends: Promise<unknown>[] = [];
      while (!stop.signal.aborted) {
        const value = `${this.#sent}`.padEnd(valueBytes);
        const record = { topic: TOPIC, partition: this.#sent++ % PARTITIONS, value };
        sends.push(producer.send(record).then(() => this.acknowledged.push(value), String));
        await sleep(this.world.clock, SEND_EVERY_MS);
      }
      assert.equal(
        (await Promise.all(sends)).filter((one) => typeof one === "string"),
        [],
      );
    };
    this.#load = { stop, done: run() };
  }

  async stopLoad(): Promise<void> {
    this.#load?.stop.abort();
    await this.call(this.#load?.done ?? Promise.resolve());
  }

  /** Stops the load, and checks that the topic has each acknowledged record exactly once. */
  async verifyRecords(): Promise<void> {
    await this.stopLoad();
    const read = async (): Promise<string[]> => {
      const values: string[] = [];
      for await (const batch of this.connect("reader").read(topicNamed(TOPIC), {
        from: "earliest",
        until: "end",
      })) {
        for (const { value } of batch) values.push(Buffer.from(value ?? []).toString());
      }
      return values;
    };
    assert.ok(this.acknowledged.length > 0);
    assert.equal((await this.call(read())).sort(), this.acknowledged.toSorted());
  }

  pass(ms: number): Promise<void> {
    return this.call(sleep(this.world.clock, ms));
  }
}

function settingsOf(
  id: number,
  { brokers, voters, isStatic }: Required<Omit<OperatedClusterOptions, "seed" | "settings">>,
): Record<string, unknown> {
  const roles = [
    ...(brokers.includes(id) ? [["broker", `PLAINTEXT://node-${id}:9092`]] : []),
    ...(voters.includes(id) ? [["controller", `CONTROLLER://node-${id}:9093`]] : []),
  ];
  const quorum = isStatic
    ? { "controller.quorum.voters": voters.map((one) => `${one}@node-${one}:9093`).join(",") }
    : {
        "controller.quorum.voters": "",
        "controller.quorum.bootstrap.servers": voters.map((one) => `node-${one}:9093`).join(","),
        "controller.quorum.auto.join.enable": true,
        "odradek.format.quorum.enable": true,
      };
  return {
    "node.id": id,
    "process.roles": roles.map(([role]) => role).join(","),
    listeners: roles.map(([, listener]) => listener).join(","),
    "controller.listener.names": "CONTROLLER",
    "controller.quorum.retry.backoff.ms": 200,
    "log.dirs": "/data",
    "broker.rack": `rack-${id}`,
    "min.insync.replicas": 2,
    ...quorum,
  };
}
