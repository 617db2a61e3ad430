// Keeps an old primary that returns after a failover from deleting the records that only it has.
//
// A replica that is opened with records postpones retention and compaction until the clusters of
// `odradek.mirror.links` have responded. If one of them has promoted its copy of the topic, the
// hold lasts until the failback. A rehearsal looks the same, so a hold also ends once new records
// have filled a segment, and does not apply on a full volume.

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
/** The first roll can be due to a segment's age. The second follows a segment of new records. */
const ROLLS_MAX = 2;

export class FailoverHolds implements ReplicaFeature {
  readonly #options: FailoverHoldsOptions;
  readonly #holds = new Map<Replica, Hold>();
  readonly #polled = new Set<string>();
  readonly #closing = new AbortController();
  #read: ReadPromoted | undefined;

  constructor(options: FailoverHoldsOptions) {
    this.#options = options;
  }

  start(read: ReadPromoted): void {
    this.#read = read;
    this.#pollAll();
  }

  opened(replica: Replica): void {
    const { log, topic, origin } = replica;
    if (log.endOffset === 0 || topic.startsWith("__") || followsSource(origin)) return;
    const { clock, checkIntervalMs } = this.#options;
    const deadlineMs = clock.monotonic() + Math.min(checkIntervalMs, WAIT_MS_MAX);
    const activeBaseOffset = activeBaseOffsetOf(replica);
    this.adopt(replica, { deadlineMs, verdicts: new Map(), activeBaseOffset, rolls: 0 });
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

  async #poll(link: string, read: ReadPromoted): Promise<void> {
    const { clock, logger } = this.#options;
    const { signal } = this.#closing;
    this.#polled.add(link);
    let hasFailed = false;
    while (this.#holds.size > 0 && !signal.aborted) {
      const promoted = await read(link);
      if (signal.aborted) break;
      const isFailure = typeof promoted === "string";
      if (isFailure && !hasFailed) {
        logger.info(`Cannot check the cluster of link ${link} for a failover: ${promoted}`);
      }
      hasFailed = isFailure;
      this.#apply(link, isFailure ? undefined : promoted);
      await sleep(clock, POLL_MS, signal).catch(() => undefined);
    }
    this.#polled.delete(link);
  }

  #apply(link: string, promoted: ReadonlyMap<string, number> | undefined): void {
    const { links, clock, logger } = this.#options;
    const [held, resumed] = [new Set<string>(), new Set<string>()];
    for (const [replica, hold] of this.#holds) {
      const { topic, leaderEpoch } = replica;
      const wasPromoted = endOf(hold) === Infinity;
      if (promoted) hold.verdicts.set(link, isCopiedEpoch(leaderEpoch, promoted.get(topic) ?? -1));
      if (hold.activeBaseOffset < activeBaseOffsetOf(replica)) hold.rolls++;
      hold.activeBaseOffset = activeBaseOffsetOf(replica);
      const endMs = (replica.cleanupHeldUntilMs = endOf(hold));
      const isCleared = endMs !== Infinity && hold.verdicts.size === links.length;
      if (isCleared || endMs <= clock.monotonic() || hold.rolls >= ROLLS_MAX) {
        this.#release(replica);
        if (wasPromoted) resumed.add(topic);
      } else if (endMs === Infinity && !wasPromoted) held.add(topic);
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

function endOf({ verdicts, deadlineMs }: Hold): number {
  return verdicts.values().some(Boolean) ? Infinity : deadlineMs;
}

function activeBaseOffsetOf({ log }: Replica): number {
  return log.segments.at(-1)?.baseOffset ?? 0;
}
