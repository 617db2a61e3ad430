// Limits the bytes per second of replication (KIP-73), so that clients are still served while
// replicas are created or moved. The limit holds for the replicas that a topic's configuration
// names. In-sync replicas never wait, but their bytes count.
//
// The rate is Kafka's, an average over several seconds, which allows a second's bytes at once.
// A follower therefore also paces its fetches with a token bucket. A leader cannot: nothing would
// end the wait of a fetch when tokens are available again.
//
// All reactors of the node count together (`network/quotas/usage_table.ts`).

import type { Clock, NodeId } from "@odradek/base";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import { UsageAccount, type UsageTable } from "@odradek/network";

export type ThrottledSide = "leader" | "follower";

export interface ThrottleOptions {
  readonly nodeId: NodeId;
  readonly side: ThrottledSide;
  readonly config: () => ResolvedConfig;
  readonly clock: Clock;
  /** Where the node counts. */
  readonly usage: UsageTable;
}

/** What a throttle needs of a partition. */
export interface Throttleable {
  readonly partition: number;
  readonly config: {
    readonly leaderThrottledReplicas: readonly string[];
    readonly followerThrottledReplicas: readonly string[];
  };
}

const ALL = "*";
/** Twice the time after which a fetcher retries a throttled partition, so no tokens are lost. */
const BURST_SECONDS = 0.2;
/** In-sync replicas may exceed the limit for any time. Beyond this, only the rate counts them. */
const DEBT_SECONDS_MAX = 1;
/** One response to a new replica has at most this many seconds' worth of the rate. */
const RESPONSE_SECONDS = 0.05;

export class Throttle {
  readonly #options: ThrottleOptions;
  readonly #account: UsageAccount;

  constructor(options: ThrottleOptions) {
    const { side, usage } = options;
    const kind = side === "leader" ? "LeaderReplication" : "FollowerReplication";
    this.#options = options;
    this.#account = new UsageAccount(usage, { kind, user: "", clientId: "" });
  }

  /** Whether the topic names this broker's replica of the partition. */
  covers({ partition, config }: Throttleable): boolean {
    const { nodeId, side } = this.#options;
    const replicas = side === "leader"
      ? config.leaderThrottledReplicas
      : config.followerThrottledReplicas;
    if (replicas.length === 0) return false;
    return replicas.includes(ALL) || replicas.includes(`${partition}:${nodeId}`);
  }

  /** Whether a partition is covered, and has to wait now. `unsentBytes` are not counted yet. */
  holdsBack(partition: Throttleable, unsentBytes = 0): boolean {
    if (!this.covers(partition)) return false;
    const { side, clock } = this.#options;
    const [limit, nowMs] = [this.#limit, clock.monotonic()];
    return this.#account.use(nowMs, ({ rate, bucket }) => {
      const perSecond = ((rate.total(nowMs) + unsentBytes) * 1000) / rate.spanMs(nowMs);
      return perSecond > limit || (side === "follower" && bucket.fill(nowMs) < 0);
    });
  }

  /** Limits a response, so that a single fetch cannot cause a burst. */
  get responseBytesMax(): number {
    const partitionBytesMax = this.#options.config().value("replica.fetch.max.bytes");
    return Math.max(partitionBytesMax, Math.floor(this.#limit * RESPONSE_SECONDS));
  }

  /** Counts bytes that a partition has sent or received. */
  moved(partition: Throttleable, bytes: number): void {
    if (bytes === 0 || !this.covers(partition)) return;
    const [limit, nowMs] = [this.#limit, this.#options.clock.monotonic()];
    this.#account.use(nowMs, ({ rate, bucket }) => {
      rate.add(bytes, nowMs);
      bucket.follow({ perSecond: limit, burstSeconds: BURST_SECONDS });
      bucket.take(Math.min(bytes, bucket.fill(nowMs) + limit * DEBT_SECONDS_MAX), nowMs);
    });
  }

  get #limit(): number {
    const { side, config } = this.#options;
    return config().value(`${side}.replication.throttled.rate`);
  }
}
