// Routes a member's assignment to sessions with the partitions' leaders, and sends their requests.

import { within } from "@odradek/base/async/deadline";
import { queueOfTopic } from "@odradek/protocol/queues/names";
import type { Lane } from "../cluster/links.ts";
import type { ClusterView, TopicView } from "../cluster/view.ts";
import { mayRetry } from "../refused.ts";
import { planFetches } from "./fetch_plan.ts";
import type { ShareAssignment } from "./membership.ts";
import { QueueSession, type QueueSessionOptions } from "./queue_session.ts";
import type { RoutedPartition } from "./session_partitions.ts";
import { Timers } from "./timers.ts";
import { unassignedPartitions } from "./unassigned.ts";

export interface QueueSessionsOptions
  extends Omit<QueueSessionOptions, "node" | "lane" | "timers" | "wake"> {
  /** Whether the worker also fetches partitions that are assigned to other members. */
  readonly fetchesUnassigned: boolean;
  /** The number of records that the worker could start now. */
  readonly capacity: () => number;
}

export class QueueSessions {
  readonly #options: QueueSessionsOptions;
  readonly #lane: Lane;
  readonly #timers: Timers;
  /** By node id. */
  readonly #sessions = new Map<number, QueueSession>();
  /** The last known id of each subscribed topic, by name. */
  readonly #topicIds = new Map<string, TopicView["topicId"]>();
  #assignment: ShareAssignment = { topics: [], partitions: [] };
  /** The metadata by which the assignment is routed; undefined: it has changed since. */
  #routedBy: ClusterView | undefined;
  #isRefreshing = false;
  #isWaking = false;
  #isStopping = false;
  #isClosed = false;
  #onSettled: (() => void) | undefined;

  constructor(options: QueueSessionsOptions) {
    this.#options = options;
    this.#lane = options.cluster.newLane("fetches");
    this.#timers = new Timers(options.cluster.clock);
  }

  get isAssigned(): boolean {
    return this.#assignment.partitions.some(({ partitions }) => partitions.length > 0);
  }

  assign(assignment: ShareAssignment): void {
    this.#assignment = assignment;
    this.#routedBy = undefined;
    this.wake();
  }

  /** Plans requests after this turn of the event loop, so that its acknowledgements share one. */
  readonly wake = (): void => {
    if (this.#isWaking || this.#isClosed) return;
    this.#isWaking = true;
    this.#options.cluster.clock.soon(() => {
      this.#isWaking = false;
      if (!this.#isClosed) this.#step();
    });
  };

  /** Sends no more fetches. Locks are still renewed and acknowledged. */
  stop(): void {
    this.#isStopping = true;
  }

  /** Sends the remaining acknowledgements, and closes the sessions. Each step has the timeout. */
  async close(timeoutMs: number): Promise<void> {
    const { cluster } = this.#options;
    const settled = new Promise<void>((resolve) => (this.#onSettled = resolve));
    this.wake();
    await within(cluster.clock, timeoutMs, settled);
    this.#isClosed = true;
    this.#timers.close();
    const closing = [...this.#sessions.values()].map((session) => session.close());
    // Closing its connection also closes a session.
    await within(cluster.clock, timeoutMs, Promise.allSettled(closing));
    cluster.closeLane(this.#lane);
  }

  #step(): void {
    const { cluster, capacity } = this.#options;
    const isStopping = this.#isStopping;
    if (!cluster.isFresh && ((!isStopping && this.isAssigned) || this.#hasLocks)) {
      void this.#refresh();
    }
    if (this.#routedBy !== cluster.view) this.#route(cluster.view);
    const sessions = [...this.#sessions.values()];
    const sources = isStopping ? [] : sessions.filter(({ isSource }) => isSource);
    const fetches = planFetches(sources, capacity());
    for (const session of sessions) session.step(fetches.get(session), isStopping);
    if (sessions.every(({ isSettled }) => isSettled)) this.#onSettled?.();
  }

  #route(view: ClusterView): void {
    const { topics, partitions: assigned } = this.#assignment;
    const known = topics.flatMap((name) => view.topics.get(name) ?? []);
    for (const topic of known) this.#checkTopicId(topic);
    const byId = new Map(known.map((topic) => [topic.topicId, topic]));
    const { fetchesUnassigned, memberId } = this.#options;
    const byLeader = new Map<number, RoutedPartition[]>();
    const add = (topic: TopicView | undefined, partition: number, isOwn: boolean): boolean => {
      const leader = topic?.partitions[partition]?.leader;
      if (topic === undefined || leader === undefined) return false;
      const led = byLeader.getOrInsert(leader, []);
      led.push({ topic: topic.name, topicId: topic.topicId, partition, isOwn });
      return true;
    };
    let isComplete = true;
    for (const { topicId, partitions } of assigned) {
      for (const one of partitions) isComplete = add(byId.get(topicId), one, true) && isComplete;
    }
    // A worker that is assigned only its queue's due topic would get no new jobs.
    const isIdle = assigned.every(({ topicId }) => queueOfTopic(byId.get(topicId)?.name ?? ""));
    const others =
      fetchesUnassigned || isIdle ? unassignedPartitions(known, assigned, memberId) : [];
    for (const one of others) isComplete = add(one.topic, one.partition, false) && isComplete;
    for (const node of byLeader.keys()) this.#ensureSession(node);
    for (const [node, { partitions }] of this.#sessions)
      partitions.assign(byLeader.get(node) ?? []);
    isComplete = this.#moveLocks(view) && isComplete;
    this.#routedBy = view;
    if (isComplete) return;
    this.#options.cluster.invalidate();
    this.wake();
  }

  get #hasLocks(): boolean {
    return this.#sessions.values().some(({ partitions }) => partitions.hasLocks);
  }

  /** Running jobs survive a leader change. Returns false if a lock has no leader to go to. */
  #moveLocks(view: ClusterView): boolean {
    let isComplete = true;
    for (const [node, session] of [...this.#sessions]) {
      for (const { locks } of session.partitions.all.filter((one) => !one.locks.isEmpty)) {
        const { topic, partition } = locks.partition;
        const leader = view.topics.get(topic)?.partitions[partition]?.leader;
        if (leader === undefined) isComplete = false;
        else if (leader !== node) this.#ensureSession(leader).adopt(locks, session);
      }
    }
    return isComplete;
  }

  #checkTopicId({ name, topicId }: TopicView): void {
    const previous = this.#topicIds.get(name) ?? topicId;
    this.#topicIds.set(name, topicId);
    if (previous === topicId) return;
    const effect = "Its first records are skipped unless share.auto.offset.reset is earliest";
    this.#options.events.warn("ODRADEK_OFFSET_RESET", `Topic "${name}" was recreated. ${effect}`);
  }

  #ensureSession(node: number): QueueSession {
    const own = { node, lane: this.#lane, timers: this.#timers, wake: this.wake };
    const create = (): QueueSession => new QueueSession({ ...this.#options, ...own });
    return this.#sessions.getOrInsertComputed(node, create);
  }

  /** Fetches continue with the old metadata meanwhile. */
  async #refresh(): Promise<void> {
    const { cluster, failed } = this.#options;
    if (this.#isRefreshing) return;
    this.#isRefreshing = true;
    try {
      await cluster.refresh();
    } catch (error) {
      if (!mayRetry(error)) failed(error);
    }
    this.wake();
    this.#timers.schedule(REFRESH_INTERVAL_MS, () => {
      this.#isRefreshing = false;
      this.wake();
    });
  }
}

/** The shortest time between two metadata requests. */
const REFRESH_INTERVAL_MS = 200;
