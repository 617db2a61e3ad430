// Sends what partitions have gathered as soon as it may leave, one request per leader for several
// partitions.

import { Fault, type Timer } from "@odradek/base";
import type { Connections } from "../cluster/connections.ts";
import type { Link } from "../cluster/link.ts";
import type { ClusterView } from "../cluster/view.ts";
import { BrokerRefused, mayRetry } from "../refused.ts";
import { initProducerId, type ProducerIdentity } from "./identity.ts";
import { BatchOutcomes, type SentBatch } from "./outcomes.ts";
import type { PartitionQueue } from "./partition_queue.ts";
import type { PendingBatch } from "./pending_batch.ts";
import { Preparations } from "./preparations.ts";
import type { ProduceSettings } from "./produce_request.ts";
import { Queues } from "./queues.ts";
import { ProduceRequests } from "./requests.ts";
import { notWritten } from "./sending/not_written.ts";
import type { SendBuffer } from "./sending/send_buffer.ts";
import type { BatchTransaction } from "./batch_transaction.ts";

export interface SenderOptions extends ProduceSettings {
  readonly buffer: SendBuffer;
  /** "where allowed": not where brokers refuse the client a producer id. */
  readonly isIdempotent: boolean | "where allowed";
  readonly lingerMs: number;
  readonly batchBytesMax: number;
  readonly requestBytesMax: number;
  /** Requests that may be in flight on a connection. */
  readonly inFlightMax: number;
  /** Ms from the first record of a batch to its answer, with all tries. */
  readonly deliveryTimeoutMs: number;
  /** When a waiting batch is given up, in monotonic ms. Default: by `deliveryTimeoutMs`. */
  readonly lateAtMs?: (batch: PendingBatch) => number;
}

export class Sender {
  readonly #cluster: Connections;
  readonly #options: SenderOptions;
  readonly #queues: Queues;
  readonly #preparations: Preparations;
  readonly #outcomes: BatchOutcomes;
  readonly #requests: ProduceRequests;
  #identity: ProducerIdentity | undefined;
  /** Batches have sequences. */
  #isIdempotent: boolean;
  /** The transaction that batches belong to; undefined: none. */
  #transaction: BatchTransaction | undefined;
  /** Why the transaction cannot commit. */
  #spoiledBy: Error | undefined;
  /** The metadata of the last look. */
  #view: ClusterView | undefined;
  #flushes = 0;
  #isWoken = false;
  #timer: Timer | undefined;
  #isClosed = false;

