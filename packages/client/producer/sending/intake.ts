// What all calls that bring records go through, by topic.

import { Fault } from "@odradek/base";
import type { CallOptions } from "../../cluster/connections.ts";
import { checkOptions, type OptionNames } from "../../options/check_options.ts";
import { type AnyTopic, isTopic } from "../../serdes/topic.ts";
import { wrongArgument } from "../../settings.ts";
import type { Delivery, OffsetRange, ProducerRecord } from "../record.ts";
import { BulkSend } from "./bulk_send.ts";
import { type AnyRecord, topicOf } from "./outgoing_record.ts";
import { recordStream, type StreamIntake } from "./record_stream.ts";
import { type EndableCall, limit, SingleSend } from "./send_call.ts";
import { type IntakeOptions, TopicIntake } from "./topic_intake.ts";

export interface SendTerms extends CallOptions {
  /** Aborts when the transaction of the records cannot commit any more. */
  readonly doom?: AbortSignal;
}

/** The part of a producer that takes records. */
export type RecordTaker = Pick<Intake, "send" | "sendAll">;

const NO_TERMS: SendTerms = {};

const CALL_NAMES: OptionNames<CallOptions> = {
  of: "send() or sendAll()",
  known: { timeoutMs: true, signal: true },
  foreign: { acks: "acks in producer()", compression: "compression in producer()" },
};

export class Intake {
  readonly #options: IntakeOptions;
  readonly #topics = new Map<string, TopicIntake>();
  #isClosed = false;

  constructor(options: IntakeOptions) {
    this.#options = options;
  }

  /** `to`: the record's topic, or a record that names it. */
  send(
    to: AnyTopic | ProducerRecord,
    record?: AnyRecord,
    terms: SendTerms = NO_TERMS,
  ): Promise<Delivery> {
    const call = new SingleSend();
    try {
      this.#throwIfClosed();
      const isTyped = isTopic(to);
      const topic = isTyped ? to : topicOf(to);
      if (isTyped) this.#checkNames(terms);
      else if (typeof record === "object") throw optionsWithoutTopic();
      const source = isTyped ? record : (to as AnyRecord);
      call.take(source as AnyRecord, topic, this.#options.cluster.clock.now());
      this.#take(call, topic, terms);
    } catch (error) {
      call.end(error);
    }
    return call.promise;
  }

  async sendAll(
    topic: AnyTopic,
    records: Iterable<AnyRecord>,
    terms: SendTerms = NO_TERMS,
  ): Promise<OffsetRange[]> {
    this.#throwIfClosed();
    checkTopic(topic);
    this.#checkNames(terms);
    const { clock } = this.#options.cluster;
    const needsSources = this.#options.partitioner.isOwn;
    const call = new BulkSend({ topic, records, clock, needsSources });
    this.#take(call, topic, terms);
    return await call.promise;
  }

  /** Throws Fault "configuration" for what is no topic. */
  stream(topic: AnyTopic): WritableStream<AnyRecord> {
    this.#throwIfClosed();
    checkTopic(topic);
    const { buffer, cluster } = this.#options;
    return recordStream({ topic, buffer, clock: cluster.clock, intake: this.streamIntake(topic) });
  }

  /** Where the records of a new stream go. */
  protected streamIntake(topic: AnyTopic): StreamIntake {
    return this.#intakeOf(topic);
  }

  /** Takes no more records. */
  close(): void {
    this.#isClosed = true;
  }

  /** Fails the records that are in no batch yet, and those that open streams still write. */
  abandon(error: Error): void {
    for (const topic of this.#topics.values()) topic.abandon(error);
  }

  /** Resolves when the records of all calls so far are in batches, or given up. */
  async passed(): Promise<void> {
    await Promise.all([...this.#topics.values()].map((topic) => topic.passed()));
  }

  /** Runs for every call, so it allocates nothing unless a name is unknown. */
  #checkNames(terms: SendTerms): void {
    for (const name in terms) {
      if (name === "doom" || Object.hasOwn(CALL_NAMES.known, name)) continue;
      const { doom: _, ...options } = terms;
      return void checkOptions(options, CALL_NAMES);
    }
  }

  #take(call: EndableCall, topic: AnyTopic, terms: SendTerms): void {
    limit(call, terms, { clock: this.#options.cluster.clock, topic: topic.name });
    this.#intakeOf(topic).take(call, terms.doom);
  }

  #intakeOf({ name }: AnyTopic): TopicIntake {
    let intake = this.#topics.get(name);
    if (intake === undefined) {
      intake = new TopicIntake(name, this.#options);
      this.#topics.set(name, intake);
    }
    return intake;
  }

  #throwIfClosed(): void {
    if (this.#isClosed) throw new Fault("network", "The producer is closed");
  }
}

function optionsWithoutTopic(): Fault {
  const remedy = "use send(topic(name), record, options)";
  return new Fault("configuration", `send(record) has no options: ${remedy}`);
}

function checkTopic(topic: unknown): void {
  if (!isTopic(topic)) throw wrongArgument("topic", topic, "topic(name)");
}
