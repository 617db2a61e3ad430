// The producer takes records, and resolves each with its place in the log.

import { Fault } from "@odradek/base";
import { within } from "@odradek/base/async/deadline";
import { type CodecName, CODECS } from "@odradek/protocol/records/compression";
import { type CloseOptions, closeTimeoutMs } from "../cluster/adopted.ts";
import type { CallOptions, Connections } from "../cluster/connections.ts";
import { checkOptions, type OptionNames } from "../options/check_options.ts";
import type { AnyTopic, Topic } from "../serdes/topic.ts";
import { DURATION_MS_MAX, withDefaults, wrongArgument } from "../settings.ts";
import { TracedIntake } from "../telemetry/traced_intake.ts";
import type { TransactionWork } from "../transactions/transaction.ts";
import { Transactions } from "../transactions/transactions.ts";
import { type PartitionChoice, Partitioner } from "./partitioner.ts";
import type { Delivery, OffsetRange, ProducerRecord, TypedRecord } from "./record.ts";
import { Sender } from "./sender.ts";
import type { AnyRecord } from "./sending/outgoing_record.ts";
import type { RecordSender } from "./sending/record_sender.ts";
import { BATCHED_CALLS, HEAP_BYTES_MAX, WAITING_BYTES } from "./sending/heap_share.ts";
import { SendBuffer } from "./sending/send_buffer.ts";

export interface ProducerSettings {
  /**
   * The acknowledgements that `send` waits for. -1: all in-sync replicas; 1: the leader; 0: none,
   * so lost records go unnoticed. Default: -1.
   */
  readonly acks?: -1 | 0 | 1;
  /** Idempotence: retries never duplicate a record (KIP-98). Default: true if `acks` is -1. */
  readonly idempotent?: boolean;
  /** How long a batch waits for more records (`linger.ms`). Default: 0. */
  readonly lingerMs?: number;
  /**
   * Maximum batch size before compression. A larger record gets its own batch. Default: 256 KiB,
   * capped by the request size; 16 KiB with `acks: 0`, where no response reports an oversized
   * batch.
   */
  readonly batchBytesMax?: number;
  /** Maximum request size. Default: 1 MiB. */
  readonly requestBytesMax?: number;
  /** Default: "none". */
  readonly compression?: CodecName;
  /** Timeout from `send` to the acknowledgement, including retries. Default: 2 minutes. */
  readonly deliveryTimeoutMs?: number;
  /** How long the leader waits for its in-sync replicas. Default: 30 s. */
  readonly replicationTimeoutMs?: number;
  /** How long `send` waits for the topic's metadata. Default: 60 s. */
  readonly topicTimeoutMs?: number;
  /** Maximum size of unacknowledged records. At the limit, `send` waits. Default: 32 MiB. */
  readonly bufferBytesMax?: number;
  /**
   * Maximum size of the records that wait for buffer space, counting about 1 KB per call. Beyond
   * it, calls reject with Fault "process". Only applications that do not await their calls reach
   * it. Default: half the heap limit (1 GB or more on most machines), shared by all producers of
   * the process.
   */
  readonly waitingBytesMax?: number;
  /** A custom partitioner. Default: the hash of the key, as in Kafka's Java client. */
  readonly partitioner?: PartitionChoice;
  /**
   * Makes the producer transactional: it writes only in transactions (KIP-98). A new producer
   * fences older ones with the same id. Default: none.
   */
  readonly transactionalId?: string;
  /**
   * The time after which an open transaction is aborted. Until then it blocks read_committed
   * consumers. Default: 60 s.
   */
  readonly transactionTimeoutMs?: number;
}

export const PRODUCER_DEFAULTS: Required<
  Omit<ProducerSettings, "idempotent" | "transactionalId" | "partitioner">
> = {
  acks: -1,
  lingerMs: 0,
  batchBytesMax: 262_144,
  requestBytesMax: 1_048_576,
  compression: "none",
  deliveryTimeoutMs: 120_000,
  replicationTimeoutMs: 30_000,
  topicTimeoutMs: 60_000,
  bufferBytesMax: 33_554_432,
  waitingBytesMax: HEAP_BYTES_MAX / 2,
  transactionTimeoutMs: 60_000,
};

