// Keeps an old primary from deleting the records that only it has after a failover.
//
// A reactor polls the clusters of `odradek.mirror.links`. If one of them has promoted its copy of a
// topic, retention and compaction wait until the failback. A replica that is opened with records
// also waits for the first responses. A rehearsal looks like a failover, so a hold lapses once
// new records have filled a segment, and does not apply on a full volume.

import { type Clock, sleep } from "@odradek/base";
import { isCopiedEpoch } from "@odradek/metadata/copies";
import type { Logger } from "@odradek/network";
import type { ReplicaFeature } from "../../replica/feature.ts";
import type { Replica } from "../../replica/replica.ts";
import { followsSource } from "../../replica/states.ts";

/** Returns the leader epochs of the writable copies at a link's cluster, or why it cannot. */
export type ReadPromoted = (link: string) => Promise<ReadonlyMap<string, number> | string>;

export interface FailoverHoldsOptions {
  readonly links: readonly string[];
  /** `log.retention.check.interval.ms`: retention may be this late in any case. */
  readonly checkIntervalMs: number;
  readonly replicas: () => Iterable<Replica>;
  readonly clock: Clock;
  readonly logger: Pick<Logger, "info" | "warn">;
}

interface Hold {
  /** When it ends unless a link has reported a promotion, in monotonic ms. */
  readonly deadlineMs: number;
  /** Whether each link that has responded has promoted the topic. */
  readonly verdicts: Map<string, boolean>;
  activeBaseOffset: number;
  rolls: number;
}

const WAIT_MS_MAX = 300_000;
const POLL_MS = 10_000;
/** The interval while nothing is held. Each poll reads the metadata of all topics. */
const WATCH_MS = 30_000;
/** The first roll can be due to a segment's age. The second follows a segment of new records. */
const ROLLS_MAX = 2;

export class FailoverHolds implements ReplicaFeature {
  readonly #options: FailoverHoldsOptions;
  readonly #holds = new Map<Replica, Hold>();
  readonly #polled = new Set<string>();
  /** The links whose last poll has failed. */
  readonly #failing = new Set<string>();
  readonly #closing = new AbortController();
  #read: ReadPromoted | undefined;

  constructor(options: FailoverHoldsOptions) {
    this.#options = options;
  }

  start(read: ReadPromoted): void {
    this.#read = read;
    if (this.#holds.size > 0) this.#pollAll();
    void this.#watch();
  }

  opened(replica: Replica): void {
    if (!hasOwnRecords(replica)) return;
    const { clock, checkIntervalMs } = this.#options;
    const deadlineMs = clock.monotonic() + Math.min(checkIntervalMs, WAIT_MS_MAX);
    this.adopt(replica, newHold(replica, deadlineMs));
  }

  roleChanged(replica: Replica): void {
    if (replica.isGone || followsSource(replica.origin)) this.#release(replica);
  }

  configured(replica: Replica): void {
    this.roleChanged(replica);
  }

  handOver(replica: Replica): Hold | undefined {
    return this.#holds.get(replica);
  }

  adopt(replica: Replica, hold: Hold): void {
    this.#holds.set(replica, hold);
    replica.cleanupHeldUntilMs = endOf(hold);
    this.#pollAll();
  }

  close(): void {
    this.#closing.abort();
  }

  #pollAll(): void {
    const read = this.#read;
    if (read === undefined) return;
    for (const link of this.#options.links)
      if (!this.#polled.has(link)) void this.#poll(link, read);
  }

  async #watch(): Promise<void> {
    const { clock, replicas } = this.#options;
    const { signal } = this.#closing;
    for (;;) {
      await sleep(clock, WATCH_MS, signal).catch(() => undefined);
      if (signal.aborted) return;
      if (Iterator.from(replicas()).some(hasOwnRecords)) this.#pollAll();
    }
  }

  /** Polls once, and then for as long as anything is held. */
  async #poll(link: string, read: ReadPromoted): Promise<void> {
    const { clock, logger } = this.#options;
    const { signal } = this.#closing;
    this.#polled.add(link);
    do {
      const promoted = await read(link);
      if (signal.aborted) break;
      if (typeof promoted === "string") {
        if (!this.#failing.has(link)) {
          logger.info(`Cannot check the cluster of link ${link} for a failover: ${promoted}`);
        }
        this.#failing.add(link);
        this.#apply(link, undefined);
      } else {
        this.#failing.delete(link);
        this.#addHolds(promoted);
        this.#apply(link, promoted);
      }
      await sleep(clock, POLL_MS, signal).catch(() => undefined);
    } while (this.#holds.size > 0 && !signal.aborted);
    this.#polled.delete(link);
  }

  #addHolds(promoted: ReadonlyMap<string, number>): void {
    if (promoted.size === 0) return;
    for (const replica of this.#options.replicas()) {
      if (this.#holds.has(replica) || !hasOwnRecords(replica)) continue;
      if (isSuperseded(replica, promoted)) this.#holds.set(replica, newHold(replica, -Infinity));
    }
  }

  #apply(link: string, promoted: ReadonlyMap<string, number> | undefined): void {
    const { links, clock, logger } = this.#options;
    const [held, resumed] = [new Set<string>(), new Set<string>()];
    for (const [replica, hold] of this.#holds) {
      const wasHeld = endOf(hold) === Infinity;
      if (promoted) hold.verdicts.set(link, isSuperseded(replica, promoted));
      if (hold.activeBaseOffset < activeBaseOffsetOf(replica)) hold.rolls++;
      hold.activeBaseOffset = activeBaseOffsetOf(replica);
      const endMs = (replica.cleanupHeldUntilMs = endOf(hold));
      const isOver = hold.verdicts.size === links.length || endMs <= clock.monotonic();
      // A lapsed hold is kept, so that the same promotion does not start another.
      if (isOver && !isPromoted(hold)) this.#release(replica);
      const isHeld = endMs === Infinity;
      if (isHeld !== wasHeld) (isHeld ? held : resumed).add(replica.topic);
    }
    for (const topic of held) {
      logger.warn(
        `Retention and compaction of topic ${topic} are suspended, because the cluster of link ` +
          `${link} has promoted its copy. Run odradek mirror reverse there to fail back, or ` +
          "odradek mirror resync to end a rehearsal",
      );
    }
    for (const topic of resumed) logger.info(`Retention and compaction of topic ${topic} resume`);
  }

  #release(replica: Replica): void {
    if (this.#holds.delete(replica)) replica.cleanupHeldUntilMs = Number.NEGATIVE_INFINITY;
  }
}

function hasOwnRecords({ log, topic, origin, isGone }: Replica): boolean {
  return !isGone && log.endOffset > 0 && !topic.startsWith("__") && !followsSource(origin);
}

function isSuperseded(
  { topic, leaderEpoch }: Replica,
  promoted: ReadonlyMap<string, number>,
): boolean {
  return isCopiedEpoch(leaderEpoch, promoted.get(topic) ?? -1);
}

function newHold(replica: Replica, deadlineMs: number): Hold {
  const activeBaseOffset = activeBaseOffsetOf(replica);
  return { deadlineMs, verdicts: new Map(), activeBaseOffset, rolls: 0 };
}

function isPromoted({ verdicts }: Hold): boolean {
  return verdicts.values().some(Boolean);
}

function endOf(hold: Hold): number {
  if (hold.rolls >= ROLLS_MAX) return -Infinity;
  return isPromoted(hold) ? Infinity : hold.deadlineMs;
}

function activeBaseOffsetOf({ log }: Replica): number {
  return log.segments.at(-1)?.baseOffset ?? 0;
}