  constructor(cluster: Connections, options: SenderOptions) {
    this.#cluster = cluster;
    this.#options = options;
    this.#isIdempotent = options.isIdempotent !== false;
    this.#queues = new Queues(options);
    const {
      clock,
      random,
      settings: { retryBackoff: backoff },
    } = cluster;
    this.#preparations = new Preparations({ clock, random, backoff, wake: () => this.wake() });
    this.#outcomes = new BatchOutcomes(cluster, {
      lost: (producerId) => {
        if (producerId === this.#identity?.producerId) this.#identity = undefined;
      },
      gaveUp: (error) => this.#spoil(error),
    });
    this.#requests = new ProduceRequests(cluster, options, {
      outcomes: this.#outcomes,
      ended: () => this.wake(),
    });
  }

  /** Writes what follows in a transaction, under its identity. */
  begin(transaction: BatchTransaction): void {
    this.#transaction = transaction;
    this.#identity = transaction.identity;
    this.#spoiledBy = undefined;
  }

  /** Gives up what is not in flight, or comes back unwritten, until the next `begin`. */
  halt(error: Error): void {
    this.#spoil(error);
    this.#abandon();
  }

  /** The queue of a partition, to append to. */
  queue(topic: string, partition: number): PartitionQueue {
    const queue = this.#queues.of(topic, partition);
    queue.topicId = this.#cluster.view.topics.get(topic)?.topicId;
    return queue;
  }

  /** Looks soon at what may be sent. What is appended in the same turn leaves together. */
  wake(): void {
    if (this.#isWoken || this.#isClosed) return;
    this.#isWoken = true;
    // Jest's fake timers stop `queueMicrotask`, but not promises.
    void Promise.resolve().then(() => {
      this.#isWoken = false;
      if (!this.#isClosed) this.#pump(this.#cluster.clock.monotonic());
    });
  }

  /** Resolves when all current batches have been answered or given up. */
  async flush(): Promise<void> {
    const queues = this.#queues.busy();
    const batches = queues.flatMap((queue) => queue.batches);
    this.#flushes++;
    for (const queue of queues) queue.seal();
    this.wake();
    await Promise.all(batches.map(({ settled }) => settled));
    this.#flushes--;
  }

  /** Gives up what has not been answered. */
  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    const cause = new Fault("network", "The producer is closed");
    for (const queue of this.#queues.busy()) {
      for (const batch of queue.batches) batch.reject(cause);
    }
  }

  #pump(now: number): void {
    if (this.#spoiledBy !== undefined) return this.#abandon();
    const queues = this.#queues.busy();
    this.#giveUpLate(queues, now);
    this.#forget();
    const ready = queues.filter((queue) => this.#isReady(queue, now));
    for (const { topic } of ready) this.#cluster.use(topic);
    if (ready.length > 0 && this.#isPrepared(ready)) {
      const byLeader = Map.groupBy(this.#admitted(ready), (queue) => this.#leaderOf(queue));
      for (const [leader, queues] of byLeader) {
        if (leader === undefined) this.#seekLeaders(queues, now);
        else this.#serve(leader, queues);
      }
    }
    this.#schedule(queues, now);
  }

  /** Drops, along with the metadata, queues of topics that were not used for a while. */
  #forget(): void {
    const { view } = this.#cluster;
    if (view === this.#view) return;
    this.#view = view;
    // The sequences of a transactional producer go on in its next transaction.
    if (this.#transaction !== undefined) return;
    if (this.#queues.forget((topic) => view.topics.has(topic))) this.#identity = undefined;
  }

  #isReady(queue: PartitionQueue, now: number): boolean {
    const { first } = queue;
    if (first === undefined || first.isPacking || now < queue.retryAtMs) return false;
    const { buffer, lingerMs } = this.#options;
    // Batches cannot become full while the buffer is.
    const isPressed = this.#flushes > 0 || buffer.isAwaited;
    return queue.isFirstFull || isPressed || now >= first.createdMs + lingerMs;
  }

  /** Whether there is a producer id, if one is needed. Asks for what is missing or not fresh. */
  #isPrepared(queues: readonly PartitionQueue[]): boolean {
    const cluster = this.#cluster;
    if (!cluster.isFresh) this.#prepare("metadata", queues, () => cluster.refresh());
    if (!this.#isIdempotent || this.#transaction !== undefined) return true;
    if (queues.some(({ isSpent }) => isSpent)) this.#identity = undefined;
    if (this.#identity !== undefined) return true;
    this.#prepare("identity", queues, () => this.#identify());
    return false;
  }

  async #identify(): Promise<void> {
    try {
      this.#identity = await initProducerId(this.#cluster);
    } catch (error) {
      const isRefused = error instanceof BrokerRefused && !error.isRetriable;
      if (this.#options.isIdempotent !== "where allowed" || !isRefused) throw error;
      this.#isIdempotent = false;
    }
  }

  /** The queues that may write. Partitions that the transaction lacks are added to it. */
  #admitted(queues: readonly PartitionQueue[]): readonly PartitionQueue[] {
    const transaction = this.#transaction;
    if (transaction === undefined) return queues;
    const missing = queues.filter((queue) => !transaction.has(queue));
    if (missing.length === 0) return queues;
    this.#prepare("transaction", missing, () => transaction.add(missing));
    return queues.filter((queue) => transaction.has(queue));
  }

  #leaderOf({ topic, partition, awaitsMetadata }: PartitionQueue): number | undefined {
    if (awaitsMetadata && !this.#cluster.isFresh) return undefined;
    return this.#cluster.view.topics.get(topic)?.partitions[partition]?.leader;
  }

  #seekLeaders(queues: readonly PartitionQueue[], now: number): void {
    if (!this.#cluster.isFresh) return;
    // What is known is new, and still there is no leader.
    for (const queue of queues) {
      if (isRemoved(queue, this.#cluster.view)) {
        const why = "The topic was recreated without this partition. Send the record again";
        const error = new BrokerRefused("UNKNOWN_TOPIC_OR_PARTITION", why);
        while (queue.first !== undefined) this.#giveUp(queue, queue.first, error);
        continue;
      }
      const refusal =
        this.#cluster.view.refusals.get(queue.topic) ?? new BrokerRefused("LEADER_NOT_AVAILABLE");
      if (queue.first !== undefined) queue.first.lastFailure = refusal;
      this.#cluster.noteFailure(refusal);
      this.#outcomes.pause(queue, now, refusal);
    }
  }

  /** Sends to a leader what may go; connects to it first if need be. */
  #serve(leader: number, queues: readonly PartitionQueue[]): void {
    for (const queue of queues) queue.awaitsMetadata = false;
    const link = this.#cluster.currentLink(leader);
    if (link === undefined) {
      this.#prepare(`node ${leader}`, queues, () => this.#cluster.link({ node: leader }));
      return;
    }
    const now = this.#cluster.clock.monotonic();
    while (this.#requests.hasRoom(link)) {
      const sent = this.#gather(
        link,
        queues.filter((queue) => this.#isReady(queue, now)),
      );
      if (sent.length === 0) return;
      this.#requests.send(link, sent, this.#transaction);
    }
  }

  /** Takes one batch of each partition that may send, within the size of a request. */
  #gather(link: Link, queues: readonly PartitionQueue[]): SentBatch[] {
    const sent: SentBatch[] = [];
    let bytes = 0;
    for (const queue of queues) {
      queue.dropCancelled();
      const size = queue.first?.sizeBytes ?? 0;
      const fits = sent.length === 0 || bytes + size <= this.#options.requestBytesMax;
      if (!fits || !queue.maySend(link, this.#identity)) continue;
      sent.push({ queue, batch: queue.take(link, this.#identity) });
      bytes += size;
    }
    return sent;
  }

  #prepare(name: string, queues: readonly PartitionQueue[], action: () => Promise<unknown>): void {
    this.#preparations.begin(name, action, (error) => {
      this.#cluster.noteFailure(error);
      for (const queue of queues) {
        const { first } = queue;
        if (first === undefined) continue;
        first.lastFailure = error;
        if (!mayRetry(error)) this.#giveUp(queue, first, error);
      }
      // The time at which they are late may depend on it.
      if (this.#options.lateAtMs !== undefined) this.wake();
    });
  }

  #giveUpLate(queues: readonly PartitionQueue[], now: number): void {
    for (const queue of queues) {
      this.#expireSent(queue, now);
      for (let { first } = queue; first !== undefined; { first } = queue) {
        if (now < this.#lateAtMs(first)) break;
        const error = first.lastFailure ?? late(first, this.#options.deliveryTimeoutMs);
        this.#giveUp(queue, first, error);
      }
    }
  }

  /** The batches keep their place in the queue, because their responses decide the sequences. */
  #expireSent(queue: PartitionQueue, now: number): void {
    while (now >= this.#sentLateAtMs(queue)) {
      const batch = queue.firstSent as PendingBatch;
      const error = late(batch, this.#options.deliveryTimeoutMs);
      this.#cluster.meter.gaveUp(batch);
      batch.expire(error);
      this.#spoil(error);
    }
  }

  #sentLateAtMs({ firstSent }: PartitionQueue): number {
    return (firstSent?.createdMs ?? Number.POSITIVE_INFINITY) + this.#options.deliveryTimeoutMs;
  }

  #lateAtMs(batch: PendingBatch): number {
    const { lateAtMs, deliveryTimeoutMs } = this.#options;
    return lateAtMs?.(batch) ?? batch.createdMs + deliveryTimeoutMs;
  }

  #giveUp(queue: PartitionQueue, batch: PendingBatch, error: Error): void {
    if (!batch.isSettled) this.#cluster.meter.gaveUp(batch);
    batch.reject(notWritten(batch, error));
    queue.givenUp(batch);
    this.#spoil(error);
  }

  /** A transaction without one of its batches cannot commit, so the others need not be written. */
  #spoil(error: Error): void {
    if (this.#transaction === undefined) return;
    this.#spoiledBy ??= error;
    this.wake();
  }

  #abandon(): void {
    const error = this.#spoiledBy;
    if (error === undefined) return;
    for (const queue of this.#queues.busy()) queue.abandon(error);
  }

  /** Wakes for what becomes ready, or late, by the passing of time alone. */
  #schedule(queues: readonly PartitionQueue[], now: number): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    let nextMs = Number.POSITIVE_INFINITY;
    for (const queue of queues) {
      const { first, retryAtMs } = queue;
      nextMs = Math.min(nextMs, this.#sentLateAtMs(queue));
      if (first === undefined) continue;
      const dueMs = Math.max(retryAtMs, first.createdMs + this.#options.lingerMs);
      const lateMs = this.#lateAtMs(first);
      nextMs = Math.min(nextMs, dueMs > now ? Math.min(dueMs, lateMs) : lateMs);
    }
    if (!Number.isFinite(nextMs)) return;
    this.#timer = this.#cluster.clock.schedule(nextMs - now, () => this.wake());
  }
}

/** Under the same topic id, a missing partition only shows that the metadata is outdated. */
function isRemoved({ topic, partition, topicId }: PartitionQueue, view: ClusterView): boolean {
  const current = view.topics.get(topic);
  if (current === undefined || topicId === undefined) return false;
  return current.topicId !== topicId && partition >= current.partitions.length;
}

function late({ topic, partition }: PendingBatch, ms: number): Fault {
  return new Fault("network", `Cannot send to ${topic}-${partition}: no response within ${ms} ms`);
}
