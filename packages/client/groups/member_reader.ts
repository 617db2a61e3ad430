// Waits for the records of a member. Rebalances and commits take place here, when the program asks
// for more: all earlier records are processed by then, so that their offsets can be committed and
// their partitions given up.

import { Fault, unlessAborted } from "@odradek/base";
import type { Connections } from "../cluster/connections.ts";
import type { Chunk } from "../consumer/chunk.ts";
import type { Fetcher } from "../consumer/fetcher.ts";
import { SubscribedTopics, type TopicSelection } from "../consumer/subscribed_topics.ts";
import { checkTopics } from "../settings.ts";
import { type Commits, IDLE_INTERVAL_MS_MIN } from "./commits.ts";
import type { ConcurrentHandlers, Handling } from "./handling.ts";
import type { Membership } from "./membership.ts";
import type { Rebalancing } from "./rebalancing.ts";

export interface MemberReaderOptions {
  readonly cluster: Connections;
  readonly fetcher: Fetcher;
  readonly membership: Membership;
  readonly rebalancing: Rebalancing;
  readonly commits: Commits;
  readonly handling: Handling;
}

/** The longest that timers wait for a program that never does. */
const BREATH_MS = 500;

export class MemberReader {
  readonly #options: MemberReaderOptions;
  #topics: SubscribedTopics | undefined;
  #isReading = false;
  #hasFailed = false;
  /** Monotonic ms at which heartbeats and other timers get their turn. */
  #breathDueMs = 0;

  constructor(options: MemberReaderOptions) {
    this.#options = options;
  }

  /** Throws Fault "configuration" for an invalid topic, and before `end` has followed the last. */
  begin(topic: TopicSelection): void {
    if (this.#isReading) {
      const why = "This GroupConsumer is already consuming: create another one for a second loop";
      throw new Fault("configuration", why);
    }
    checkTopics(topic);
    const { cluster, membership, rebalancing } = this.#options;
    const before = this.#topics;
    this.#topics = new SubscribedTopics(cluster, topic);
    this.#isReading = true;
    this.#hasFailed = false;
    if (before === undefined) return;
    // The last loop may have ended within what was fetched.
    rebalancing.readOn();
    if (!before.isOf(topic)) membership.rejoin();
  }

  /** Notes the error that ends a loop, and returns it. */
  failed(error: unknown): unknown {
    this.#hasFailed = true;
    return error;
  }

  get hasFailed(): boolean {
    return this.#hasFailed;
  }

  /** The program reads no more for now. The member keeps its partitions for a while. */
  end(): void {
    const { cluster, handling } = this.#options;
    this.#isReading = false;
    handling.isDelivered = false;
    handling.begin(cluster.clock.monotonic(), handling.place);
  }

  get isReading(): boolean {
    return this.#isReading;
  }

  /** Has `next` return, since there is something else to be done first. */
  interrupt(): void {
    this.#options.fetcher.interrupt();
  }

  /** Whether to join or commit before the next record. Called for each, so it must be cheap. */
  isSomethingDue(nowMs: number, signal: AbortSignal): boolean {
    const { rebalancing, commits } = this.#options;
    const isTime = nowMs >= this.#breathDueMs || nowMs >= commits.dueMs;
    return isTime || signal.aborted || rebalancing.isDue;
  }

  /** Joins and commits, if that is due. Partitions may be gone or assigned anew afterwards. */
  async attend(signal: AbortSignal): Promise<void> {
    const { cluster, handling, rebalancing, commits } = this.#options;
    handling.end();
    if (cluster.clock.monotonic() >= this.#breathDueMs) await this.#breathe(signal);
    // The response to the commit may show that the member has lost its partitions.
    do {
      signal.throwIfAborted();
      if (rebalancing.isDue) {
        const settling = rebalancing.settle(this.#topics as SubscribedTopics, signal);
        const { handlers } = handling;
        await (handlers === undefined ? settling : this.#feedDuring(settling, handlers, signal));
      }
      if (cluster.clock.monotonic() >= commits.dueMs) {
        await unlessAborted(commits.inPassing(), signal);
      }
    } while (rebalancing.isDue);
  }

  /** Keeps fetching and committing the partitions that the member retains during a rebalance. */
  async #feedDuring(
    settling: Promise<void>,
    handlers: ConcurrentHandlers,
    signal: AbortSignal,
  ): Promise<void> {
    const { cluster, commits, fetcher, rebalancing } = this.#options;
    let isSettled = false;
    const settled = (): void => {
      isSettled = true;
      this.interrupt();
    };
    settling.then(settled, settled);
    try {
      while (!isSettled && !signal.aborted) {
        const chunk = rebalancing.mayDeliver ? fetcher.take() : undefined;
        if (chunk !== undefined) handlers.take(chunk);
        else if (cluster.clock.monotonic() < commits.dueMs)
          await fetcher.wait(signal, commits.dueMs);
        else await unlessAborted(commits.inPassing(), signal);
      }
    } finally {
      await settling;
    }
  }

  /** The next records for a loop; undefined: call it again. `run` gets them by `take`. */
  async next(signal: AbortSignal): Promise<Chunk | undefined> {
    const { cluster, commits, fetcher, handling, rebalancing } = this.#options;
    const { clock } = cluster;
    if (this.isSomethingDue(clock.monotonic(), signal)) await this.attend(signal);
    const ready = fetcher.take();
    if (ready !== undefined) {
      // The handlers take it synchronously, so that no seek or loss can come in between.
      handling.handlers?.take(ready);
      return handling.handlers === undefined ? ready : undefined;
    }
    const nowMs = clock.monotonic();
    if (nowMs >= this.#breathDueMs || signal.aborted || rebalancing.isDue) return undefined;
    // Only waiting sends fetches, so a commit that is due again must not prevent it.
    const commitMs = Math.max(commits.dueMs, nowMs + IDLE_INTERVAL_MS_MIN);
    // The subscribed topics are checked only in `#breathe`.
    const lookMs = Math.max(this.#topics?.dueMs ?? 0, this.#breathDueMs);
    await fetcher.wait(signal, Math.min(commitMs, lookMs));
    return undefined;
  }

  /** Records that lie ready, and a program that never waits, would keep all timers from running. */
  async #breathe(signal: AbortSignal): Promise<void> {
    const { cluster, membership } = this.#options;
    const { clock } = cluster;
    await new Promise<void>((resolve) => clock.soon(resolve));
    const topics = this.#topics as SubscribedTopics;
    const isDue = clock.monotonic() >= topics.dueMs;
    if (isDue && (await unlessAborted(topics.haveChanged(), signal))) membership.rejoin();
    this.#breathDueMs = clock.monotonic() + BREATH_MS;
  }
}
