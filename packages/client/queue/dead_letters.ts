// The dead letters that a worker writes itself. A share group's acknowledgements cannot be part of
// a transaction, so a crash between the write and the acknowledgement duplicates one.

import { describeConfigs } from "../admin/configs.ts";
import type { Connections } from "../cluster/connections.ts";
import type { RecordEvents } from "../consumer/records/record_events.ts";
import { writeDeadLetter } from "../groups/running/dead_letter_retries.ts";
import { createDeadLetterTopic } from "../groups/running/dead_letter_writer.ts";
import { type DeadLetter, sendLetter } from "../groups/running/dead_letters.ts";
import { Producer } from "../producer/producer.ts";

export interface QueueDeadLettersOptions {
  readonly cluster: Connections;
  readonly events: RecordEvents;
  readonly groupId: string;
  readonly topic: string;
  readonly deadLetterTimeoutMs: number;
  /** Ends the wait for a write in progress. */
  readonly signal: AbortSignal;
}

const LIMIT_KEY = "share.delivery.count.limit";
const LIMIT_AGE_MS_MAX = 60_000;

export class QueueDeadLetters {
  readonly #options: QueueDeadLettersOptions;
  #producer: Producer | undefined;
  #isCreated = false;
  #limit: Promise<number | undefined> | undefined;
  /** Monotonic ms. */
  #limitDueMs = 0;

  constructor(options: QueueDeadLettersOptions) {
    this.#options = options;
  }

  /**
   * The delivery after which the broker archives a released record. Undefined on Kafka 4.2, and
   * without the permission to describe the group's configs.
   */
  deliveryLimit(): Promise<number | undefined> {
    const nowMs = this.#options.cluster.clock.monotonic();
    if (this.#limit !== undefined && nowMs < this.#limitDueMs) return this.#limit;
    this.#limitDueMs = nowMs + LIMIT_AGE_MS_MAX;
    const last = this.#limit;
    this.#limit = this.#fetchLimit().catch(() => last);
    return this.#limit;
  }

  /** Throws RecordError if the dead letter is not written. */
  async write(letter: DeadLetter): Promise<void> {
    const { events, topic } = this.#options;
    await writeDeadLetter(letter, { ...this.#options, write: (one) => this.#send(one) });
    events.deadLettered(letter.record, topic, letter.failure.error);
  }

  async close(): Promise<void> {
    await this.#producer?.close();
  }

  async #send(letter: DeadLetter): Promise<void> {
    const { cluster, topic, signal } = this.#options;
    if (!this.#isCreated) await createDeadLetterTopic(cluster, topic);
    this.#isCreated = true;
    signal.throwIfAborted();
    const producer = (this.#producer ??= new Producer(cluster));
    await sendLetter(letter, this.#options, (record) => producer.send(record));
  }

  async #fetchLimit(): Promise<number | undefined> {
    const { cluster, groupId } = this.#options;
    const group = { type: "group", name: groupId } as const;
    const entries = (await describeConfigs(cluster, [group], { keys: [LIMIT_KEY] })).get(group);
    if (!Array.isArray(entries)) throw entries;
    return Number(entries.find(({ name }) => name === LIMIT_KEY)?.value) || undefined;
  }
}
