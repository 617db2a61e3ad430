// The members of the group, and the random sequence of API calls and faults that they undergo.

import { type Random, sleep } from "@odradek/base";
import { ConsumerGroupHeartbeat } from "@odradek/protocol/messages/consumer_group_heartbeat";
import { EndTxn } from "@odradek/protocol/messages/end_txn";
import { InitProducerId } from "@odradek/protocol/messages/init_producer_id";
import { JoinGroup } from "@odradek/protocol/messages/join_group";
import { OffsetCommit } from "@odradek/protocol/messages/offset_commit";
import { OffsetFetch } from "@odradek/protocol/messages/offset_fetch";
import { Produce } from "@odradek/protocol/messages/produce";
import { SyncGroup } from "@odradek/protocol/messages/sync_group";
import { TxnOffsetCommit } from "@odradek/protocol/messages/txn_offset_commit";
import type { AnyApi } from "@odradek/protocol/schema/mod";
import { between, oneOf, weighted } from "../workload/chances.ts";
import { APPLICATIONS } from "./applications.ts";
import type { Brokers } from "./brokers.ts";
import { StaleDns } from "./connections/stale_dns.ts";
import { Member } from "./member.ts";
import type { Model } from "./model.ts";
import { CALL_TIMEOUT_MS, isExactlyOnce } from "./plan.ts";

const SLOTS = [1, 2, 3];
const GROUP_APIS = {
  classic: [JoinGroup, SyncGroup, OffsetFetch],
  consumer: [ConsumerGroupHeartbeat, ConsumerGroupHeartbeat, OffsetFetch],
};
const TRANSACTION_APIS = [InitProducerId, Produce, TxnOffsetCommit, EndTxn, EndTxn];

type Action = (member: Member) => Promise<void> | void;

export class Deployment {
  readonly #model: Model;
  readonly #brokers: Brokers;
  readonly #random: Random;
  readonly #members: Member[] = [];
  readonly #isolated = new Set<string>();
  readonly #actions: Promise<void>[] = [];

  constructor(model: Model, brokers: Brokers) {
    this.#model = model;
    this.#brokers = brokers;
    this.#random = model.world.chance();
  }

  get starts(): number {
    return this.#members.length;
  }

  get hasExited(): boolean {
    return this.#members.every(({ process }) => !process.isAlive);
  }

