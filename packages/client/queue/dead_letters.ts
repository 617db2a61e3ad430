// The dead letters that a worker writes itself. A share group's acknowledgements cannot be part of
// a transaction, so a crash between the write and the acknowledgement duplicates one.

import { reason } from "@odradek/base";
import { Metadata } from "@odradek/protocol/messages/metadata";
import { describeConfigs } from "../admin/configs.ts";
import type { Connections } from "../cluster/connections.ts";
import type { RecordEvents } from "../consumer/records/record_events.ts";
import { writeDeadLetter } from "../groups/running/dead_letter_retries.ts";
import { createDeadLetterTopic } from "../groups/running/dead_letter_writer.ts";
import { type DeadLetter, sendLetter } from "../groups/running/dead_letters.ts";
import { Producer } from "../producer/producer.ts";
import { BrokerRefused, mayRetry, refusalOf } from "../refused.ts";

export interface QueueDeadLettersOptions {
  readonly cluster: Connections;
  readonly events: RecordEvents;
  readonly groupId: string;
  readonly topic: string;
  readonly deadLetterTimeoutMs: number;
  readonly maxAttempts: number;
  /** Ends the wait for a write in progress. */
  readonly signal: AbortSignal;
}

const DENIED = "TOPIC_AUTHORIZATION_FAILED";
const LIMIT_KEY = "share.delivery.count.limit";
const LIMIT_AGE_MS_MAX = 60_000;
/** The default of `share.delivery.count.limit`. */
const DEFAULT_LIMIT = 5;
/** The bit of WRITE in a topic's authorized operations. */
const WRITE = 1 << 4;
/** The authorized operations of a broker that does not report them. */
const UNKNOWN_OPERATIONS = -0x8000_0000;

export class QueueDeadLetters {
  readonly #options: QueueDeadLettersOptions;
  #producer: Producer | undefined;
  #limit: Promise<number> | undefined;
  /** Monotonic ms. */
  #limitDueMs = 0;

  constructor(options: QueueDeadLettersOptions) {
    this.#options = options;
  }

  /**
   * Resolves when the topic exists and the client may write to it. A worker that found out only
   * during a record's last delivery would lose that record. Throws BrokerRefused.
   */
  async prepare(signal: AbortSignal): Promise<void> {
    const { cluster, topic: name } = this.#options;
    const attempt = async (): Promise<void> => {
      await createDeadLetterTopic(cluster, name);
      const draft = { topics: [{ name }], allowAutoTopicCreation: false };
      const response = await cluster.ask("any", Metadata, (version) =>
        version < 8 ? draft : { ...draft, includeTopicAuthorizedOperations: true },
      );
      const [{ errorCode = 0, topicAuthorizedOperations: allowed = WRITE } = {}] = response.topics;
      const isDenied = allowed !== UNKNOWN_OPERATIONS && (allowed & WRITE) === 0;
      const error = refusalOf(errorCode)?.error ?? (isDenied ? DENIED : undefined);
      if (error === undefined) return;
      const why = error === DENIED ? "the user needs WRITE on it" : reason(refusalOf(errorCode));
      throw new BrokerRefused(error, `Cannot use the dead letter topic "${name}": ${why}`);
    };
    await cluster.persist(attempt, { signal, timeoutMs: Number.POSITIVE_INFINITY });
  }

  /** The delivery on which a failure is permanent: at the latest, the group's last one. */
  async lastDelivery(): Promise<number> {
    const { cluster, maxAttempts } = this.#options;
    const nowMs = cluster.clock.monotonic();
    if (this.#limit === undefined || nowMs >= this.#limitDueMs) {
      const last = this.#limit;
      this.#limitDueMs = nowMs + LIMIT_AGE_MS_MAX;
      this.#limit = this.#fetchLimit().catch((error: unknown) => {
        if (mayRetry(error)) this.#limitDueMs = 0;
        return last ?? this.#assumedLimit(error);
      });
    }
    return Math.min(await this.#limit, maxAttempts);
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
    const { cluster, signal } = this.#options;
    signal.throwIfAborted();
    const producer = (this.#producer ??= new Producer(cluster));
    await sendLetter(letter, this.#options, (record) => producer.send(record));
  }

  async #fetchLimit(): Promise<number> {
    const { cluster, groupId } = this.#options;
    const group = { type: "group", name: groupId } as const;
    const entries = (await describeConfigs(cluster, [group], { keys: [LIMIT_KEY] })).get(group);
    if (!Array.isArray(entries)) throw entries;
    const limit = Number(entries.find(({ name }) => name === LIMIT_KEY)?.value);
    if (limit > 0) return limit;
    throw new Error("The broker does not report it");
  }

  #assumedLimit(error: unknown): number {
    const { events, maxAttempts } = this.#options;
    const limit = Number.isFinite(maxAttempts) ? maxAttempts : DEFAULT_LIMIT;
    const what = `Cannot read ${LIMIT_KEY}; that needs Kafka 4.3 and DESCRIBE_CONFIGS`;
    const effect = `If it is below ${limit}, set retry.maxAttempts, or no dead letter is written`;
    events.warn("ODRADEK_REFUSED", `${what} (${reason(error)}). ${effect}`);
    return limit;
  }
}
