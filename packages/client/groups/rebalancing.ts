// Takes a member through a rebalance: it gives up partitions, joins, and takes its new ones. If the
// program asks for no record within `rebalanceTimeoutMs` (Kafka's `max.poll.interval.ms`), the
// member leaves the group, and joins again when the program asks.

import { Fault, keyOf, type TopicPartition } from "@odradek/base";
import type { Connections } from "../cluster/connections.ts";
import type { Fetcher } from "../consumer/fetcher.ts";
import type { StartOffset } from "../consumer/record.ts";
import type { SubscribedTopics } from "../consumer/subscribed_topics.ts";
import { tellRebalance } from "../telemetry/rebalances.ts";
import { type Commits, passing } from "./commits.ts";
import type { Handling } from "./handling.ts";
import type { HeldPartitions } from "./held_partitions.ts";
import type { Membership } from "./membership.ts";
import { MissingTopics } from "./missing_topics.ts";
import { fetchOffsets } from "./offsets.ts";

/** How long leaving may take. */
export const LEAVE_MS_MAX = 5000;

const TAKEN_AWAY = new DOMException("The partition was revoked", "AbortError");

/** A change of the partitions that are assigned to a member. */
export interface Rebalance {
  /**
   * `revoked`: other members will get the partitions, whose offsets can still be committed. `lost`:
   * other members may own them already, and commits are rejected.
   */
  readonly type: "assigned" | "revoked" | "lost";
  readonly partitions: readonly TopicPartition[];
}

export interface SoughtPosition extends TopicPartition {
  readonly offset: StartOffset;
}

export interface RebalancingOptions {
  readonly cluster: Connections;
  readonly groupId: string;
  readonly rebalanceTimeoutMs: number;
  readonly autoCommitMs: number | false;
  readonly reset: "earliest" | "latest" | "fail";
  readonly onRebalance?: ((rebalance: Rebalance) => void | Promise<void>) | undefined;
  readonly fetcher: Fetcher;
  readonly held: HeldPartitions;
  readonly membership: Membership;
  readonly commits: Commits;
  readonly handling: Handling;
}

export class Rebalancing {
  readonly #options: RebalancingOptions;
  readonly #missing: MissingTopics;
  #givingWay: Promise<void> | undefined;
  /** Partitions go back to their committed offsets before the next record. */
  #mustGoBack = false;
  /** Where the program wants partitions to be read on, before the next record. */
  #sought: readonly SoughtPosition[] = [];
  /** Monotonic ms when the program last asked for a record before the member left. */
  #silentSinceMs = 0;

  constructor(options: RebalancingOptions) {
    this.#options = options;
    this.#missing = new MissingTopics(options);
  }

  /**
   * Whether the member must join or go back before it reads on. Throws an error that ends the
   * membership.
   */
  get isDue(): boolean {
    const { membership } = this.#options;
    const isOwn = this.#mustGoBack || this.#sought.length > 0;
    return isOwn || this.#givingWay !== undefined || membership.mustJoin;
  }

  /** Whether the member has left, or leaves, since the program is late. */
  get isGivingWay(): boolean {
    return this.#givingWay !== undefined;
  }

  /** Has partitions read from other positions, before the next record. */
  seek(positions: readonly SoughtPosition[]): void {
    this.#sought = [...this.#sought, ...positions];
    const { held: all, handling } = this.#options;
    // Handlers that are at work know better how far they are.
    if (all.settling !== undefined) return;
    // The program may end before it asks for another record.
    for (const { offset, ...which } of positions) {
      const held = all.get(which);
      if (held === undefined || typeof offset !== "number") continue;
      all.moveTo(held, offset);
      if (handling.place && keyOf(handling.place) === keyOf(which)) handling.place = undefined;
    }
  }

  /** Has all partitions fetched again from where the program has come to. */
  readOn(): void {
    const { held: all, fetcher, handling } = this.#options;
    if (handling.unfinished !== undefined) all.giveBack(handling.unfinished);
    handling.end();
    for (const which of all.all) {
      const { offset = fetcher.startOf(which), leaderEpoch = -1 } = all.get(which) ?? {};
      if (offset !== undefined) fetcher.readOn(which, offset, leaderEpoch);
    }
  }

  /** Has all partitions read again from their committed offsets, before the next record. */
  goBack(): void {
    this.#mustGoBack = true;
  }

  /** Joins until the member has an assignment. */
  async settle(topics: SubscribedTopics, signal: AbortSignal): Promise<void> {
    try {
      await this.#settle(topics, signal);
    } catch (error) {
      // It may have partitions that it does not read yet: the next loop gets them by another join.
      this.#options.membership.rejoin();
      throw error;
    }
  }

  async #settle(topics: SubscribedTopics, signal: AbortSignal): Promise<void> {
    while (this.isDue) {
      if (this.#sought.length > 0) {
        await this.#reposition();
        continue;
      }
      if (this.#mustGoBack) {
        this.#mustGoBack = false;
        const { held, handling } = this.#options;
        const partitions = held.all;
        await handling.stop(partitions, TAKEN_AWAY);
        for (const which of partitions) held.remove(which);
        await this.#assign(partitions, signal);
        continue;
      }
      if (this.#givingWay !== undefined) await this.#comeBack();
      await this.#rejoin(topics, signal);
    }
  }

