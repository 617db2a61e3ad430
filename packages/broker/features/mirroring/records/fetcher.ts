// Fetches from one broker of a source, for some of the mirrored partitions that it leads there. It
// holds one response at a time, so its memory does not depend on the lag.

import { ZERO_UUID } from "@odradek/base";
import { runAtMost } from "@odradek/base/async/at_most";
import type { MirrorLink } from "@odradek/metadata/mirroring/state";
import type { SpareBuffers } from "@odradek/network/incoming/spare_buffers";
import { Refusal } from "@odradek/protocol/refusal";
import { Malformed } from "@odradek/protocol/wire/malformed";
import { waitFor } from "../../../calls/waiters.ts";
import { delay, type MirrorContext } from "../context.ts";
import type { SourceConnection } from "../source/connection.ts";
import type { SourcePartition, SourcePosition } from "../source/partitions.ts";
import type { SourceCluster } from "../source/source_cluster.ts";
import { SourceSession } from "../source/source_session.ts";
import type { TopicIdCheck } from "../source/topic_ids.ts";
import type { FetchSizes } from "./fetch_sizes.ts";
import type { MirrorLeader } from "./mirror_leader.ts";
import type { LinkRateLimit } from "./rate_limit.ts";

export interface SourceFetcherOptions {
  readonly cluster: SourceCluster;
  readonly brokerId: number;
  readonly spares: SpareBuffers;
  readonly topicIds: TopicIdCheck;
  readonly sizes: FetchSizes;
  readonly failed: (leader: MirrorLeader, error: unknown) => void;
  readonly rate: LinkRateLimit;
}

interface Position extends SourcePosition {
  readonly leader: MirrorLeader;
}

/** A full response has records of at least this many partitions, if that many lag. */
const PARTITIONS_PER_RESPONSE = 4;
const WAIT_MS = 500;
/** Kafka visits every partition of a session for each fetch, so a large one waits longer. */
const WAIT_MS_PER_PARTITION = 5;
export const FETCH_WAIT_MS_MAX = 2000;
/** How long partitions with slow followers and the other partitions may delay each other. */
const SHORT_WAIT_MS = 50;
/** Each may hold a refetched batch. */
const CONCURRENT_PARTITIONS = 32;

export class SourceFetcher {
  readonly #context: MirrorContext;
  readonly #options: SourceFetcherOptions;
  #connection: SourceConnection | undefined;
  #session: SourceSession | undefined;
  /** A partition leaves this fetcher when its `source` changes. */
  readonly #sources = new Map<MirrorLeader, SourcePartition>();
  /** When each partition last got records, so that the others come first in a full response. */
  readonly #servedMs = new WeakMap<MirrorLeader, number>();

  constructor(context: MirrorContext, options: SourceFetcherOptions) {
    this.#context = context;
    this.#options = options;
  }

  get size(): number {
    return this.#sources.size;
  }

  add(leader: MirrorLeader, source: SourcePartition): void {
    leader.source = source;
    this.#sources.set(leader, source);
  }

