// What the members of all protocols share: the units they own, their lease, and request faults.
//
// A member keeps its units until it is told otherwise, like a real client that has been paused. Its
// lease is the time during which the coordinator cannot have removed it. Only units under a lease
// count as owned for the checker, so a correct coordinator never causes two owners.

import type { Random } from "@odradek/base";
import type { ErrorName } from "@odradek/protocol/errors";
import type { AnyApi } from "@odradek/protocol/schema/mod";
import type { SingleOwner } from "../../checkers/groups/single_owner.ts";
import { between, oneOf } from "../../workload/chances.ts";
import { type Call, CoordinatorClient, type Reply } from "../coordinator_client.ts";
import type { Model } from "../model.ts";
import { type GroupKind, REBALANCE_TIMEOUTS_MS, SESSION_TIMEOUT_MS, TOPICS } from "../plan.ts";
import { isAmbiguous, partitionKey, type Unit, unitKey, unitsText } from "./units.ts";

export type Protocol = "classic" | "consumer" | "streams";

export interface MemberOptions {
  readonly model: Model;
  readonly groupId: GroupKind;
  readonly name: string;
  readonly instanceId: string | null;
  /** The streams process that the member is a thread of. */
  readonly processId: string;
  readonly owners: SingleOwner;
}

const BACKOFF_MS = [300, 1200] as const;
const DELAY_MS_MAX = 600;
const PAUSE_MS_MAX = 2.5 * SESSION_TIMEOUT_MS;

export abstract class Member {
  abstract readonly protocol: Protocol;
  readonly name: string;
  readonly instanceId: string | null;
  readonly processId: string;
  id = "";
  /** The member epoch or generation of its assignment. */
  epoch = 0;
  /** The topics that it subscribes to, by name or by pattern. */
  topics: readonly string[] = TOPICS;
  /** The last assignment, by `unitKey`. */
  assigned: ReadonlyMap<string, Unit> = new Map();
  /** When the last assignment arrived. */
  assignedMs = 0;
  /** The assigned units and those not yet revoked. A unit is the same object while it is owned. */
  readonly owned = new Map<string, Unit>();
  /** Counts the times that it lost its membership. */
  resets = 0;
  /** Incremented before a JoinGroup and after its SyncGroup, so it is odd in between. */
  joinSteps = 0;
  isRunning = true;
  /** Whether the coordinator has acknowledged its leave. */
  hasLeft = false;

  protected readonly model: Model;
  protected readonly groupId: GroupKind;
  protected readonly random: Random;
  protected readonly rebalanceTimeoutMs: number;
  /** Requests without a known outcome since the last response of the current coordinator. */
  protected unanswered = 0;
  protected isLeaving = false;
  readonly #owners: SingleOwner;
  readonly #client: CoordinatorClient;
  #leaseEndMs = Number.NEGATIVE_INFINITY;
  #settledMs = Number.NEGATIVE_INFINITY;

  constructor({ model, groupId, name, instanceId, processId, owners }: MemberOptions) {
    this.model = model;
    this.groupId = groupId;
    this.name = name;
    this.instanceId = instanceId;
    this.processId = processId;
    this.random = model.world.chance();
    this.rebalanceTimeoutMs = oneOf(this.random, REBALANCE_TIMEOUTS_MS);
    this.#owners = owners;
    this.#client = new CoordinatorClient(model, name, groupId);
  }

  get hasLease(): boolean {
    return this.model.now < this.#leaseEndMs;
  }