  async #reposition(): Promise<void> {
    const { held: all, fetcher, handling } = this.#options;
    const sought = this.#sought;
    this.#sought = [];
    for (const { offset, ...which } of sought) {
      const held = all.get(which);
      if (held === undefined) continue;
      await handling.stop([which]);
      all.moveTo(held, typeof offset === "number" ? offset : undefined);
      fetcher.assign(which, offset);
    }
  }

  /** Leaves the group, since the program is late. Others continue with the record in its hands. */
  giveWay(): void {
    this.#silentSinceMs = this.#options.handling.sinceMs;
    this.#givingWay = this.#leave();
  }

  /** Resolves when the member has left, if it is leaving. */
  async gaveWay(): Promise<void> {
    await this.#givingWay;
  }

  async #leave(): Promise<void> {
    const { groupId, rebalanceTimeoutMs: ms, commits, handling, membership } = this.#options;
    const { place } = handling;
    const last = place && `${place.topic}-${place.partition} at offset ${place.offset}`;
    const why =
      `the application did not poll within rebalanceTimeoutMs (${ms} ms)` +
      (last === undefined ? "" : ` after the record in ${last}`);
    this.#warn(`Giving up the partitions of group "${groupId}": ${why}`);
    await commits.inPassing(handling.place);
    await passing(() => membership.leave(LEAVE_MS_MAX));
    membership.lose();
  }

  async #comeBack(): Promise<void> {
    const { groupId, cluster } = this.#options;
    const silentMs = Math.round(cluster.clock.monotonic() - this.#silentSinceMs);
    await this.#givingWay;
    this.#givingWay = undefined;
    this.#warn(`Rejoining group "${groupId}" after ${silentMs} ms`);
  }

  #warn(message: string): void {
    this.#options.cluster.settings.onWarning({ code: "ODRADEK_LATE_HANDLER", message });
  }

  async #rejoin(subscribed: SubscribedTopics, signal: AbortSignal): Promise<void> {
    const { held, membership } = this.#options;
    await this.#giveUp();
    const topics = await subscribed.names(signal);
    const owned = held.all;
    const assigned = await membership.join({ topics, owned }, signal);
    if (assigned === undefined) return;
    const kept = new Set(assigned.map(textOf));
    const revoked = owned.filter((which) => !kept.has(textOf(which)));
    if (revoked.length > 0) {
      await this.#revoke(revoked);
      // Now that they are free, the others may get them.
      membership.rejoin();
    }
    await this.#take(
      assigned.filter((which) => held.get(which) === undefined),
      signal,
    );
    await this.#missing.tell(topics);
  }

  /** Gives up the partitions that the member cannot keep during the rebalance. */
  async #giveUp(): Promise<void> {
    const { held, membership, commits, handling } = this.#options;
    const owned = held.all;
    if (membership.isLost || !membership.isCooperative) await handling.stop(owned, TAKEN_AWAY);
    if (membership.isLost) {
      this.#drop(owned);
      await this.#tell("lost", owned);
    } else {
      await commits.inPassing();
      if (!membership.isCooperative) await this.#revoke(owned);
    }
  }

  async #revoke(partitions: readonly TopicPartition[]): Promise<void> {
    const { membership, commits, handling } = this.#options;
    if (membership.isCooperative) await handling.stop(partitions, TAKEN_AWAY);
    await this.#tell("revoked", partitions);
    if (membership.isCooperative) await commits.inPassing();
    this.#drop(partitions);
  }

  #drop(partitions: readonly TopicPartition[]): void {
    const { fetcher, held, membership, autoCommitMs } = this.#options;
    // Without automatic commits, only the program knows which records are processed.
    const isKeptInMind = membership.isLost && autoCommitMs !== false;
    for (const which of partitions) {
      fetcher.unassign(which);
      if (isKeptInMind) held.lose(which);
      else held.remove(which);
    }
  }

  async #take(partitions: readonly TopicPartition[], signal: AbortSignal): Promise<void> {
    if (partitions.length > 0) await this.#assign(partitions, signal);
    this.#options.held.forgetLost();
    await this.#tell("assigned", partitions);
  }

  /** Starts to read partitions from their committed offsets. */
  async #assign(partitions: readonly TopicPartition[], signal: AbortSignal): Promise<void> {
    const {
      fetcher,
      held,
      membership: { coordinator },
      commits,
    } = this.#options;
    const committed = await coordinator.persist(
      () => fetchOffsets(coordinator, partitions, { requireStable: true }),
      { signal, timeoutMs: Number.POSITIVE_INFINITY },
    );
    commits.restart();
    const offsets = new Map(committed.map((one) => [textOf(one), one]));
    for (const which of partitions) {
      const { offset, leaderEpoch } = held.add(which, offsets.get(textOf(which)));
      // A member that goes back has begun somewhere, maybe with the latest record of that time.
      const start = offset ?? fetcher.startOf(which) ?? this.#startOf(which);
      fetcher.assign(which, start, leaderEpoch);
    }
  }

  #startOf({ topic, partition }: TopicPartition): StartOffset {
    const { reset, groupId } = this.#options;
    if (reset !== "fail") return reset;
    const what = `Cannot start consuming ${topic}-${partition}`;
    throw new Fault("configuration", `${what}: group "${groupId}" has no committed offset for it`);
  }

  /** Calls `onRebalance`. The time limit for a record applies to it, too. */
  async #tell(type: Rebalance["type"], partitions: readonly TopicPartition[]): Promise<void> {
    const { cluster, handling, onRebalance } = this.#options;
    tellRebalance(this.#options, { type, partitions });
    if (partitions.length === 0 || onRebalance === undefined) return;
    handling.begin(cluster.clock.monotonic());
    await onRebalance({ type, partitions });
    handling.end();
  }
}

function textOf({ topic, partition }: TopicPartition): string {
  return `${topic} ${partition}`;
}
