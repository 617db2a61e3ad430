// Grows, deletes and recreates topics, and moves the coordinator to other nodes.

import { Fault, type Random, reason } from "@odradek/base";
import { BrokerRefused, Cluster } from "@odradek/client";
import { between, oneOf, weighted } from "../workload/chances.ts";
import type { Model } from "./model.ts";
import { OFFSETS_TOPIC } from "./nodes.ts";
import { CHANGELOG_TOPIC, STATEFUL_TOPIC, TOPICS, TRANSIENT_TOPIC } from "./plan.ts";

const NAME = "operator";
const ACTION_MS_MAX = 15_000;
const PARTITIONS_MAX = 7;
const TIMEOUT_MS = 4000;
const RETRY_MS = 500;

export class Operator {
  readonly #model: Model;
  readonly #random: Random;
  readonly #cluster: Cluster;

  constructor(model: Model) {
    const { world, nodes } = model;
    this.#model = model;
    this.#random = world.chance();
    this.#cluster = new Cluster({
      bootstrap: nodes.addresses,
      transport: world.network.transport(NAME),
      clock: world.clock,
      random: world.chance(),
      clientId: NAME,
      callTimeoutMs: TIMEOUT_MS,
      requestTimeoutMs: TIMEOUT_MS,
      connectTimeoutMs: TIMEOUT_MS,
      onWarning: ({ message }) => world.transcript.note(NAME, "warning", message),
    });
  }

  /** Resolves when the faults have ended. */
  async run(): Promise<void> {
    const model = this.#model;
    for (;;) {
      await model.sleep(between(this.#random, 0, ACTION_MS_MAX));
      if (!model.hasFaults) return;
      await this.#attempt(
        weighted(this.#random, [
          [2, () => this.#grow()],
          [2, () => this.#delete(TRANSIENT_TOPIC)],
          [model.plan.nodes > 1 ? 3 : 0, () => this.#moveCoordinator()],
        ]),
      );
      await model.sleep(between(this.#random, 0, oneOf(this.#random, [100, 4000])));
      await this.repairTopics();
    }
  }

  /** One attempt to create missing topics and to match the changelog. True: none was needed. */
  async repairTopics(): Promise<boolean> {
    const { nodes } = this.#model;
    const { admin } = this.#cluster;
    const missing = TOPICS.filter((name) => nodes.topic(name) === undefined);
    for (const name of missing) {
      const topic = { name, partitions: between(this.#random, 2, 4), replicationFactor: 1 };
      await this.#attempt(() => admin.createTopics([topic]));
    }
    // A streams group is not ready while these differ. Its coordinator recreates the changelog.
    const changelogs = nodes.partitionCount(CHANGELOG_TOPIC);
    const differs = changelogs > 0 && changelogs !== nodes.partitionCount(STATEFUL_TOPIC);
    if (differs) await this.#attempt(() => this.#delete(CHANGELOG_TOPIC));
    return missing.length === 0 && !differs;
  }

  /** The state of each group by id, as ListGroups reports it; empty if the request fails. */
  async groupStates(): Promise<Map<string, string>> {
    const groups = await this.#attempt(() => this.#cluster.admin.listGroups());
    return new Map(groups?.map(({ groupId, state }) => [groupId, state]));
  }

  async #grow(): Promise<void> {
    const name = oneOf(this.#random, TOPICS);
    const partitions = this.#model.nodes.partitionCount(name) + 1;
    if (partitions > PARTITIONS_MAX) return;
    this.#model.note(NAME, "topics grown", `${name} to ${partitions}`);
    await this.#cluster.admin.createPartitions([{ name, partitions }]);
  }

  async #delete(name: string): Promise<void> {
    this.#model.note(NAME, "topics deleted", name);
    await this.#cluster.admin.deleteTopics([name]);
  }

  async #moveCoordinator(): Promise<void> {
    const { nodes } = this.#model;
    const { admin } = this.#cluster;
    const others = nodes.ids.filter((id) => id !== nodes.coordinator);
    const leader = oneOf(this.#random, others);
    const replicas = [leader, ...nodes.ids.filter((id) => id !== leader)];
    const partition = { topic: OFFSETS_TOPIC, partition: 0 };
    await admin.alterReassignments([{ ...partition, replicas }]);
    await admin.electLeaders("preferred", [partition]);
    if (nodes.coordinator === leader) this.#model.note(NAME, "coordinator moves", `to ${leader}`);
  }

  async #attempt<T>(action: () => Promise<T>): Promise<T | undefined> {
    try {
      return await action();
    } catch (error) {
      if (!(error instanceof Fault || error instanceof BrokerRefused)) throw error;
      this.#model.world.transcript.note(NAME, "failed", reason(error));
      await this.#model.sleep(RETRY_MS);
      return undefined;
    }
  }
}
