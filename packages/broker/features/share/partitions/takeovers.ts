// Remembers which partitions this broker has just begun to lead. Members may still hold locks of
// the previous leader on their records, and the first load of a share partition lets them reclaim
// these. No lock is stored or sent between brokers, so this also works after a crash.

import type { Clock } from "@odradek/base";
import type { Replica } from "../../../replica/replica.ts";

/**
 * For so long after the load, inherited records are not delivered. A worker of `@odradek/client`
 * renews its locks every second, and then needs a session with the new leader.
 */
export const RECLAIM_MS = 3000;

/** It can be cloned. */
export interface Takeover {
  readonly leaderEpoch: number;
  /** Monotonic. Between two reactors, it counts from the handover. */
  readonly sinceMs: number;
  /** No earlier leader has delivered an offset from here on. */
  readonly endOffset: number;
  /** The groups that have loaded the partition since. */
  groupIds: Set<string> | undefined;
}

export class Takeovers {
  readonly #clock: Clock;
  readonly #byReplica = new WeakMap<Replica, Takeover>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  roleChanged(replica: Replica): void {
    if (!replica.isLeader) return void this.#byReplica.delete(replica);
    const { leaderEpoch } = replica;
    if (this.#byReplica.get(replica)?.leaderEpoch === leaderEpoch) return;
    const { endOffset } = replica.log;
    const sinceMs = this.#clock.monotonic();
    this.#byReplica.set(replica, { leaderEpoch, sinceMs, endOffset, groupIds: undefined });
  }

  /** The offset below which a group's members may hold locks of the previous leader; 0: none. */
  inheritedEnd(replica: Replica, groupId: string, lockDurationMs: number): number {
    const takeover = this.#byReplica.get(replica);
    if (takeover === undefined || takeover.groupIds?.has(groupId) === true) return 0;
    return this.#clock.monotonic() - takeover.sinceMs <= lockDurationMs ? takeover.endOffset : 0;
  }

  /** A later load of the group in the same leader epoch inherits nothing. */
  inherited(replica: Replica, groupId: string): void {
    const takeover = this.#byReplica.get(replica);
    if (takeover !== undefined) (takeover.groupIds ??= new Set()).add(groupId);
  }

  handOver(replica: Replica): Takeover | undefined {
    const takeover = this.#byReplica.get(replica);
    return takeover && { ...takeover, sinceMs: takeover.sinceMs - this.#clock.monotonic() };
  }

  adopt(replica: Replica, takeover: Takeover): void {
    const sinceMs = takeover.sinceMs + this.#clock.monotonic();
    this.#byReplica.set(replica, { ...takeover, sinceMs });
  }
}
