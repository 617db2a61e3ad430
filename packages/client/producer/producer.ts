// The producer takes records, and resolves each with its place in the log.

import { Fault } from "@odradek/base";
import { type CodecName, CODECS } from "@odradek/protocol/records/compression";
import type { CallOptions, Connections } from "../cluster/connections.ts";
import type { AnyTopic, Topic } from "../serdes/topic.ts";
import { withDefaults, wrongArgument } from "../settings.ts";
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
   * The replicas that must have a record before `send` resolves. -1: all in-sync replicas; 1: the
   * leader; 0: none, so that lost records go unnoticed. Default: -1.
   */
  readonly acks?: -1 | 0 | 1;
  /** Writes each record once, however often it is sent (KIP-98). Default: true if `acks` is -1. */
  readonly idempotent?: boolean;
  /** Time that a batch waits for more records. Default: 0. */
  readonly lingerMs?: number;
  /**
   * Size of a batch before compression. A larger record gets its own batch. Default: 256 KiB, but
   * no more than a request. With `acks: 0` it is 16 KiB, since nobody says if it is too large.
   */
  readonly batchBytesMax?: number;
  /** Size of a request. Default: 1 MiB. */
  readonly requestBytesMax?: number;
  /** Default: "none". */
  readonly compression?: CodecName;
  /** Time from `send` to the answer, all retries included. Default: 2 minutes. */
  readonly deliveryTimeoutMs?: number;
  /** Time that a leader waits for its in-sync replicas. Default: 30 s. */
  readonly replicationTimeoutMs?: number;
  /** Time that `send` waits for metadata of the topic. Default: 60 s. */
  readonly topicTimeoutMs?: number;
  /** Size of the records that wait for an answer. At the limit, `send` waits. Default: 32 MiB. */
  readonly bufferBytesMax?: number;
  /**
   * Size of the records that may wait for room, with about 1 KB for each call.
   * Beyond it, calls reject with Fault "process". Only programs that do not await their calls get
   * there. Default: half of what the heap may take, for all producers of the process together. That
   * is 1 GB or more on most machines.
   */
  readonly waitingBytesMax?: number;
  /** Chooses partitions. Default: by the hash of the key, as Kafka's clients do. */
  readonly partitioner?: PartitionChoice;
  /**
   * Lets the producer write in transactions, and only in them (KIP-98). Of all producers with the
   * same id, the one that has begun last can write. Default: none.
   */
  readonly transactionalId?: string;
  /**
   * The longest that a transaction may take before it is aborted. Consumers that read committed
   * records wait for it meanwhile. Default: 60 s.
   */
  readonly transactionTimeoutMs?: number;
}

const DEFAULTS: Required<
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

type Settings = typeof DEFAULTS;

/** Batches in flight per partition. Brokers recognize duplicates only among the last five. */
const IN_FLIGHT_MAX = 5;
/** As Kafka's `batch.size`, which topics are made for. */
const UNANSWERED_BATCH_BYTES = 16_384;
/** Bytes after which records without a key go to another partition, unless batches have a size. */
const STICKY_BYTES = 16_384;

/** Writes records to topics. It sends them in batches; `flush` or `close` waits for all. */
export class Producer implements RecordSender, AsyncDisposable {
  readonly #cluster: Connections;
  readonly #settings: Settings;
  readonly #sender: Sender;
  readonly #intake: TracedIntake;
  /** Undefined: the producer has no transactional id. */
  readonly #transactions: Transactions | undefined;
  #isClosed = false;

  constructor(cluster: Connections, settings: ProducerSettings = {}) {
    this.#cluster = cluster;
    const defaults = { ...DEFAULTS, batchBytesMax: usualBatchBytes(settings) };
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
    this.#intake = new TracedIntake({ cluster, sender, buffer, partitioner, topicTimeoutMs });
    this.#transactions = this.#transactionsOf(settings.transactionalId);
  }

  send(record: ProducerRecord): Promise<Delivery>;
  send<K, V>(
    topic: Topic<K, V>,
    record: TypedRecord<NoInfer<K>, NoInfer<V>>,
    options?: CallOptions,
  ): Promise<Delivery>;
  send(to: ProducerRecord | AnyTopic, record?: AnyRecord, options?: CallOptions) {
    if (this.#transactions !== undefined) return Promise.reject(onlyInTransactions());
    return this.#intake.send(to, record, options);
  }

  sendAll<K, V>(
    topic: Topic<K, V>,
    records: Iterable<TypedRecord<NoInfer<K>, NoInfer<V>>>,
    options?: CallOptions,
  ): Promise<OffsetRange[]> {
    if (this.#transactions !== undefined) return Promise.reject(onlyInTransactions());
    return this.#intake.sendAll(topic as AnyTopic, records, options);
  }

  /**
   * A stream into a topic, for `pipeTo`. It takes records as long as the buffer has room for them,
   * and closes when all are written. It fails with the first record that cannot be written; those
   * before and after it may be written. Throws Fault "configuration" for what is no topic.
   */
  stream<K, V>(topic: Topic<K, V>): WritableStream<TypedRecord<K, V>> {
    if (this.#transactions !== undefined) throw onlyInTransactions();
    return this.#intake.stream(topic as AnyTopic);
  }

  /**
   * Runs a function whose records and offsets are committed together when it returns, and returns
   * its value. If it throws, nothing is committed, and the same error is thrown. Transactions of a
   * producer run one after the other; one within another waits until that has timed out.
   *
   * Throws TransactionError if a record or offset could not be written, with a `kind` that says
   * whether the producer can go on. Throws BrokerRefused and Fault "network" if the transaction
   * cannot begin.
   */
  transaction<T>(work: TransactionWork<T>): Promise<T> {
    if (this.#transactions !== undefined) return this.#transactions.run(work);
    const why = "the producer has no transactionalId. Pass one to kafka.producer()";
    return Promise.reject(new Fault("configuration", `Cannot begin a transaction: ${why}`));
  }

  /** Resolves when all earlier calls that write have settled, successfully or not. */
  async flush(): Promise<void> {
    await this.#intake.passed();
    await this.#sender.flush();
  }

  /**
   * Flushes, and takes no more records. A transaction that is open is aborted. The cluster stays
   * open, since others may share it.
   */
  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#intake.close();
    await this.#transactions?.close();
    await this.flush();
    this.#sender.close();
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
  const most = acks === 0 ? UNANSWERED_BATCH_BYTES : DEFAULTS.batchBytesMax;
  return Math.min(most, requestBytesMax ?? DEFAULTS.requestBytesMax);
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
