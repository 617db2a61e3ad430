// The senders of a producer: one for each value of `acks` that is used, and one for transactions.

import { type Cluster, type PendingBatch, SendBuffer, Sender } from "@odradek/client/internal";

/** Kafka's default for the largest batch that a topic takes, less a little. */
const BATCH_BYTES_MAX = 1_048_576;
/** With acks=0, no response reports that a batch is too large. */
const UNANSWERED_BATCH_BYTES = 16_384;
/** Brokers recognize duplicates only among the last five batches. */
const IN_FLIGHT_MAX = 5;

/** As in kafkajs, unacknowledged messages have no limit. Above this size the producer warns. */
export const BACKLOG_BYTES = 256 * 1024 * 1024;

export interface SendersOptions {
  readonly isIdempotent: boolean;
  /** How long a batch may wait for another try, in ms. */
  readonly patienceMs: number;
}

export class Senders {
  readonly #cluster: Cluster;
  readonly #options: SendersOptions;
  readonly #all = new Map<number, Sender>();
  readonly #buffer = new SendBuffer({
    bytesMax: BACKLOG_BYTES,
    waitingBytesMax: Number.POSITIVE_INFINITY,
  });

  constructor(cluster: Cluster, options: SendersOptions) {
    this.#cluster = cluster;
    this.#options = options;
  }

  /** Whether the unacknowledged messages exceed BACKLOG_BYTES. */
  get hasBacklog(): boolean {
    return !this.#buffer.hasRoom;
  }

  of(acks: number): Sender {
    return this.#all.getOrInsertComputed(acks, () => this.make(acks));
  }

  make(acks: number): Sender {
    const { isIdempotent, patienceMs } = this.#options;
    return new Sender(this.#cluster, {
      acks: acks as -1 | 0 | 1,
      codec: 0,
      timeoutMs: 0,
      buffer: this.#buffer,
      // What is sent again is not written twice, also for programs that do not ask for it.
      isIdempotent: acks === -1 && (isIdempotent || "where allowed"),
      lingerMs: 0,
      batchBytesMax: acks === 0 ? UNANSWERED_BATCH_BYTES : BATCH_BYTES_MAX,
      requestBytesMax: BATCH_BYTES_MAX,
      inFlightMax: IN_FLIGHT_MAX,
      deliveryTimeoutMs: Number.POSITIVE_INFINITY,
      lateAtMs: (batch) => lateAtMs(batch, patienceMs),
    });
  }

  /** Resolves when all that was sent has its outcome. */
  async flush(): Promise<void> {
    await Promise.all([...this.#all.values()].map((sender) => sender.flush()));
  }

  close(): void {
    for (const sender of this.#all.values()) sender.close();
  }
}

/** What has not failed yet waits for its first try. Time in flight does not count. */
function lateAtMs({ lastFailure, createdMs, triedMs }: PendingBatch, patienceMs: number): number {
  return lastFailure === undefined ? Number.POSITIVE_INFINITY : createdMs + triedMs + patienceMs;
}