  /** Resolves after `ending` has aborted, when all faults are repaired. */
  async run(): Promise<void> {
    const random = this.#random;
    const actions = this.#weightedActions();
    while (!this.#model.ending.aborted) {
      this.ensureMember();
      const active = this.#members.filter(({ isActive }) => isActive);
      // Members with partitions are the more interesting targets.
      const targets = [...active, ...active.filter(({ hasPartitions }) => hasPartitions)];
      const action = weighted(random, actions);
      if (targets.length > 0) this.#actions.push(Promise.resolve(action(oneOf(random, targets))));
      await this.#sleep(0, random.below(4) === 0 ? 100 : 2400);
    }
    await Promise.all(this.#actions);
  }

  /** Starts a member unless one is active. */
  ensureMember(): void {
    if (!this.#members.some(({ isActive }) => isActive)) this.#join();
  }

  stop(): void {
    for (const member of this.#members) member.stop();
  }

  #weightedActions(): (readonly [number, Action])[] {
    const { application, hasFaults, hasSeeks } = this.#model.plan;
    const staleDns = new StaleDns(this.#model, this.#random);
    const faults: (readonly [number, Action])[] = [
      [2, (member) => member.kill()],
      [2, (member) => this.#killAtRequest(member)],
      [2, (member) => this.#isolate(member, between(this.#random, 2000, 12_000))],
      [2, (member) => this.#isolateWithBacklog(member)],
      [3, (member) => this.#stopDuringRebalance(member)],
      [isExactlyOnce(application) ? 3 : 0, (member) => this.#loseRequests(member, EndTxn)],
      [6, (member) => this.#loseRequests(member, this.#randomApi())],
      [1, () => this.#killBroker()],
      [1, () => this.#cutConnections()],
      [1, () => staleDns.run()],
    ];
    return [
      [20, () => this.#join()],
      [8, (member) => member.stop()],
      [8, (member) => member.pause()],
      [hasSeeks ? 12 : 0, (member) => member.seek()],
      ...(hasFaults ? faults : []),
    ];
  }

  #join(): void {
    const { plan, ending } = this.#model;
    const alive = this.#members.filter(({ process }) => process.isAlive);
    const slot = SLOTS.find((one) => alive.every((member) => member.slot !== one));
    if (slot === undefined) return;
    const name = `member-${this.#members.length + 1}`;
    const application = APPLICATIONS[plan.application];
    const member = new Member(this.#model, { slot, name, application });
    this.#members.push(member);
    const mayFail = plan.hasFaults && isExactlyOnce(plan.application) && !ending.aborted;
    if (mayFail && this.#random.below(5) === 0) {
      this.#actions.push(this.#loseRequests(member, InitProducerId));
    }
  }

  #randomApi(): AnyApi {
    const { application, protocols } = this.#model.plan;
    return oneOf<AnyApi>(this.#random, [
      ...protocols.flatMap((protocol): AnyApi[] => GROUP_APIS[protocol]),
      ...(isExactlyOnce(application) ? [] : [OffsetCommit, OffsetCommit]),
      ...(application === "batches" ? [] : TRANSACTION_APIS),
    ]);
  }

  /** Loses the requests of an API or their responses, briefly or beyond the timeout of a call. */
  async #loseRequests({ process }: Member, api: AnyApi): Promise<void> {
    const fault = oneOf(this.#random, ["request lost", "response lost"] as const);
    const recover = this.#model.disturbances.begin(process.name);
    const restore = process.intercept(api, () => {
      this.#model.note(process.name, fault, api.name);
      return fault;
    });
    await (this.#random.below(2) === 0
      ? this.#sleep(100, 2000)
      : this.#sleep(CALL_TIMEOUT_MS + 1000, 2 * CALL_TIMEOUT_MS));
    restore();
    recover();
  }

  /** Kills a member while a request is in flight. */
  async #killAtRequest(member: Member): Promise<void> {
    const { clock } = member.process;
    const restore = member.process.intercept(this.#randomApi(), () => {
      clock.schedule(this.#random.below(4), () => member.kill());
      return 0;
    });
    await this.#sleep(3000, 3000);
    restore();
  }

  /** Stops a member while the group waits for one that was killed. */
  async #stopDuringRebalance(member: Member): Promise<void> {
    this.#members.find((other) => other !== member && other.isActive)?.kill();
    this.#join();
    await this.#sleep(1000, 4000);
    member.stop();
  }

  /** Isolates a member whose fetched records become ready only after its session has expired. */
  async #isolateWithBacklog(member: Member): Promise<void> {
    const { sessionTimeoutMs } = this.#model.plan;
    member.pause(sessionTimeoutMs + 3500);
    await this.#sleep(2000, 2000);
    await this.#isolate(member, sessionTimeoutMs + 3000);
  }

  /** Drops all packets of a member, without closing its connections. */
  async #isolate({ process: { name }, control }: Member, ms: number): Promise<void> {
    const { world, disturbances } = this.#model;
    const isolated = this.#isolated;
    if (isolated.has(name)) return;
    const apply = (): void => world.network.sever((...ends) => ends.some((e) => isolated.has(e)));
    this.#model.note(name, "member isolated");
    const recover = disturbances.begin(name);
    isolated.add(name);
    control.isolatedSinceMs = world.clock.monotonic();
    apply();
    await this.#sleep(ms, ms);
    world.transcript.note(name, "reconnected");
    control.isolatedSinceMs = undefined;
    isolated.delete(name);
    apply();
    recover();
  }

  async #killBroker(): Promise<void> {
    const brokers = this.#brokers;
    if (!brokers.areServing) return;
    const machine = oneOf(this.#random, brokers.machines);
    this.#model.note(machine.name, "broker killed");
    const recover = this.#model.disturbances.begin();
    machine.crash("kill");
    while (!brokers.areServing) await this.#sleep(200, 200);
    recover();
  }

  #cutConnections(): void {
    this.#model.note("network", "connections cut");
    this.#model.disturbances.begin()();
    this.#model.world.network.cut(([client]) => !client.startsWith("node-"));
  }

  #sleep(leastMs: number, mostMs: number): Promise<void> {
    return sleep(this.#model.world.clock, between(this.#random, leastMs, mostMs));
  }
}
