// Takes a member through a rebalance: it gives up partitions, joins, and takes its new ones. If the
// program asks for no record within `rebalanceTimeoutMs` (Kafka's `max.poll.interval.ms`), the
// member leaves the group, and joins again when the program asks.

import { Fault, keyOf, type TopicPartition, unlessAborted } from "@odradek/base";
import type { Connections } from "../cluster/connections.ts";
import type { Fetcher } from "../consumer/fetcher.ts";
import { AddedPartitions } from "../consumer/positions/added_partitions.ts";
import type { StartOffset } from "../consumer/record.ts";
import type { RecordEvents } from "../consumer/records/record_events.ts";
import type { SubscribedTopics } from "../consumer/subscribed_topics.ts";
import { tellRebalance } from "../telemetry/rebalances.ts";
import { type Commits, passing } from "./commits.ts";
import type { Handling } from "./handling.ts";
import type { HeldPartitions } from "./held_partitions.ts";
import type { Membership } from "./membership.ts";
import { MissingTopics } from "./missing_topics.ts";
import { type CommittedOffset, fetchOffsets } from "./offsets.ts";

/** How long leaving may take. */
export const LEAVE_MS_MAX = 5000;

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
  readonly events: RecordEvents;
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
  readonly #added: AddedPartitions;
  #givingWay: Promise<void> | undefined;
  /** Partitions go back to their committed offsets before the next record. */
  #mustGoBack = false;
  /** Whether the partitions wait for their committed offsets, and `held` does not list them. */
  #isRewinding = false;
  /**
   * The seeks to apply before the next record. Losing the partitions cancels them: after a later
   * assignment they would undo the commits of another member.
   */
  #sought: readonly SoughtPosition[] = [];
  /** Until the next assignment, these replace `reset` for partitions without a committed offset. */
  readonly #cancelledSeeks = new Map<string, StartOffset>();
  /** Until the next assignment, these positions of dropped partitions replace `reset: "latest"`. */
  readonly #lastPositions = new Map<string, number | undefined>();
  /** Monotonic ms when the program last asked for a record before the member left. */
  #silentSinceMs = 0;

  constructor(options: RebalancingOptions) {
    this.#options = options;
    this.#missing = new MissingTopics(options);
    this.#added = new AddedPartitions(options.cluster);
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

  /** Whether handlers may get records while a rebalance is in progress. */
  get mayDeliver(): boolean {
    return !this.#options.membership.isLost && this.#givingWay === undefined && !this.#mustGoBack;
  }

  /** Has partitions read from other positions, before the next record. */
  seek(positions: readonly SoughtPosition[]): void {
    this.#sought = [...this.#sought, ...positions];
    const { held: all, handling } = this.#options;
    for (const { offset, ...which } of positions) {
      handling.handlers?.halt([which], typeof offset === "number" ? "seek" : "drain");
      // The application may close the consumer before it requests another record.
      const held = all.get(which);
      if (held === undefined || typeof offset !== "number") continue;
      all.moveTo(held, offset);
      if (handling.place && keyOf(handling.place) === keyOf(which)) handling.place = undefined;
    }
  }

  /** Has all partitions fetched again from where the program has come to. */
  readOn(): void {
    const { held: all, fetcher, handling } = this.#options;
    if (handling.place !== undefined) all.giveBack(handling.place);
    handling.end();
    for (const which of all.all) {
      const { offset = fetcher.startOf(which), leaderEpoch = -1 } = all.get(which) ?? {};
      if (offset !== undefined) fetcher.readOn(which, offset, leaderEpoch);
      else fetcher.letGo(which);
    }
  }

  /** Stops the handlers immediately: the member may be waiting for a join or a commit. */
  lost(why: string): void {
    const { held, handling, events } = this.#options;
    const partitions = held.all;
    // An eager rebalance has revoked its partitions already. `#drop` cancels the other seeks.
    this.#cancelUnassignedSeeks();
    if (partitions.length === 0 && !this.#isRewinding) return;
    handling.handlers?.halt(partitions, "lost");
    const effect = "Records that were not committed may be processed again";
    events.warn("ODRADEK_PARTITIONS_LOST", `Lost all assigned partitions: ${why}. ${effect}`);
  }

  /** Has all partitions read again from their committed offsets, before the next record. */
  goBack(): void {
    const { held, handling } = this.#options;
    this.#mustGoBack = true;
    handling.handlers?.halt(held.all, "lost");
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
        await this.#rewind(signal);
        continue;
      }
      if (this.#givingWay !== undefined) await this.#comeBack(signal);
      await this.#rejoin(topics, signal);
    }
  }

  /** Moves all partitions back to their committed offsets. */
  async #rewind(signal: AbortSignal): Promise<void> {
    const { held, handling, fetcher } = this.#options;
    const partitions = held.all;
    this.#mustGoBack = false;
    await handling.handlers?.stop(partitions, "lost");
    for (const which of partitions) held.remove(which);
    this.#isRewinding = partitions.length > 0;
    try {
      this.#assign(partitions, await this.#fetchCommitted(partitions, signal));
    } finally {
      this.#isRewinding = false;
      // After an error, the next join assigns them again.
      for (const which of partitions) if (held.get(which) === undefined) fetcher.unassign(which);
    }
  }

  async #reposition(): Promise<void> {
    const { held: all, fetcher, handling } = this.#options;
    const sought = this.#sought;
    await handling.handlers?.stop(sought, "drain");
    // A handler has called `seek` meanwhile: its partition must be stopped, too.
    if (sought !== this.#sought) return;
    this.#sought = [];
    for (const { offset, ...which } of sought) {
      const held = all.get(which);
      if (held === undefined) continue;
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
    handling.handlers?.halt(this.#options.held.all, "lost");
    await commits.inPassing(handling.place);
    await passing(() => membership.leave(LEAVE_MS_MAX));
    membership.lose();
  }

  async #comeBack(signal: AbortSignal): Promise<void> {
    const { groupId, cluster } = this.#options;
    const silentMs = Math.round(cluster.clock.monotonic() - this.#silentSinceMs);
    await unlessAborted(this.gaveWay(), signal);
    this.#givingWay = undefined;
    this.#warn(`Rejoining group "${groupId}" after ${silentMs} ms`);
  }

  #warn(message: string): void {
    this.#options.cluster.settings.onWarning({ code: "ODRADEK_LATE_HANDLER", message });
  }

  async #rejoin(subscribed: SubscribedTopics, signal: AbortSignal): Promise<void> {
    const { held, membership, reset } = this.#options;
    await this.#giveUp(signal);
    const topics = await unlessAborted(subscribed.names(signal), signal);
    if (reset === "latest") await this.#added.update(subscribed, topics, signal);
    const owned = held.all;
    const assigned = await membership.join({ topics, owned }, signal);
    if (assigned === undefined) return;
    const kept = new Set(assigned.map(keyOf));
    const revoked = owned.filter((which) => !kept.has(keyOf(which)));
    if (revoked.length > 0) {
      await this.#revoke(revoked, signal);
      // The second rebalance gives them to their new owners.
      membership.rejoin();
    }
    if (membership.isLost) return;
    const added = assigned.filter((which) => held.get(which) === undefined);
    await this.#take(added, signal);
    await unlessAborted(this.#missing.tell(topics), signal);
  }

  /** Gives up the partitions that the member cannot keep during the rebalance. */
  async #giveUp(signal: AbortSignal): Promise<void> {
    const { held, membership, commits, handling } = this.#options;
    const owned = held.all;
    if (!membership.isLost) {
      if (!membership.isCooperative) await handling.handlers?.stop(owned, "revoked");
      await unlessAborted(commits.inPassing(), signal);
    }
    if (membership.isLost) await this.#lose(owned);
    else if (!membership.isCooperative) {
      await this.#tell("revoked", owned);
      this.#drop(owned);
    }
  }

  /** Gives up the partitions that a cooperative rebalance moves. */
  async #revoke(partitions: readonly TopicPartition[], signal: AbortSignal): Promise<void> {
    const { membership, commits, handling } = this.#options;
    await handling.handlers?.stop(partitions, "revoked");
    // The next `#giveUp` reports all partitions as lost.
    if (membership.isLost) return;
    await this.#tell("revoked", partitions);
    await unlessAborted(commits.inPassing(), signal);
    this.#drop(partitions);
  }

  async #lose(partitions: readonly TopicPartition[]): Promise<void> {
    await this.#options.handling.handlers?.stop(partitions, "lost");
    this.#drop(partitions);
    await this.#tell("lost", partitions);
  }

  #drop(partitions: readonly TopicPartition[]): void {
    const { fetcher, held, membership, autoCommitMs, reset } = this.#options;
    // Without automatic commits, only the program knows which records are processed.
    const isKeptInMind = membership.isLost && autoCommitMs !== false;
    // The position before a seek may be past unprocessed records, so it is never resumed.
    const sought = new Set(this.#sought.map(keyOf));
    for (const which of partitions) {
      const processed = autoCommitMs === false ? undefined : held.get(which)?.offset;
      const position = processed ?? fetcher.startOf(which);
      if (reset === "latest") this.#lastPositions.set(keyOf(which), position);
      fetcher.unassign(which);
      if (isKeptInMind && !sought.has(keyOf(which))) held.lose(which);
      else held.remove(which);
    }
    if (membership.isLost) this.#cancelUnassignedSeeks();
  }

  #cancelUnassignedSeeks(): void {
    const isHeld = (which: TopicPartition): boolean => this.#options.held.get(which) !== undefined;
    for (const one of this.#sought)
      if (!isHeld(one)) this.#cancelledSeeks.set(keyOf(one), one.offset);
    this.#sought = this.#sought.filter(isHeld);
  }

  async #take(partitions: readonly TopicPartition[], signal: AbortSignal): Promise<void> {
    const { fetcher, held, handling, membership } = this.#options;
    // No handler starts on the new partitions before the listener has returned.
    const keys = new Set(partitions.map(keyOf));
    const pause = fetcher.pause((which) => keys.has(keyOf(which)));
    try {
      if (partitions.length > 0) {
        const committed = await this.#fetchCommitted(partitions, signal);
        // An open transaction can delay the offsets until other members own the partitions.
        if (membership.isLost) return;
        this.#assign(partitions, committed);
      }
      held.forgetLost();
      this.#cancelledSeeks.clear();
      this.#lastPositions.clear();
      await this.#tell("assigned", partitions);
      handling.handlers?.halt(this.#sought, "drain");
    } finally {
      pause[Symbol.dispose]();
    }
  }

  #fetchCommitted(
    partitions: readonly TopicPartition[],
    signal: AbortSignal,
  ): Promise<CommittedOffset[]> {
    const { coordinator } = this.#options.membership;
    const fetching = coordinator.persist(
      () => fetchOffsets(coordinator, partitions, { requireStable: true }),
      { signal, timeoutMs: Number.POSITIVE_INFINITY },
    );
    return unlessAborted(fetching, signal);
  }

  /** Starts to read partitions from their committed offsets. */
  #assign(partitions: readonly TopicPartition[], committed: readonly CommittedOffset[]): void {
    const { fetcher, held, commits } = this.#options;
    commits.restart();
    const offsets = new Map(committed.map((one) => [keyOf(one), one]));
    for (const which of partitions) {
      const { offset, leaderEpoch } = held.add(which, offsets.get(keyOf(which)));
      // A member that goes back has begun somewhere, maybe with the latest record of that time.
      const start = offset ?? fetcher.startOf(which) ?? this.#startOf(which);
      fetcher.assign(which, start, leaderEpoch);
    }
  }

  #startOf({ topic, partition }: TopicPartition): StartOffset {
    const { reset, groupId } = this.#options;
    const key = keyOf({ topic, partition });
    const sought = this.#cancelledSeeks.get(key);
    if (sought !== undefined) return sought;
    if (reset === "latest" && this.#added.has({ topic, partition })) return "earliest";
    if (reset !== "fail") return this.#lastPositions.get(key) ?? reset;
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
