// The producer, as programs for kafkajs use it: an object of functions that need no `this`.

import { within } from "@odradek/base/async/deadline";
import { afterRetries, retryTimeMs } from "../connection/retrying.ts";
import type { KafkaSession } from "../connection/session.ts";
import { KafkaJSError, KafkaJSNonRetriableError } from "../errors/errors.ts";
import { listening } from "../events/listening.ts";
import { PRODUCER_EVENTS } from "../events/names.ts";
import type {
  Producer,
  ProducerBatch,
  ProducerConfig,
  RecordMetadata,
  TopicMessages,
} from "../types/producer.ts";
import { batchOf, checkedTopics } from "./checked_batch.ts";
import { MessageWriter } from "./message_writer.ts";
import { messagePlacing, type MessagePlacing } from "./message_placing.ts";
import { BACKLOG_BYTES, Senders } from "./senders.ts";
import { OwnTransactions } from "./transactions.ts";

const CLOSE_MS_MAX = 30_000;

/** Throws KafkaJSNonRetriableError for settings that contradict each other. */
export function createProducer(session: KafkaSession, config: ProducerConfig): Producer {
  const { events } = session;
  const { idempotent = false, transactionalId } = config;
  if (idempotent && session.retry.retries < 1) {
    const why = "must allow retries to protect against transient errors";
    throw new KafkaJSNonRetriableError(`Idempotent producer ${why}`);
  }
  const logger = session.logger.namespace("Producer");
  const on = listening({ part: "producer", names: PRODUCER_EVENTS, events, logger });
  const choice = messagePlacing(config.createPartitioner);
  let open: OpenProducer | undefined;
  let isDisconnecting = false;

  const connected = (): OpenProducer => {
    if (isDisconnecting) {
      const why = "therefore, it can't safely accept messages anymore";
      throw new KafkaJSNonRetriableError(`The producer is disconnecting; ${why}`);
    }
    if (open === undefined) throw new KafkaJSError("The producer is disconnected");
    return open;
  };
  const sendBatch: Producer["sendBatch"] = async (batch) => {
    const topics = checkedTopics(batch, idempotent);
    const producer = connected();
    try {
      return await producer.send(batch, topics);
    } catch (error) {
      throw producer.errorOf(error);
    }
  };

  return {
    async connect() {
      await session.connect();
      open ??= new OpenProducer(session, config, choice);
      events.emit(PRODUCER_EVENTS.CONNECT);
    },
    async disconnect() {
      isDisconnecting = open !== undefined;
      await open?.close();
      await session.disconnect();
      open = undefined;
      isDisconnecting = false;
      events.emit(PRODUCER_EVENTS.DISCONNECT);
    },
    isIdempotent: () => idempotent,
    events: PRODUCER_EVENTS,
    on: on as Producer["on"],
    send: (record) => sendBatch(batchOf(record)),
    sendBatch,
    async transaction() {
      if (!transactionalId) {
        const what = "Must provide transactional id for transactional producer";
        throw new KafkaJSNonRetriableError(what);
      }
      return await connected().transactions(transactionalId).begin();
    },
    logger: () => logger,
  };
}

/** What a producer has while it is connected. */
class OpenProducer {
  readonly #session: KafkaSession;
  readonly #config: ProducerConfig;
  readonly #senders: Senders;
  readonly #writer: MessageWriter;
  #transactions: OwnTransactions | undefined;
  #hasWarned = false;

  constructor(session: KafkaSession, config: ProducerConfig, choice: MessagePlacing) {
    const { cluster, retry } = session;
    this.#session = session;
    this.#config = config;
    const isIdempotent = config.idempotent ?? false;
    this.#senders = new Senders(cluster, { isIdempotent, patienceMs: retryTimeMs(retry) });
    this.#writer = new MessageWriter(cluster, choice);
  }

  /** Rejects as the client does. */
  send(batch: ProducerBatch, topics: readonly TopicMessages[]): Promise<RecordMetadata[]> {
    return this.#send(this.#senders.of(batch.acks ?? -1), topics, batch);
  }

  #send(...call: Parameters<MessageWriter["send"]>): Promise<RecordMetadata[]> {
    if (!this.#hasWarned && this.#senders.hasBacklog) {
      this.#hasWarned = true;
      const what = `More than ${BACKLOG_BYTES / 2 ** 20} MiB of messages are unacknowledged`;
      const remedy = "Await earlier calls of send, or the process may run out of memory";
      this.#session.logger.namespace("Producer").warn(`${what}. ${remedy}`);
    }
    return this.#writer.send(...call);
  }

  transactions(transactionalId: string): OwnTransactions {
    if (this.#transactions !== undefined) return this.#transactions;
    const { cluster, groupCommits } = this.#session;
    const sender = this.#senders.make(-1);
    this.#transactions = new OwnTransactions({
      cluster,
      transactionalId,
      transactionTimeoutMs: this.#config.transactionTimeout ?? 60_000,
      sender,
      send: async (batch) => await this.#send(sender, checkedTopics(batch, true), batch),
      errorOf: (error) => this.errorOf(error),
      commits: groupCommits,
    });
    return this.#transactions;
  }

  /** Waits for what is on its way, but not for ever: programs have to end without brokers, too. */
  async close(): Promise<void> {
    const { clock, settings } = this.#session.cluster;
    await within(clock, Math.min(settings.requestTimeoutMs, CLOSE_MS_MAX), this.#finish());
    this.#senders.close();
  }

  async #finish(): Promise<void> {
    await this.#transactions?.close();
    await this.#senders.flush();
  }

  /** What a call of the program rejects with. */
  errorOf(thrown: unknown): unknown {
    return afterRetries(thrown, this.#session.retry);
  }
}