const NAMES: OptionNames<ProducerSettings> = {
  of: "producer()",
  known: {
    acks: true,
    idempotent: true,
    lingerMs: true,
    batchBytesMax: true,
    requestBytesMax: true,
    compression: true,
    deliveryTimeoutMs: true,
    replicationTimeoutMs: true,
    topicTimeoutMs: true,
    bufferBytesMax: true,
    waitingBytesMax: true,
    partitioner: true,
    transactionalId: true,
    transactionTimeoutMs: true,
  },
  foreign: {
    allowAutoTopicCreation: "autoCreateTopics of connect()",
    batchSize: "batchBytesMax",
    bufferMemory: "bufferBytesMax",
    compressionType: "compression",
    createPartitioner: "partitioner",
    enableIdempotence: "idempotent",
    maxBlockMs: "topicTimeoutMs",
    maxRequestSize: "requestBytesMax",
    retries: "deliveryTimeoutMs",
    retry: "deliveryTimeoutMs",
  },
};

type Settings = typeof PRODUCER_DEFAULTS;

/**
 * Clusters refer to their producers weakly. Unfinished work refers to the sender, so this map keeps
 * a producer alive while it has any.
 */
const OWNERS = new WeakMap<Sender, Producer>();

/** Batches in flight per partition. Brokers recognize duplicates only among the last five. */
const IN_FLIGHT_MAX = 5;
/** As Kafka's `batch.size`, which topics are made for. */
const UNANSWERED_BATCH_BYTES = 16_384;
/** Bytes after which records without a key go to another partition, unless batches have a size. */
const STICKY_BYTES = 16_384;

/** Writes records to topics in batches. `flush` and `close` wait for all pending records. */
export class Producer implements RecordSender, AsyncDisposable {
  readonly #cluster: Connections;
  readonly #settings: Settings;
  readonly #sender: Sender;
  readonly #intake: TracedIntake;
  /** Undefined: the producer has no transactional id. */
  readonly #transactions: Transactions | undefined;
  #closing: Promise<void> | undefined;

