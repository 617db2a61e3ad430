// A member that does everything through one kind of heartbeat: KIP-848 and KIP-1071.

import type { AnyApi } from "@odradek/protocol/schema/mod";
import { between } from "../../workload/chances.ts";
import type { Reply } from "../coordinator_client.ts";
import { HEARTBEAT_MS } from "../plan.ts";
import { Member, type MemberOptions } from "./member.ts";
import { type Unit, unitKey, unitsText } from "./units.ts";

export interface HeartbeatFields {
  readonly epoch: number;
  /** Whether to send all fields: in a join, and after a request without a response. */
  readonly isFull: boolean;
  /** Null if unchanged since the last heartbeat. */
  readonly owned: readonly Unit[] | null;
}

export interface HeartbeatResult {
  readonly api: AnyApi;
  readonly reply: Reply<AnyApi>;
  readonly errorMessage: string | null;
  readonly epoch: number;
  /** Undefined if unchanged. */
  readonly assignment: readonly Unit[] | undefined;
}

const REVOCATION_MS_MAX = 2500;
const HANG_ONE_IN = 25;

export abstract class EpochMember extends Member {
  /** After so many lost responses in a row, the coordinator must still accept its epoch. */
  protected abstract readonly toleratedLosses: number;
  protected isFull = true;
  #reported = "";
  #revocation: { cancel(): void } | undefined;

  constructor(options: MemberOptions) {
    super(options);
    // A random prefix varies the order of the members in assignors.
    this.id = `${this.random.below(1000)}-${this.name}`;
  }

  protected abstract heartbeat(fields: HeartbeatFields): Promise<HeartbeatResult | undefined>;

  protected override async step(): Promise<void> {
    const owned = [...this.owned.values()];
    const text = unitsText(owned);
    const { epoch, isFull } = this;
    const isReported = isFull || text !== this.#reported;
    this.isFull = false;
    this.#reported = text;
    const result = await this.heartbeat({ epoch, isFull, owned: isReported ? owned : null });
    if (result?.reply.error === "NONE") this.#accept(result, owned);
    else this.isFull = true;
    if (result === undefined) return;
    if (result.reply.error !== "NONE") this.onError(result);
    await this.model.sleep(this.isFull || result.assignment ? 100 : HEARTBEAT_MS);
  }

  protected override async sendLeave(): Promise<boolean> {
    const isTemporary = this.instanceId !== null && this.random.below(4) > 0;
    const result = await this.heartbeat({
      epoch: isTemporary ? -2 : -1,
      isFull: false,
      owned: null,
    });
    return result?.reply.error === "NONE";
  }

  protected onError({ api, reply, errorMessage }: HeartbeatResult): void {
    switch (reply.error) {
      case "FENCED_MEMBER_EPOCH":
        if (this.unanswered <= this.toleratedLosses) this.expectNoLease(reply);
        return this.#rejoin(reply);
      case "UNKNOWN_MEMBER_ID":
      case "GROUP_ID_NOT_FOUND":
        this.expectNoLease(reply);
        return this.#rejoin(reply);
      case "FENCED_INSTANCE_ID":
      case "UNRELEASED_INSTANCE_ID":
        this.expectNoLease(reply);
        this.model.note(this.name, "instance ids rejected", reply.error);
        return this.kill();
      default:
        return this.failOn(api, `${reply.error}: ${errorMessage}`);
    }
  }

  #rejoin({ error }: Reply<AnyApi>): void {
    this.#endRevocation();
    this.reset(error);
  }

  #accept({ reply, epoch, assignment }: HeartbeatResult, reported: readonly Unit[]): void {
    this.epoch = epoch;
    if (assignment !== undefined) this.assign(assignment);
    const isSettled = reported.every((unit) => this.assigned.has(unitKey(unit)));
    this.renewLease(reply, isSettled);
    if (this.mustRevoke) this.#revocation ??= this.#startRevocation();
    else this.#endRevocation();
  }

  #startRevocation(): { cancel(): void } {
    if (this.model.hasFaults && this.random.below(HANG_ONE_IN) === 0) {
      // The member keeps sending heartbeats, so only its rebalance timeout can free the units.
      this.model.note(this.name, "members hung");
      return { cancel: () => undefined };
    }
    return this.model.world.clock.schedule(between(this.random, 0, REVOCATION_MS_MAX), () => {
      this.#revocation = undefined;
      this.revokeUnassigned();
    });
  }

  #endRevocation(): void {
    this.#revocation?.cancel();
    this.#revocation = undefined;
  }
}
