// The administrator's operations on a simulated cluster, through the client.

import type { Random } from "@odradek/base";
import { Admin, BrokerRefused, type Cluster, Producer, unwrap } from "@odradek/client";
import { NODES } from "../cluster/properties.ts";
import { clusterOf } from "../cluster/surroundings.ts";
import type { SimulatedNode } from "../node/composition.ts";
import { oneOf } from "../workload/chances.ts";
import type { Machine } from "../world/machine.ts";
import type { World } from "../world/world.ts";
import { LARGE_BYTES } from "./administrator.ts";
import type { NewRecord, HostedReplica, Target } from "./target.ts";

export class ClusterTarget implements Target {
  readonly #machines: readonly Machine<SimulatedNode>[];
  readonly #logDirs: readonly string[];
  readonly #random: Random;
  readonly #admin: Admin;
  readonly #producer: Producer;

  constructor(
    world: World,
    machines: readonly Machine<SimulatedNode>[],
    logDirs: readonly string[],
  ) {
    const cluster: Cluster = clusterOf(world, "administrator");
    this.#machines = machines;
    this.#logDirs = logDirs;
    this.#random = world.chance();
    this.#admin = new Admin(cluster);
    this.#producer = new Producer(cluster, {
      deliveryTimeoutMs: 10_000,
      batchBytesMax: LARGE_BYTES,
    });
  }

  replicas(): HostedReplica[] {
    return this.#machines.flatMap(({ name: node, disk, running }) =>
      [...(running?.partitions() ?? [])]
        .filter(({ isGone }) => !isGone)
        .map((partition) => ({ node, disk, partition })),
    );
  }

  async create(name: string, configs: Record<string, string>): Promise<void> {
    const topic = { name, partitions: 1, replicationFactor: NODES.length, configs };
    const [result] = (await this.#admin.createTopics([topic])).values();
    if (result instanceof BrokerRefused && result.error !== "TOPIC_ALREADY_EXISTS") throw result;
  }

  async delete(topic: string): Promise<void> {
    (await this.#admin.deleteTopics([topic])).forEach(unwrap);
  }

  async configure(name: string, set: Record<string, string>): Promise<void> {
    (await this.#admin.alterConfigs([{ type: "topic", name, set }])).forEach(unwrap);
  }

  async deleteRecords(topic: string, offset: number): Promise<void> {
    (await this.#admin.deleteRecords([{ topic, partition: 0, offset }])).forEach(unwrap);
  }

  /** Moves a replica to another log directory, or removes it from its broker and adds it again. */
  async move(topic: string): Promise<void> {
    const node = oneOf(this.#random, NODES);
    if (this.#logDirs.length > 1 && this.#random.below(3) > 0) {
      const move = { topic, partition: 0, node, path: oneOf(this.#random, this.#logDirs) };
      return (await this.#admin.alterReplicaLogDirs([move])).forEach(unwrap);
    }
    const others = NODES.filter((id) => id !== node);
    for (const replicas of [others, [...others, node]]) {
      (await this.#admin.alterReassignments([{ topic, partition: 0, replicas }])).forEach(unwrap);
    }
  }

  async produce(topic: string, record: NewRecord): Promise<number> {
    return (await this.#producer.send({ topic, partition: 0, ...record })).offset;
  }
}