  constructor(cluster: Connections, given: ProducerSettings = {}) {
    this.#cluster = cluster;
    const settings = checkOptions(given, NAMES);
    const defaults = { ...PRODUCER_DEFAULTS, batchBytesMax: usualBatchBytes(settings) };
    const all = withDefaults(defaults, settings, { acks: [-1, 0, 1], compression: CODECS });
    this.#settings = all;
    const isIdempotent = settings.idempotent ?? all.acks === -1;
    checkSettings(settings, isIdempotent);
    const { bufferBytesMax: bytesMax, waitingBytesMax, topicTimeoutMs } = all;
    // A program that sets the limit answers for its memory.
    const waitingBytes = settings.waitingBytesMax === undefined ? WAITING_BYTES : undefined;
    const calls = BATCHED_CALLS;
    const buffer = new SendBuffer({ bytesMax, waitingBytesMax, waitingBytes, calls });
    this.#sender = new Sender(cluster, {
      ...all,
      buffer,
      isIdempotent,
      timeoutMs: all.replicationTimeoutMs,
      codec: CODECS.indexOf(all.compression),
      inFlightMax: IN_FLIGHT_MAX,
    });
    const { random } = cluster;
    const { partitioner: choose, batchBytesMax: stickyBytes = STICKY_BYTES } = settings;
    const partitioner = new Partitioner({ random, stickyBytes, choose });
    const sender = this.#sender;
    OWNERS.set(sender, this);
    this.#intake = new TracedIntake({ cluster, sender, buffer, partitioner, topicTimeoutMs });
    this.#transactions = this.#transactionsOf(settings.transactionalId);
  }

  send(record: ProducerRecord): Promise<Delivery>;
  send<K, V>(
    topic: Topic<unknown, unknown, K, V>,
    record: TypedRecord<NoInfer<K>, NoInfer<V>>,
    options?: CallOptions,
  ): Promise<Delivery>;
  send(to: ProducerRecord | AnyTopic, record?: AnyRecord, options?: CallOptions) {
    if (this.#transactions !== undefined) return Promise.reject(onlyInTransactions());
    return this.#intake.send(to, record, options);
  }

  sendAll<K, V>(
    topic: Topic<unknown, unknown, K, V>,
    records: Iterable<TypedRecord<NoInfer<K>, NoInfer<V>>>,
    options?: CallOptions,
  ): Promise<OffsetRange[]> {
    if (this.#transactions !== undefined) return Promise.reject(onlyInTransactions());
    return this.#intake.sendAll(topic as AnyTopic, records, options);
  }

  /**
   * A writable stream into a topic, for `pipeTo`. It applies backpressure when the buffer is full,
   * and closes when all records are written. It fails at the first record that cannot be written;
   * earlier and later ones may be written. Throws Fault "configuration" for an invalid topic.
   */
  stream<K, V>(topic: Topic<unknown, unknown, K, V>): WritableStream<TypedRecord<K, V>> {
    if (this.#transactions !== undefined) throw onlyInTransactions();
    return this.#intake.stream(topic as AnyTopic);
  }

  /**
   * Runs a callback in a transaction, commits when it returns, and returns its value. If it throws,
   * the transaction is aborted and the error is rethrown. A producer's transactions run
   * sequentially. A nested call rejects with Fault "configuration".
   *
   * Throws TransactionError if a record or offset could not be written; its `kind` says whether the
   * producer is still usable. Throws BrokerRefused or Fault "network" if the transaction cannot
   * begin.
   */
  transaction<T>(work: TransactionWork<T>): Promise<T> {
    if (typeof work !== "function") {
      return Promise.reject(wrongArgument("callback", work, "transaction(async (tx) => { … })"));
    }
    if (this.#transactions !== undefined) return this.#transactions.run(work);
    const why = "the producer has no transactionalId. Pass one to kafka.producer()";
    return Promise.reject(new Fault("configuration", `Cannot begin a transaction: ${why}`));
  }

  /** Resolves when all earlier sends have settled, successfully or not. */
  async flush(): Promise<void> {
    await this.#intake.passed();
    await this.#sender.flush();
  }

  /**
   * Flushes, and accepts no more records. An open transaction is aborted. The shared cluster stays
   * open. After `timeoutMs` the remaining records fail; by default only their own timeouts apply.
   * Every call returns the same promise.
   */
  close(options: CloseOptions = {}): Promise<void> {
    const timeoutMs = closeTimeoutMs(options, DURATION_MS_MAX);
    this.#closing ??= this.#close(timeoutMs);
    return this.#closing;
  }

  async #close(timeoutMs: number): Promise<void> {
    const { clock, settings } = this.#cluster;
    this.#intake.close();
    try {
      if (await within(clock, timeoutMs, this.#finish())) return;
    } finally {
      this.#intake.abandon(new Fault("network", "The producer is closed"));
      this.#sender.close();
    }
    const message = `A producer did not close within ${timeoutMs} ms: its pending records fail`;
    settings.onWarning({ code: "ODRADEK_CLOSE_TIMEOUT", message });
  }

  async #finish(): Promise<void> {
    await this.#transactions?.close();
    await this.flush();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #transactionsOf(transactionalId: string | undefined): Transactions | undefined {
    if (transactionalId === undefined) return undefined;
    const { transactionTimeoutMs } = this.#settings;
    return new Transactions(this.#cluster, { transactionalId, transactionTimeoutMs }, {
      begin: (transaction) => this.#sender.begin(transaction),
      records: this.#intake,
      flush: () => this.flush(),
      halt: (error) => this.#sender.halt(error),
    });
  }
}

/** Topics may take less. Where brokers answer, such batches are split. */
function usualBatchBytes({ acks, requestBytesMax }: ProducerSettings): number {
  const most = acks === 0 ? UNANSWERED_BATCH_BYTES : PRODUCER_DEFAULTS.batchBytesMax;
  return Math.min(most, requestBytesMax ?? PRODUCER_DEFAULTS.requestBytesMax);
}

function checkSettings(
  { transactionalId, partitioner, acks = -1 }: ProducerSettings,
  isIdempotent: boolean,
): void {
  if (isIdempotent && acks !== -1) {
    throw new Fault("configuration", "An idempotent producer requires acks -1");
  }
  if (partitioner !== undefined && typeof partitioner !== "function") {
    throw wrongArgument("partitioner", partitioner, "a function that chooses a partition");
  }
  if (transactionalId === undefined) return;
  if (typeof transactionalId !== "string" || transactionalId === "") {
    throw wrongArgument("transactionalId", transactionalId, "a non-empty string");
  }
  if (isIdempotent) return;
  throw new Fault("configuration", "A producer with a transactionalId must be idempotent");
}

function onlyInTransactions(): Fault {
  const why = "a producer with a transactionalId only writes in transactions";
  return new Fault("configuration", `Cannot send: ${why}. Use transaction()`);
}
