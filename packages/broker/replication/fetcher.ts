// Copies partitions that one other broker leads; `replication.ts` assigns them. It sends one Fetch
// after the other, each for all of its partitions.
//
// A partition that fails is left out for a while, longer each time. If its leader has a newer epoch
// than this broker knows, it is left out until the metadata tells of that epoch.

import {
  type Address,
  Fault,
  type NodeId,
  type PartitionRef,
  reason,
  sleep,
  type Timer,
} from "@odradek/base";
import { exponentialBackoff } from "@odradek/base/async/backoff";
import type { CommitWindow } from "@odradek/log/journal/commit_window";
import { cannotReach } from "@odradek/network";
import { type ErrorName, errorName } from "@odradek/protocol/errors";
import { Refusal } from "@odradek/protocol/refusal";
import { Malformed } from "@odradek/protocol/wire/malformed";
import { waitFor, Waiters } from "../calls/waiters.ts";
import type { Replica } from "../replica/replica.ts";
import { asFollower } from "../replica/writing/copy.ts";
import type { FetchSession } from "./fetch_session.ts";
import { type Followed, FollowedPartitions } from "./followed_partitions.ts";
import {
  type LeaderFetchResponse,
  LeaderLink,
  type LeaderOptions,
  type PartitionAnswer,
} from "./leader.ts";
import { carryOutAnswer, type FollowerWatch, isNear } from "./partition_answers.ts";
import type { Throttle } from "../replica/throttle.ts";

/** A follower has up to one fetcher of each kind for a leader: see `replication.ts`. */
export type FetcherKind = "regular" | "bulk" | "initial copy";

export interface ReplicaFetcherOptions extends LeaderOptions {
  readonly leader: NodeId;
  /** Returns where the leader listens for other brokers, according to the metadata. */
  readonly address: () => Address | undefined;
  /** May be that of a fetcher that has stopped. The leader then replaces its old session. */
  readonly session: FetchSession;
  readonly kind: FetcherKind;
  /** Called between two fetches, for a partition whose large response is written. */
  readonly fetchedBulk?: (partition: Replica) => void;
  /** Whether this broker is fenced, as it is while it opens its replicas. */
  readonly isFenced: () => boolean;
  readonly watch?: FollowerWatch | undefined;
  /** Limits how much this broker fetches. */
  readonly throttle: Throttle;
  /** Called when a disk of this broker has failed. */
  readonly failed: (partition: Replica, fault: Fault) => void;
  readonly warn: (message: string, error: unknown) => void;
  /** Logs what is normal when another broker stops. */
  readonly tell: (line: string) => void;
}

interface TakenResponse {
  /** The appends and truncations that have to wait for the disk. */
  readonly taking: readonly Promise<void>[];
  readonly answered: readonly Followed[];
}

const BACKOFF_MS = 20;
/** A leader that has returned records within this time is expected to have more at once. */
const BUSY_MS = 5;
/** Partitions often come several at a time. After so long one interruption serves them all. */
const INTERRUPT_MS = 5;
/** Spaces out fetches for which the leader reads the whole session. It exceeds their duration. */
const SPACING = { msPerPartition: 0.1, msMax: 500 } as const;
/** A partition has bulk traffic if one response has so many of its bytes. */
const BULK_BYTES = 256 * 1024;

export class ReplicaFetcher {
  readonly leader: NodeId;
  readonly kind: FetcherKind;
  readonly waiters = new Waiters();
  readonly #options: ReplicaFetcherOptions;
  readonly #partitions: FollowedPartitions;
  readonly #stopping = new AbortController();
  readonly #running: Promise<void>;
  #connection: LeaderLink | undefined;
  /** Whether the fetch in flight lacks a partition that was added since. */
  #isStale = false;
  #isFetching = false;
  /** Whether this is a bulk fetcher whose last response was large. */
  #hadBulk = false;
  #interruption: Timer | undefined;
  /** Set while the leader is busy: the window of the commit that waits for the next fetch. */
  #window: CommitWindow | undefined;

  constructor(options: ReplicaFetcherOptions) {
    const { clock, throttle, session } = options;
    this.#options = options;
    this.leader = options.leader;
    this.kind = options.kind;
    // The first request must be a full one, whatever an earlier fetcher has left in the session.
    session.failed();
    this.#partitions = new FollowedPartitions({ clock, throttle, session });
    this.#running = this.#run();
  }

  get isIdle(): boolean {
    return this.#partitions.size === 0;
  }

