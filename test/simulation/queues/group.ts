// One share group: it starts and stops members, and owns the group's checkers.

import type { Random } from "@odradek/base";
import { Deliveries } from "../checkers/queues/deliveries.ts";
import { StartOffsets } from "../checkers/queues/start_offsets.ts";
import { between, oneOf } from "../workload/chances.ts";
import { watchedClient } from "../world/clients.ts";
import { ClientMember } from "./members/client_member.ts";
import type { Member } from "./members/member.ts";
import { ModelMember } from "./members/model_member.ts";
import type { Model } from "./model.ts";
import { type GroupPlan, TOPIC } from "./plan.ts";

const CHANGE_MS_MAX = 8000;
const DESCRIBE_MS = 2000;

export class Group {
  readonly plan: GroupPlan;
  readonly offsets: StartOffsets;
  /** The partitions of the checked topic that a coordinator has assigned to any member so far. */
  readonly everAssigned = new Set<number>();
  readonly #model: Model;
  readonly #random: Random;
  readonly #deliveries: Deliveries[] = [];
  /** All members so far, by name. */
  readonly #members = new Map<string, Member>();
  #running: Member[] = [];

  constructor(model: Model, plan: GroupPlan) {
    this.plan = plan;
    this.#model = model;
    this.#random = model.world.chance();
    this.offsets = new StartOffsets(model, plan.id, (partition, offset) =>
      this.deliveries(partition).startsAt(offset),
    );
    model.history.add({
      ...{ type: "ok", process: "plan", op: "subscribe", group: plan.id, topic: TOPIC },
      deliveryLimit: plan.deliveryLimit,
      isolation: plan.isReadCommitted ? "read_committed" : "read_uncommitted",
      deadLetters: plan.deadLetters !== "none",
      keyOrder: plan.isKeyOrdered,
      compacted: model.plan.cleanup === "compaction",
    });
  }

  deliveries(partition: number): Deliveries {
    return (this.#deliveries[partition] ??= new Deliveries(this.#model, this.plan, partition));
  }

  /** Called when a broker receives a member's accepts. */
  accepting(member: string, partition: number, offsets: readonly number[]): void {
    this.deliveries(partition).accepting(offsets);
    this.#members.get(member)?.accepting?.(partition, offsets);
  }

  /** Starts members until the group has its planned size. */
  fill(): void {
    while (this.#running.length < this.plan.members) this.#start();
  }

  /** Replaces members and samples the start offsets until the faults end. */
  async run(): Promise<void> {
    await Promise.all([this.#change(), this.#sample()]);
  }

  async #sample(): Promise<void> {
    while (this.#model.hasFaults) {
      await this.offsets.describe();
      await this.#model.sleep(DESCRIBE_MS);
    }
  }

  async #change(): Promise<void> {
    const [model, random] = [this.#model, this.#random];
    for (;;) {
      await model.sleep(between(random, 0, CHANGE_MS_MAX));
      if (!model.hasFaults) return;
      if (random.below(this.plan.members) >= this.#running.length) this.fill();
      else if (random.below(6) > 0) this.#stop(oneOf(random, this.#running));
      else for (const member of this.#running) this.#stop(member);
    }
  }

  #start(): void {
    const model = this.#model;
    const isClient = this.#random.below(100) < this.plan.clientPercent;
    const name = `${this.plan.id}-${isClient ? "client" : "model"}${this.#members.size + 1}`;
    const options = { model, group: this.plan, name };
    const member = isClient ? new ClientMember(options) : new ModelMember(options);
    this.#members.set(name, member);
    this.#running.push(member);
    model.note(name, "members started");
    void watchedClient(model.world, member.run());
  }

  #stop(member: Member): void {
    this.#running = this.#running.filter((other) => other !== member);
    const isKilled = this.#random.below(2) === 0;
    this.#model.note(member.name, isKilled ? "members killed" : "members left");
    if (isKilled) member.kill();
    else member.leave();
  }
}
