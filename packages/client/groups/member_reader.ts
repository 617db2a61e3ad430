// Waits for the records of a member. Rebalances and commits take place here, when the program asks
// for more: all earlier records are processed by then, so that their offsets can be committed and
// their partitions given up.

import { Fault } from "@odradek/base";
import type { Connections } from "../cluster/connections.ts";
import type { Chunk } from "../consumer/chunk.ts";
import type { Fetcher } from "../consumer/fetcher.ts";
import { SubscribedTopics, type TopicSelection } from "../consumer/subscribed_topics.ts";
import { checkTopics } from "../settings.ts";
import type { Commits } from "./commits.ts";
import type { Handling } from "./handling.ts";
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
    if (cluster.clock.monotonic() >= this.#breathDueMs) await this.#breathe();
    signal.throwIfAborted();
    await rebalancing.settle(this.#topics as SubscribedTopics, signal);
    if (cluster.clock.monotonic() >= commits.dueMs) await commits.inPassing();
  }

  /** The next records; undefined: there are none yet, or something else was due first. */
  async next(signal: AbortSignal): Promise<Chunk | undefined> {
    const { cluster, commits, fetcher } = this.#options;
    const { clock } = cluster;
    if (this.isSomethingDue(clock.monotonic(), signal)) await this.attend(signal);
    const ready = fetcher.take();
    if (ready !== undefined) return ready;
    if (this.isSomethingDue(clock.monotonic(), signal)) return undefined;
    // Topics are only looked for when the member takes a breath.
    const lookMs = Math.max(this.#topics?.dueMs ?? 0, this.#breathDueMs);
    await fetcher.wait(signal, Math.min(commits.dueMs, lookMs));
    return undefined;
  }

  /** Records that lie ready, and a program that never waits, would keep all timers from running. */
  async #breathe(): Promise<void> {
    const { cluster, membership } = this.#options;
    const { clock } = cluster;
    await new Promise<void>((resolve) => clock.soon(resolve));
    const topics = this.#topics as SubscribedTopics;
    if (clock.monotonic() >= topics.dueMs && (await topics.haveChanged())) membership.rejoin();
    this.#breathDueMs = clock.monotonic() + BREATH_MS;
  }
}