  /** Begins to copy a partition, or goes on in its new leader epoch. */
  follow(partition: Replica): void {
    if (!this.#partitions.add(partition)) return;
    // A fetch confirms all records below its offset, including those from the previous leader.
    const confirmed = (): Promise<void> | undefined => partition.log.untilConfirmed();
    const writing = asFollower(partition, partition.leaderEpoch, () => undefined);
    const syncing = writing?.then(confirmed) ?? confirmed();
    if (syncing === undefined) this.#fetchSoon();
    else this.#fetchAfter(syncing, this.#partitions.get(partition) as Followed);
  }

  #fetchAfter(work: Promise<void>, followed: Followed): void {
    followed.dueMs = Number.POSITIVE_INFINITY;
    this.#partitions.postpone(followed);
    void work
      .then(
        () => void (followed.dueMs = 0),
        (error: unknown) => this.#failed(followed, error),
      )
      .then(() => this.#fetchSoon());
  }

  #fetchSoon(): void {
    this.waiters.wake();
    this.#interrupt();
  }

  forget(partition: Replica): void {
    this.#partitions.remove(partition);
  }

  /** Names the partition in the next request, because the leader has to learn of a change. */
  tell(partition: PartitionRef): void {
    const followed = this.#partitions.get(partition);
    if (followed !== undefined) this.#partitions.name(followed);
  }

  /** Resolves when no fetch is in flight. */
  async stop(): Promise<void> {
    this.#stopping.abort(new Fault("in use", "The replica fetcher is stopping"));
    this.#connection?.destroy();
    await this.#running;
  }

