// The dead letters that a worker writes itself. A share group's acknowledgements cannot be part of
// a transaction, so a crash between the write and the acknowledgement duplicates one.

import { reason } from "@odradek/base";
import { Metadata } from "@odradek/protocol/messages/metadata";
import type { Connections } from "../../cluster/connections.ts";
import type { RecordEvents } from "../../consumer/records/record_events.ts";
import { writeDeadLetter } from "../../groups/running/dead_letter_retries.ts";
import { DeadLetterTopic, NEEDS_CREATE } from "../../groups/running/dead_letter_topic.ts";
import {
  type DeadLetter,
  isTooLarge,
  sendLetter,
  withoutValue,
} from "../../groups/running/dead_letters.ts";
import { Producer } from "../../producer/producer.ts";
import { BrokerRefused, refusalOf } from "../../refused.ts";

export interface QueueDeadLettersOptions {
  readonly cluster: Connections;
  readonly events: RecordEvents;
  readonly groupId: string;
  readonly topic: string;
  readonly deadLetterTimeoutMs: number;
  /** Ends the wait for a write in progress. */
  readonly signal: AbortSignal;
}

const DENIED = "TOPIC_AUTHORIZATION_FAILED";
/** The bit of WRITE in a topic's authorized operations. */
const WRITE = 1 << 4;
/** The authorized operations of a broker that does not report them. */
const UNKNOWN_OPERATIONS = -0x8000_0000;

export class QueueDeadLetters {
  readonly #options: QueueDeadLettersOptions;
  readonly #topic: DeadLetterTopic;
  #producer: Producer | undefined;

  constructor(options: QueueDeadLettersOptions) {
    this.#options = options;
    this.#topic = new DeadLetterTopic(options.cluster, options.topic);
  }

  /**
   * Resolves when the topic exists and the client may write to it. A worker that found out only
   * during a record's last delivery would lose that record. Throws BrokerRefused.
   */
  async prepare(signal: AbortSignal): Promise<void> {
    const { cluster, topic: name } = this.#options;
    const attempt = async (): Promise<void> => {
      const mayCreate = await this.#topic.create();
      const draft = { topics: [{ name }], allowAutoTopicCreation: false };
      const response = await cluster.ask("any", Metadata, (version) =>
        version < 8 ? draft : { ...draft, includeTopicAuthorizedOperations: true },
      );
      const [{ errorCode = 0, topicAuthorizedOperations: allowed = WRITE } = {}] = response.topics;
      const isDenied = allowed !== UNKNOWN_OPERATIONS && (allowed & WRITE) === 0;
      const error = refusalOf(errorCode)?.error ?? (isDenied ? DENIED : undefined);
      if (error === undefined) return;
      let why = error === DENIED ? "the user needs WRITE on it" : reason(refusalOf(errorCode));
      if (error === "UNKNOWN_TOPIC_OR_PARTITION" && !mayCreate) why = NEEDS_CREATE;
      throw new BrokerRefused(error, `Cannot use the dead letter topic "${name}": ${why}`);
    };
    await cluster.persist(attempt, { signal, timeoutMs: Number.POSITIVE_INFINITY });
  }

  /** Throws RecordError if the dead letter is not written in full. */
  async write(letter: DeadLetter, isLastDelivery: boolean): Promise<void> {
    const { events, topic } = this.#options;
    try {
      await this.#write(letter);
    } catch (error) {
      // The group skips the record even though the run fails, so its offset must be kept.
      const isOversized = error instanceof Error && isTooLarge(error.cause);
      if (isLastDelivery && isOversized) await this.#write(withoutValue(letter));
      throw error;
    }
    events.deadLettered(letter.record, topic, letter.failure.error);
  }

  async close(): Promise<void> {
    await this.#producer?.close();
  }

  #write(letter: DeadLetter): Promise<void> {
    return this.#topic.use(() =>
      writeDeadLetter(letter, { ...this.#options, write: (one) => this.#send(one) }),
    );
  }

  async #send(letter: DeadLetter): Promise<void> {
    const { cluster, signal } = this.#options;
    signal.throwIfAborted();
    const producer = (this.#producer ??= new Producer(cluster));
    await sendLetter(letter, this.#options, (record) => producer.send(record));
  }
}
