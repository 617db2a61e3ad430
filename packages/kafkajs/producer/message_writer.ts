// Puts messages into the batches of a sender. All messages of a call are there before the sender
// looks, so that those for one partition travel together.

import {
  type BatchTerms,
  BrokerRefused,
  type Cluster,
  type PartitionQueue,
  type PendingBatch,
  type Sender,
  type TopicView,
} from "@odradek/client/internal";
import { asBuffer } from "@odradek/protocol/records/libraries";
import { RecordForm } from "@odradek/protocol/records/writing/record_form";
import { type CompressionCodec, ownCodec } from "../compression/codecs.ts";
import { KafkaJSNonRetriableError } from "../errors/errors.ts";
import { kafkajsErrorOf } from "../errors/kafkajs_error_of.ts";
import type { Message, ProducerBatch, RecordMetadata, TopicMessages } from "../types/producer.ts";
import { fillForm, ownedTopic } from "./message_form.ts";
import type { MessagePlacing } from "./message_placing.ts";
import { SentMessages } from "./sent_messages.ts";

const TIMEOUT_MS_MAX = 30_000;
/** A batch of this size takes no other call, so that it has room for the whole of the last one. */
const SHARED_BYTES_MAX = 262_144;

/** Calls that alternate between so many still share batches. */
const TERMS_MAX = 16;

/** What is written is copied from here into its batch at once. */
const form = new RecordForm();

/** The messages for a topic whose partitions are known. */
interface Placed {
  readonly view: TopicView;
  readonly messages: readonly Message[];
  readonly partitions: readonly (number | undefined)[];
}

export class MessageWriter {
  readonly #cluster: Cluster;
  readonly #choice: MessagePlacing;
  /** Only calls with the same object share batches. */
  readonly #terms: BatchTerms[] = [];

  constructor(cluster: Cluster, choice: MessagePlacing) {
    this.#cluster = cluster;
    this.#choice = choice;
  }

  /** Writes all or, where a topic or partition is missing, nothing. Rejects as the client does. */
  send(
    sender: Sender,
    topics: readonly TopicMessages[],
    batch: ProducerBatch,
  ): Promise<RecordMetadata[]> {
    const placed: Placed[] = [];
    for (const one of topics) {
      const known = this.#place(one);
      if (known === undefined) return this.#sendLater(sender, topics.map(ownedTopic), { ...batch });
      placed.push(known);
    }
    return this.#send(sender, placed, batch);
  }

  async #sendLater(sender: Sender, topics: readonly TopicMessages[], batch: ProducerBatch) {
    const placed: Placed[] = [];
    for (const one of topics) placed.push(this.#place(one) ?? (await this.#placeLater(one)));
    return await this.#send(sender, placed, batch);
  }

  #send(
    sender: Sender,
    placed: readonly Placed[],
    { acks = -1, timeout, compression = 0 }: ProducerBatch,
  ): Promise<RecordMetadata[]> {
    const codec = ownCodec(compression);
    // A leader answers before the client stops waiting.
    const { requestTimeoutMs } = this.#cluster.settings;
    const usualMs = Math.min(TIMEOUT_MS_MAX, requestTimeoutMs);
    const terms = this.#termsOf(compression, timeout ?? usualMs);
    const count = placed.reduce((sum, { messages }) => sum + messages.length, 0);
    const sent = new SentMessages(count, acks !== 0);
    const batches = codec && new Set<PendingBatch>();
    for (const one of placed) this.#write(one, { sender, sent, terms, batches });
    if (codec && batches) pack(batches, codec, sender);
    sender.wake();
    return sent.promise;
  }

  #termsOf(codec: number, timeoutMs: number): BatchTerms {
    const isSame = (one: BatchTerms) => one.codec === codec && one.timeoutMs === timeoutMs;
    let known = this.#terms.find(isSame);
    if (known === undefined) {
      known = { codec, timeoutMs };
      this.#terms.push(known);
      // Some programs give each call the time that they have left.
      if (this.#terms.length > TERMS_MAX) this.#terms.shift();
    }
    return known;
  }

  /** Undefined: the topic, or a partition that is named, is not known. */
  #place({ topic, messages }: TopicMessages): Placed | undefined {
    const view = this.#cluster.view.topics.get(topic);
    if (view === undefined) return undefined;
    const partitions = this.#choice.before(view, messages);
    const isKnown = partitions.every((one) => one === undefined || view.partitions[one]);
    return isKnown ? { view, messages, partitions } : undefined;
  }

  async #placeLater(one: TopicMessages): Promise<Placed> {
    const cluster = this.#cluster;
    // What is known may be old.
    if (cluster.view.topics.has(one.topic)) cluster.noteFailure(missing(one.topic));
    await cluster.persist(() => cluster.topic(one.topic)).catch(notPlaced);
    const placed = this.#place(one);
    if (placed !== undefined) return placed;
    const what = `Topic "${one.topic}" lacks a partition that a message specifies`;
    throw new KafkaJSNonRetriableError(what, { cause: missing(one.topic) });
  }

  #write({ view, messages, partitions }: Placed, { sender, sent, terms, batches }: Writing): void {
    const now = this.#cluster.clock.now();
    const nowMs = this.#cluster.clock.monotonic();
    const queues: PartitionQueue[] = [];
    messages.forEach((message, index) => {
      fillForm(form, message, now);
      const partition = partitions[index] ?? this.#choice.of(view, form);
      let queue = queues[partition];
      if (queue === undefined) {
        queue = sender.queue(view.name, partition);
        queue.sealFrom(SHARED_BYTES_MAX);
        queues[partition] = queue;
      }
      const batch = queue.batchFor(form.bytesMax, nowMs, terms);
      batch.add(form, sent, index);
      batches?.add(batch);
    });
  }
}

interface Writing {
  readonly sender: Sender;
  readonly sent: SentMessages;
  readonly terms: BatchTerms;
  /** Takes those that the call has written to. Undefined: the caller does not need them. */
  readonly batches: Set<PendingBatch> | undefined;
}

/** Has the program's codec compress the batches, which wait for it. */
function pack(batches: Iterable<PendingBatch>, codec: CompressionCodec, sender: Sender): void {
  for (const batch of batches) {
    const compress = async (records: Uint8Array) =>
      await codec.compress({ buffer: asBuffer(records) });
    void batch.pack(compress).then(() => sender.wake());
  }
}

/** kafkajs wraps what is refused before anything is sent. */
function notPlaced(thrown: unknown): never {
  const error = kafkajsErrorOf(thrown);
  throw error.retriable ? thrown : new KafkaJSNonRetriableError(error, { cause: error });
}

function missing(topic: string): BrokerRefused {
  return new BrokerRefused("UNKNOWN_TOPIC_OR_PARTITION", `Cannot use topic "${topic}"`);
}
