// Creates and changes topics, deletes records, and moves leaders and coordinators to other nodes.

import type { Random } from "@odradek/base";
import type { Cluster } from "@odradek/client";
import { OFFSETS_TOPIC } from "../groups/nodes.ts";
import { between, oneOf, weighted } from "../workload/chances.ts";
import { attempt, clusterOf } from "./clients.ts";
import type { Group } from "./group.ts";
import type { Model } from "./model.ts";
import { deadLetterTopic, groupConfigs, STATE_TOPIC, TOPIC, TRANSIENT_TOPIC } from "./plan.ts";

const NAME = "operator";
const ACTION_MS_MAX = 10_000;
const PARTITIONS_MAX = 4;
const DEAD_LETTER_CONFIGS = { "errors.deadletterqueue.group.enable": "true" };

export class Operator {
  readonly #model: Model;
  readonly #random: Random;
  readonly #admin: Cluster["admin"];

  constructor(model: Model) {
    this.#model = model;
    this.#random = model.world.chance();
    this.#admin = clusterOf(model, NAME).admin;
  }

  /** Resolves when the faults have ended. */
  async run(groups: readonly Group[]): Promise<void> {
    const [model, random] = [this.#model, this.#random];
    const { plan } = model;
    for (;;) {
      await model.sleep(between(random, 0, ACTION_MS_MAX));
      if (!model.hasFaults) return;
      const action = weighted<() => Promise<unknown>>(random, [
        [1, () => this.grow()],
        [1, () => this.createTopics({ includesLate: true })],
        [plan.hasTransientTopic ? 3 : 0, () => this.#recreateTransient()],
        [plan.cleanup === "deletion" ? 4 : 0, () => this.#deleteRecords(oneOf(random, groups))],
        [plan.nodes > 1 ? 5 : 0, () => this.#moveLeader()],
      ]);
      await attempt(model, action);
    }
  }

  /** One attempt to create the missing topics. Returns whether all existed. */
  async createTopics({ includesLate }: { readonly includesLate: boolean }): Promise<boolean> {
    const { plan, nodes } = this.#model;
    const policy = { "cleanup.policy": plan.cleanup === "compaction" ? "compact" : "delete" };
    const deadLetters = plan.groups
      .filter(
        (one) => one.deadLetters === "existing" || (includesLate && one.deadLetters === "late"),
      )
      .map((one) => ({ name: deadLetterTopic(one), partitions: 2, configs: DEAD_LETTER_CONFIGS }));
    const missing = [
      { name: TOPIC, partitions: plan.partitions, configs: policy },
      ...(plan.hasTransientTopic ? [{ name: TRANSIENT_TOPIC, partitions: 1 }] : []),
      ...deadLetters,
    ].filter(({ name }) => nodes.topic(name) === undefined);
    if (missing.length > 0) await attempt(this.#model, () => this.#admin.createTopics(missing));
    return missing.length === 0;
  }

  /** Returns whether all groups have their configuration. */
  async configureGroups(): Promise<boolean> {
    const changes = this.#model.plan.groups.map(
      (group) => ({ type: "group", name: group.id, set: groupConfigs(group) }) as const,
    );
    const outcomes = await attempt(this.#model, () => this.#admin.alterConfigs(changes));
    return changes.every((change) => outcomes?.get(change) === true);
  }

  async grow(): Promise<void> {
    const model = this.#model;
    const partitions = model.nodes.partitionCount(TOPIC) + 1;
    if (partitions > PARTITIONS_MAX) return;
    model.note(NAME, "topics grown", `to ${partitions}`);
    await attempt(model, () => this.#admin.createPartitions([{ name: TOPIC, partitions }]));
  }

  async #recreateTransient(): Promise<void> {
    this.#model.note(NAME, "topics deleted", TRANSIENT_TOPIC);
    await this.#admin.deleteTopics([TRANSIENT_TOPIC]);
    await this.#model.sleep(oneOf(this.#random, [10, 3000]));
    await this.createTopics({ includesLate: false });
  }

  /** Moves the log start offset to just before or after the records that a group has in flight. */
  async #deleteRecords(group: Group): Promise<void> {
    const { nodes, history } = this.#model;
    const partition = this.#random.below(nodes.partitionCount(TOPIC));
    const latest = { topic: TOPIC, partition, timestamp: -1 };
    const end = (await this.#admin.listOffsets([latest])).get(latest);
    const start = (await group.offsets.describe())?.[partition]?.startOffset;
    if (end === undefined || end instanceof Error || start === undefined) return;
    const offset = Math.min(end.offset, Math.max(0, start) + this.#random.below(15));
    const cut = { topic: TOPIC, partition, offset };
    history.add({ ...cut, type: "invoke", process: NAME, op: "delete", before: offset });
    this.#model.note(NAME, "records deleted", `${TOPIC}-${partition} below ${offset}`);
    await this.#admin.deleteRecords([cut]);
  }

  async #moveLeader(): Promise<void> {
    const [model, random] = [this.#model, this.#random];
    const { ids } = model.nodes;
    const topic = oneOf(random, [TOPIC, TOPIC, STATE_TOPIC, STATE_TOPIC, OFFSETS_TOPIC]);
    const partition = random.below(Math.max(1, model.nodes.partitionCount(topic)));
    const others = ids.filter((id) => id !== model.leaderOf(topic, partition));
    const leader = oneOf(random, others);
    const replicas = [leader, ...ids.filter((id) => id !== leader)];
    await this.#admin.alterReassignments([{ topic, partition, replicas }]);
    await this.#admin.electLeaders("preferred", [{ topic, partition }]);
    if (model.leaderOf(topic, partition) !== leader) return;
    model.note(NAME, "leader moves", `${topic}-${partition} to ${leader}`);
  }
}