  /** Resolves when the member has left or was killed. */
  async run(): Promise<void> {
    while (this.isRunning && !this.isLeaving) {
      if (await this.#client.connect()) await this.step();
      else await this.model.sleep(between(this.random, ...BACKOFF_MS));
    }
    if (!this.isRunning) return;
    this.revokeAll();
    if (await this.#client.connect()) this.hasLeft = await this.sendLeave();
    this.model.note(this.name, "members left");
    this.kill();
  }

  leave(): void {
    this.isLeaving = true;
  }

  /** The member still lists its units afterwards, since its commits can arrive late. */
  kill(): void {
    this.isRunning = false;
    this.#owners.retain(this.name, []);
    this.#client.close();
  }

  abstract changeSubscription(): void;

  /** Sends the next request or requests, and waits until another is due. */
  protected abstract step(): Promise<void>;

  /** Returns whether the coordinator has acknowledged it. */
  protected abstract sendLeave(): Promise<boolean>;

  /** Requests of one member never overtake each other. Undefined: the outcome is unknown. */
  protected async send<A extends AnyApi>(api: A, call: Call<A>): Promise<Reply<A> | undefined> {
    const { model, random } = this;
    await this.#delay();
    const reply = await this.#client.send(api, call);
    await this.#delay();
    if (!this.isRunning) return undefined;
    const isLost = model.hasFaults && random.below(100) < model.plan.lostResponsesPercent;
    if (reply !== undefined && !isLost) return reply;
    this.unanswered++;
    if (reply !== undefined) model.note(this.name, "responses lost", api.name);
    await model.sleep(between(random, ...BACKOFF_MS));
    return undefined;
  }

  /** Takes the new units at once. The others stay owned until `revokeUnassigned`. */
  protected assign(units: readonly Unit[]): void {
    this.assigned = new Map(units.map((unit) => [unitKey(unit), unit]));
    this.assignedMs = this.model.now;
    for (const [key, unit] of this.assigned) if (!this.owned.has(key)) this.owned.set(key, unit);
    this.log("assigned", `epoch ${this.epoch} ${unitsText(units)}`);
  }

  protected get mustRevoke(): boolean {
    return this.owned.size > this.assigned.size;
  }

  protected revokeUnassigned(): void {
    const revoked = [...this.owned.values()].filter((unit) => !this.assigned.has(unitKey(unit)));
    if (revoked.length === 0 || !this.isRunning) return;
    for (const unit of revoked) this.owned.delete(unitKey(unit));
    this.#owners.retain(this.name, this.#resources(this.owned));
    this.log("revoked", unitsText(revoked));
  }

  protected revokeAll(): void {
    this.assigned = new Map();
    this.revokeUnassigned();
  }

  /** The coordinator has rejected the member's id or epoch. */
  protected reset(error: ErrorName): void {
    this.model.note(this.name, "members fenced", error);
    this.revokeAll();
    this.resets++;
    this.epoch = 0;
    this.#leaseEndMs = this.#settledMs = Number.NEGATIVE_INFINITY;
  }

  /**
   * Extends the lease after a heartbeat. `isSettled`: the coordinator does not wait for the member
   * to revoke or rejoin, so no rebalance timeout can have started before the request was sent.
   */
  protected renewLease({ sentMs, isAuthoritative }: Reply<AnyApi>, isSettled: boolean): void {
    if (!isAuthoritative) return;
    this.unanswered = 0;
    // Once the lease has lapsed, another member may have received the units pending revocation.
    if (!this.hasLease) this.#owners.retain(this.name, []);
    if (isSettled) this.#settledMs = sentMs;
    const rebalanceEndMs = this.#settledMs + this.rebalanceTimeoutMs;
    this.#leaseEndMs = Math.min(sentMs + SESSION_TIMEOUT_MS, rebalanceEndMs);
    this.#owners.claim(this.name, this.#resources(this.assigned), this.#leaseEndMs);
  }

  /** Fails the seed if the coordinator has dropped a member that has met all its deadlines. */
  protected expectNoLease({ error, isAuthoritative }: Reply<AnyApi>): void {
    this.model.world.expect(
      !(isAuthoritative && this.hasLease),
      "membership",
      () => `${this.name} got ${error} at epoch ${this.epoch} although it met all deadlines`,
    );
  }

  protected failOn(api: AnyApi, detail: string): void {
    this.model.world.fail("membership", `${this.name} got an unexpected ${api.name}: ${detail}`);
  }

  protected someTopics(): readonly string[] {
    const topics = TOPICS.filter(() => this.random.below(4) > 0);
    return topics.length > 0 ? topics : TOPICS;
  }

  protected log(what: string, detail?: string): void {
    this.model.world.transcript.note(this.name, what, detail);
  }

  /** The names of what no other member may have while this one has the unit. */
  protected resourcesOf(unit: Unit): string[] {
    // A classic member cannot tell that its partition belongs to a deleted topic.
    return isAmbiguous(unit) && this.groupId === "mixed" ? [] : [partitionKey(unit)];
  }

  #resources(units: ReadonlyMap<string, Unit>): string[] {
    return [...units.values()].flatMap((unit) => this.resourcesOf(unit));
  }

  async #delay(): Promise<void> {
    const { model, random } = this;
    const roll = random.below(200);
    if (!model.hasFaults || !this.isRunning || roll >= 20) return;
    const ms = between(random, 1, roll < 2 ? PAUSE_MS_MAX : DELAY_MS_MAX);
    if (roll < 2) model.note(this.name, "members paused", `${ms} ms`);
    await model.sleep(ms);
  }
}