  /** Ends a fetch that waits at the leader, so that the next one can name new partitions. */
  #interrupt(): void {
    if (!this.#isFetching || this.#isStale) return;
    // Megabytes may be on their way, and a new session would begin with the same partitions.
    if (this.#hadBulk) return;
    this.#isStale = true;
    // The session is lost with the connection, so the next fetch names all partitions.
    const delayMs = Math.max(INTERRUPT_MS, this.#spacingMs());
    this.#interruption = this.#options.clock.schedule(delayMs, () => this.#connection?.destroy());
  }

  #spacingMs(): number {
    return Math.min(SPACING.msMax, this.#options.session.size * SPACING.msPerPartition);
  }

  async #run(): Promise<void> {
    const { signal } = this.#stopping;
    let failures = 0;
    while (!signal.aborted) {
      if (!this.#partitions.isDue) {
        await this.#untilDue();
        continue;
      }
      try {
        await this.#fetch();
        failures = 0;
        // A fenced broker is in no ISR. No write waits for it, and the leader reads all of its
        // partitions for each fetch.
        if (this.#spacingMs() > INTERRUPT_MS && this.#options.isFenced()) {
          await sleep(this.#options.clock, this.#spacingMs(), signal).catch(() => undefined);
        }
      } catch (error) {
        if (!(error instanceof Fault || error instanceof Malformed)) throw error;
        if (signal.aborted) return;
        if (this.#isStale) continue;
        this.#connection?.destroy();
        this.#hadBulk = false;
        this.#partitions.forgetLags();
        if (failures++ === 0) {
          this.#options.tell(`Cannot fetch from broker ${this.leader}: ${reason(error)}`);
        }
        // Rejects only when the fetcher is to stop.
        await sleep(this.#options.clock, this.#backoff(failures), signal).catch(() => undefined);
      }
    }
  }

  async #untilDue(): Promise<void> {
    const { clock } = this.#options;
    const { signal } = this.#stopping;
    const isReady = (): boolean => this.#partitions.isDue;
    const timeoutMs = this.#partitions.nextDueInMs;
    await waitFor({ waitables: [this], isReady, timeoutMs, clock, signal });
  }

  async #fetch(): Promise<void> {
    const { session, throttle, clock } = this.#options;
    const window = this.#window;
    const commit = window?.expectFetch();
    const beganMs = clock.monotonic();
    this.#window = undefined;
    this.#isStale = false;
    this.#isFetching = true;
    let leader: LeaderLink;
    let answer: LeaderFetchResponse | undefined;
    try {
      leader = this.#connection?.isOpen ? this.#connection : await this.#connect();
      if (this.#isStale) return;
      const named = this.#partitions.takeNamed();
      if (named.length === 0 && !session.isOpen) return;
      for (const one of named) one.fetchOffset = one.partition.log.endOffset;
      const waitMsMax = this.#partitions.nextDueInMs;
      const bytesMax = this.kind === "initial copy" ? throttle.responseBytesMax : Infinity;
      const isBulk = this.kind === "bulk";
      answer = await leader.fetch(named, { session, waitMsMax, bytesMax, isBulk });
    } finally {
      if (commit !== undefined) window?.fetchReturned(commit);
      this.#isFetching = false;
      this.#interruption?.cancel();
      this.#interruption = undefined;
    }
    this.#isStale = false;
    if (answer === undefined) return;
    const isBusy = this.kind === "regular" && clock.monotonic() - beganMs < BUSY_MS;
    const { taking, answered } = this.#takeAll(leader, answer);
    this.#hadBulk = this.kind === "bulk" && answered.some(({ hasBulk }) => hasBulk);
    if (taking.length > 0) await Promise.all(taking);
    leader.letGo();
    // The next fetch confirms these records. One commit of the journal usually covers all of them.
    for (const followed of answered) {
      if (followed.hasBulk) {
        this.#options.fetchedBulk?.(followed.partition);
        // If it has moved, the other fetcher waits for its sync.
        if (this.#partitions.get(followed.partition) === undefined) continue;
      }
      const { log } = followed.partition;
      const syncing = log.untilConfirmed();
      if (syncing === undefined) continue;
      if (isBusy) this.#window = log.commitWindow;
      await syncing.catch((error) => this.#failed(followed, error));
    }
  }

  async #connect(): Promise<LeaderLink> {
    const { address: find, leader } = this.#options;
    const address = find();
    if (address === undefined) {
      throw new Fault("network", `Broker ${leader} has no registered inter-broker endpoint`);
    }
    try {
      const { signal } = this.#stopping;
      this.#connection = await LeaderLink.reach(this.#options, { ...address, id: leader }, signal);
    } catch (error) {
      throw cannotReach(address, error);
    }
    return this.#connection;
  }

  /** Appends the records of a response. */
  #takeAll(leader: LeaderLink, { responses }: LeaderFetchResponse): TakenResponse {
    const taking: Promise<void>[] = [];
    const answered: Followed[] = [];
    const source = { leader, bytesMax: this.#options.config().value("replica.fetch.max.bytes") };
    for (const { topicId, partitions } of responses) {
      for (const answer of partitions) {
        const followed = this.#partitions.get({ topicId, partition: answer.partitionIndex });
        // The answer is for an earlier epoch if the partition was not fetched since `follow`.
        if (followed?.fetchOffset === undefined) continue;
        this.#partitions.name(followed);
        answered.push(followed);
        const taken = this.#take(source, followed, answer);
        if (taken !== undefined) taking.push(taken);
      }
    }
    return { taking, answered };
  }

  /** Returns undefined if nothing has to wait. */
  #take(
    { leader, bytesMax }: { readonly leader: LeaderLink; readonly bytesMax: number },
    followed: Followed,
    answer: PartitionAnswer,
  ): Promise<void> | undefined {
    const { partition } = followed;
    if (partition.tiering && errorName(answer.errorCode) === "OFFSET_MOVED_TO_TIERED_STORAGE") {
      // The other partitions must not wait for the store.
      this.#fetchAfter(partition.tiering.rebuild(followed.leaderEpoch), followed);
      return undefined;
    }
    const taken = (): void => {
      followed.isNear = isNear(partition, answer, bytesMax);
      followed.failures = 0;
    };
    const failed = (error: unknown): void => this.#failed(followed, error);
    const sizeBytes = answer.records?.length ?? 0;
    followed.hasBulk = sizeBytes >= BULK_BYTES;
    this.#options.throttle.moved(partition, sizeBytes);
    try {
      const fetcher = { leader, watch: this.#options.watch, partitions: this.#partitions };
      const carriedOut = carryOutAnswer(followed, answer, fetcher);
      if (carriedOut !== undefined) return carriedOut.then(taken).catch(failed);
      taken();
    } catch (error) {
      failed(error);
    }
    return undefined;
  }

  #failed(followed: Followed, error: unknown): void {
    const { partition, leaderEpoch } = followed;
    const isExpected =
      error instanceof Refusal || error instanceof Fault || error instanceof Malformed;
    if (!isExpected) throw error;
    const { clock, failed, warn } = this.#options;
    if (this.#partitions.get(partition) === followed) partition.forgetLag();
    const isPassing = error instanceof Refusal && PASSING.has(error.error);
    if (followed.failures++ === 0 && !isPassing) {
      const what = `Cannot replicate ${partition.topic}-${partition.partition}`;
      warn(`${what}: ${reason(error)}`, error);
    }
    if (error instanceof Fault) {
      failed(partition, error);
      // Within a session, the leader would not repeat a log start offset that it has sent.
      if (error.kind !== "corrupt") this.#partitions.endSession();
    }
    // The leader has a newer epoch, and the metadata with it is on its way here.
    const isOld =
      error instanceof Refusal &&
      error.error === "FENCED_LEADER_EPOCH" &&
      partition.leaderEpoch === leaderEpoch;
    followed.dueMs = isOld
      ? Number.POSITIVE_INFINITY
      : clock.monotonic() + this.#backoff(followed.failures);
    this.#partitions.postpone(followed);
  }

  #backoff(failures: number): number {
    const most = this.#options.config().value("replica.fetch.backoff.ms");
    return exponentialBackoff(Math.min(failures, 10), BACKOFF_MS, most);
  }
}

/** Errors that end by themselves when new metadata has reached all brokers. */
const PASSING = new Set<ErrorName>([
  "NOT_LEADER_OR_FOLLOWER",
  "UNKNOWN_LEADER_EPOCH",
  "FENCED_LEADER_EPOCH",
  "UNKNOWN_TOPIC_ID",
  "UNKNOWN_TOPIC_OR_PARTITION",
  "INCONSISTENT_TOPIC_ID",
]);