  /** Resolves when no partition is left, the link is paused, or the connection fails. */
  async run(): Promise<void> {
    const { cluster, brokerId, spares, failed } = this.#options;
    try {
      this.#connection = await cluster.connect(brokerId, spares);
      this.#session = new SourceSession(this.#connection, this.#context.clock);
      for (let { link } = cluster; link?.isPaused === false; { link } = cluster) {
        const leaders = this.#assigned();
        if (leaders.length === 0 || this.#context.signal.aborted) break;
        await this.#round(link, leaders);
      }
    } catch (error) {
      for (const leader of this.#assigned()) failed(leader, error);
    }
  }

  /** The next connection must verify the partitions again. */
  close(): void {
    this.#connection?.peer.destroy();
    this.#options.sizes.release(this);
    for (const leader of this.#assigned()) leader.source = undefined;
  }

  #assigned(): MirrorLeader[] {
    for (const [leader, source] of this.#sources) {
      if (!leader.isActive) leader.source = undefined;
      if (leader.source !== source) this.#sources.delete(leader);
    }
    return [...this.#sources.keys()];
  }

  async #round(link: MirrorLink, leaders: readonly MirrorLeader[]): Promise<void> {
    const { clock, signal } = this.#context;
    const behind = leaders.filter(({ isReplicated }) => !isReplicated);
    const waitables = behind.map(({ partition }) => partition);
    const isReady = (): boolean => behind.every(({ isReplicated }) => isReplicated);
    await waitFor({ waitables, isReady, timeoutMs: SHORT_WAIT_MS, clock, signal });
    const positions = leaders.flatMap((leader) => this.#positionOf(leader) ?? []);
    if (positions.length === 0) return await delay(this.#context, SHORT_WAIT_MS);
    const servedMs = ({ leader }: Position): number => this.#servedMs.get(leader) ?? 0;
    positions.sort((a, b) => servedMs(a) - servedMs(b));
    for (const { leader } of positions) leader.isFetching = true;
    const longWaitMs = Math.min(FETCH_WAIT_MS_MAX, positions.length * WAIT_MS_PER_PARTITION);
    const maxWaitMs =
      positions.length < leaders.length ? SHORT_WAIT_MS : Math.max(WAIT_MS, longWaitMs);
    const startMs = clock.monotonic();
    const bytes = await this.#fetch(link, positions, maxWaitMs).finally(() => {
      for (const { leader } of positions) leader.isFetching = false;
    });
    // A source that responds at once without records must not cause a busy loop.
    const idleMs = startMs + SHORT_WAIT_MS - clock.monotonic();
    if (bytes > 0) await this.#throttle(bytes);
    else if (idleMs > 0) await delay(this.#context, idleMs);
  }

  /** It does not wait for what other fetchers add meanwhile, which could starve this one. */
  async #throttle(bytes: number): Promise<void> {
    const [{ rate }, { signal }] = [this.#options, this.#context];
    rate.charge(bytes);
    for (let ms = rate.waitMs(); ms > 0 && !signal.aborted;) {
      await delay(this.#context, Math.min(ms, WAIT_MS));
      ms = Math.min(ms - WAIT_MS, rate.waitMs());
    }
  }

  #positionOf(leader: MirrorLeader): Position | undefined {
    const { source, isFetching, isReplicated, fetchOffset: offset } = leader;
    if (!source || source !== this.#sources.get(leader) || isFetching) return undefined;
    try {
      leader.local.checkWritable();
      return isReplicated ? { leader, source, offset } : undefined;
    } catch (error) {
      this.#options.failed(leader, error);
      return undefined;
    }
  }

  async #fetch(
    link: MirrorLink,
    positions: readonly Position[],
    maxWaitMs: number,
  ): Promise<number> {
    const [{ cluster, failed, sizes, topicIds }, { clock }] = [this.#options, this.#context];
    const connection = this.#connection as SourceConnection;
    const maxBytes = Math.min(sizes.maxBytes(this), link.settings.bytesPerSecond || Infinity);
    const lagging = positions.filter(({ leader }) => leader.hasBacklog).length;
    const partitionMaxBytes = Math.ceil(maxBytes / Math.min(lagging || 1, PARTITIONS_PER_RESPONSE));
    const sentMs = clock.monotonic();
    const limits = { maxBytes, partitionMaxBytes, maxWaitMs };
    const fetched = await (this.#session as SourceSession).fetch(positions, limits);
    const durationMs = clock.monotonic() - sentMs;
    const ids = fetched.isByName ? await topicIds.after(positions, fetched) : undefined;
    const isEmpty = fetched.partitions.every((one) => !one?.records?.length);
    const round = { cluster, link, sentMs, hasSpace: isEmpty && !fetched.isThrottled };
    let totalBytes = 0;
    const tasks = positions.map(({ leader, source }, i) => async () => {
      const isCurrent = leader.isActive && leader.source === source && !cluster.link?.isPaused;
      const response = fetched.partitions[i];
      if (!isCurrent || (response === undefined && fetched.isThrottled)) return;
      try {
        if (response === undefined) throw new Malformed("The source's response omits it");
        const isIdentified = source.topicId !== ZERO_UUID;
        const needsId = ids !== undefined && isIdentified && response.records?.length;
        if (needsId && ids.get(source.topic) !== source.topicId) {
          throw new Refusal("UNKNOWN_TOPIC_ID", "The source's leader no longer has the topic's id");
        }
        const bytes = await leader.receive(response, { ...round, source, isIdentified });
        // A request lists a topic at its first partition, so an idle one must not stay in front.
        const isServed = bytes > 0 || leader.fetchOffset >= response.highWatermark;
        if (isServed) this.#servedMs.set(leader, sentMs);
        totalBytes += bytes;
      } catch (error) {
        failed(leader, error);
      }
    });
    await runAtMost(CONCURRENT_PARTITIONS, tasks);
    connection.peer.letGo();
    sizes.received(this, totalBytes, durationMs);
    return totalBytes;
  }
}
