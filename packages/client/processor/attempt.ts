// One call of a processor's handler. It serializes and keeps what the handler sends, so that a
// failed attempt leaves no output and needs no aborted transaction.

import { Fault } from "@odradek/base";
import type { Connections } from "../cluster/connections.ts";
import type { HandlerContext } from "../dispatch/record_task.ts";
import { asRejected } from "../dispatch/rejected.ts";
import type { HeaderContent, ProducerRecord, TypedRecord } from "../producer/record.ts";
import { type AnyRecord, OutgoingRecord, topicOf } from "../producer/sending/outgoing_record.ts";
import { RecordWarnings } from "../producer/sending/record_warnings.ts";
import type { Content } from "../serdes/content.ts";
import { isPromise } from "../serdes/is_promise.ts";
import { type AnyTopic, isTopic, type Topic } from "../serdes/topic.ts";
import { wrongArgument } from "../settings.ts";
import { type TraceHeaders, withTrace } from "../telemetry/trace_headers.ts";

const TOPIC_NAME = /^(?!\.\.?$)[\w.-]{1,249}$/;

/** The second argument of a processor's handler. */
export interface ProcessorContext extends HandlerContext {
  /**
   * Adds a record to the handler's output, which is written only if the handler succeeds. The
   * record is serialized immediately. Throws Fault "configuration" if it is invalid.
   */
  send(record: ProducerRecord): void;
  send<K, V>(
    topic: Topic<unknown, unknown, K, V>,
    record: TypedRecord<NoInfer<K>, NoInfer<V>>,
  ): void;
}

/** A serialized record that shares no memory with the application. */
export interface StagedOutput extends ProducerRecord {
  readonly key: Content;
  readonly value: Content;
  readonly headers: readonly HeaderContent[];
  /** The trace context of the handler, if the client has a propagator. */
  readonly trace: TraceHeaders | undefined;
}

export class HandlerAttempt implements ProcessorContext {
  readonly #cluster: Connections;
  readonly #context: HandlerContext;
  readonly #warnings: Map<string, RecordWarnings>;
  /** In call order. An entry is a promise if its serde is asynchronous. */
  readonly #outputs: (StagedOutput | Promise<StagedOutput>)[] = [];
  #hasEnded = false;

  /** `warnings` has an entry per output topic, and is shared by the attempts of a processor. */
  constructor(
    cluster: Connections,
    context: HandlerContext,
    warnings: Map<string, RecordWarnings>,
  ) {
    this.#warnings = warnings;
    this.#cluster = cluster;
    this.#context = context;
  }

  get signal(): AbortSignal {
    return this.#context.signal;
  }

  get failures(): number {
    return this.#context.failures;
  }

  readonly send = (to: ProducerRecord | AnyTopic, record?: AnyRecord): void => {
    if (this.#hasEnded) {
      const why = "the handler has already returned. Await all work that calls send()";
      throw new Fault("configuration", `Cannot send: ${why}`);
    }
    const output = isTopic(to)
      ? this.#serialize(to, record as AnyRecord)
      : this.#serialize(topicOf(to), to as AnyRecord);
    // `run` reports the rejection, unless the handler fails first.
    if (isPromise(output)) output.catch(() => undefined);
    this.#outputs.push(output);
  };

  /** Calls the handler, and returns its output. The result is a promise only if it has to wait. */
  run(handler: (context: ProcessorContext) => unknown): StagedOutput[] | Promise<StagedOutput[]> {
    let result: unknown;
    try {
      result = handler(this);
    } finally {
      this.#hasEnded = !isPromise(result);
    }
    if (isPromise(result)) return this.#await(result);
    const outputs = this.#outputs;
    return outputs.some(isPromise) ? Promise.all(outputs) : (outputs as StagedOutput[]);
  }

  async #await(handling: Promise<unknown>): Promise<StagedOutput[]> {
    try {
      await handling;
    } finally {
      this.#hasEnded = true;
    }
    return await Promise.all(this.#outputs);
  }

  #serialize(topic: AnyTopic, record: AnyRecord): StagedOutput | Promise<StagedOutput> {
    const { clock, propagator } = this.#cluster;
    const trace: TraceHeaders | undefined = propagator && {};
    if (trace !== undefined) propagator?.inject(trace);
    const source = trace === undefined ? record : withTrace(record, trace);
    const warnings = this.#warnings.get(topic.name) ?? this.#addTopic(topic.name);
    const outgoing = new OutgoingRecord();
    const serializing = outgoing.take(source, topic, clock.now());
    warnings.check(outgoing);
    if (serializing === undefined) return outputOf(topic.name, outgoing, trace);
    return serializing.then(() => outputOf(topic.name, outgoing, trace));
  }

  #addTopic(topic: string): RecordWarnings {
    if (!TOPIC_NAME.test(topic)) {
      const expected = 'at most 249 ASCII letters, digits, ".", "_" and "-"';
      throw asRejected(wrongArgument("topic", topic, expected));
    }
    const warnings = new RecordWarnings(this.#cluster, topic);
    this.#warnings.set(topic, warnings);
    return warnings;
  }
}

function outputOf(
  topic: string,
  record: OutgoingRecord,
  trace: StagedOutput["trace"],
): StagedOutput {
  record.source = undefined;
  record.own();
  const { key, value, headers, timestamp, partition } = record;
  const output = { topic, key, value, headers, timestamp, trace };
  return partition === undefined ? output : { ...output, partition };
}
