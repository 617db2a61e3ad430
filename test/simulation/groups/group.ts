// Runs the members of one group. Each slot starts one member after another, like a deployment that
// replaces its pods. In the mixed group each start chooses a protocol, so it keeps migrating.

import type { Random } from "@odradek/base";
import { SingleOwner } from "../checkers/groups/single_owner.ts";
import { between, oneOf, weighted } from "../workload/chances.ts";
import { watchedClient } from "../world/clients.ts";
import { ClassicMember } from "./members/classic_member.ts";
import { ConsumerMember } from "./members/consumer_member.ts";
import type { Member, MemberOptions } from "./members/member.ts";
import { StreamsMember } from "./members/streams_member.ts";
import type { Model } from "./model.ts";
import { GroupOffsets } from "./offsets.ts";
import type { GroupKind } from "./plan.ts";

const MEMBER_CLASSES: Record<GroupKind, readonly (new (options: MemberOptions) => Member)[]> = {
  classic: [ClassicMember],
  consumer: [ConsumerMember],
  mixed: [ClassicMember, ClassicMember, ConsumerMember],
  streams: [StreamsMember],
};

const COMMIT_MS_MAX = 4000;
const VERIFY_MS_MAX = 8000;
const EVENT_MS_MAX = 25_000;
const RESTART_MS = [500, 6000] as const;

export class Group {
  readonly id: GroupKind;
  readonly offsets: GroupOffsets;
  readonly #model: Model;
  readonly #random: Random;
  readonly #owners: SingleOwner;
  readonly #members = new Set<Member>();
  #starts = 0;

  constructor(model: Model, id: GroupKind) {
    this.id = id;
    this.offsets = new GroupOffsets(model, id);
    this.#model = model;
    this.#random = model.world.chance();
    this.#owners = new SingleOwner(model.world);
  }

  get members(): Member[] {
    return [...this.#members].filter(({ isRunning }) => isRunning);
  }

  /** The members run until the simulated clock stops. */
  start(): void {
    for (let slot = 0; slot < this.#model.plan.members; slot++) this.#spawn(this.#runSlot(slot));
    this.#spawn(this.#verifyOffsets());
  }

  async #runSlot(slot: number): Promise<void> {
    const model = this.#model;
    const isStatic = this.#random.below(100) < model.plan.staticPercent;
    for (;;) {
      // After the faults only an empty group gets a new member, which could hide a stalled one.
      if (model.hasFaults || this.members.length === 0) {
        await this.#runMember(this.#newMember(slot, isStatic && model.hasFaults));
      }
      await model.sleep(between(this.#random, 50, oneOf(this.#random, RESTART_MS)));
    }
  }

  async #runMember(member: Member): Promise<void> {
    this.#members.add(member);
    this.#spawn(this.#disturb(member));
    this.#spawn(this.#commit(member));
    await member.run();
    this.#members.delete(member);
  }

  #newMember(slot: number, isStatic: boolean): Member {
    const { id: groupId } = this;
    const model = this.#model;
    const name = `${groupId}-${++this.#starts}`;
    // Two slots form a process. A misconfigured member takes the instance id of the other slot,
    // except in groups with classic members, where that replaces the running member by design.
    const mayCollide = groupId === "consumer" || groupId === "streams";
    const instance = mayCollide && this.#random.below(6) === 0 ? slot ^ 1 : slot;
    const instanceId = isStatic ? `instance-${instance}` : null;
    const processId = `process-${slot >> 1}`;
    const MemberClass = oneOf(this.#random, MEMBER_CLASSES[groupId]);
    const detail = [MemberClass.name, instanceId ?? "dynamic", processId].join(", ");
    model.note(name, "members started", detail);
    return new MemberClass({ model, groupId, name, instanceId, processId, owners: this.#owners });
  }

  async #disturb(member: Member): Promise<void> {
    const model = this.#model;
    for (;;) {
      await model.sleep(between(this.#random, 0, EVENT_MS_MAX));
      if (!model.hasFaults || !member.isRunning) return;
      const event = weighted(this.#random, [
        [3, "leave"],
        [2, "kill"],
        [3, "subscribe"],
      ] as const);
      if (event === "leave") return member.leave();
      model.note(member.name, event === "kill" ? "members killed" : "subscriptions changed");
      if (event === "kill") return member.kill();
      member.changeSubscription();
    }
  }

  async #commit(member: Member): Promise<void> {
    while (member.isRunning && this.#model.hasFaults) {
      this.#spawn(this.offsets.commit(member));
      await this.#model.sleep(between(this.#random, 0, COMMIT_MS_MAX));
    }
  }

  async #verifyOffsets(): Promise<void> {
    while (this.#model.hasFaults) {
      await this.#model.sleep(between(this.#random, 0, VERIFY_MS_MAX));
      await this.offsets.verify();
    }
  }

  #spawn(running: Promise<void>): void {
    void watchedClient(this.#model.world, running);
  }
}
