// One call of a processor's handler. It serializes and keeps what the handler sends, so that a
// failed attempt leaves no output and needs no aborted transaction.

import { Fault } from "@odradek/base";
import type { Connections } from "../cluster/connections.ts";
import type { HandlerContext } from "../dispatch/record_task.ts";
import type { ProducerRecord, TypedRecord } from "../producer/record.ts";
import { type AnyRecord, topicOf } from "../producer/sending/outgoing_record.ts";
import { isPromise } from "../serdes/is_promise.ts";
import { type AnyTopic, isTopic, type Topic } from "../serdes/topic.ts";
import type { OutputSerializer, StagedOutput } from "./outputs.ts";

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

export class HandlerAttempt implements ProcessorContext {
  readonly #cluster: Connections;
  readonly #context: HandlerContext;
  readonly #serializer: OutputSerializer;
  /** In call order. An entry is a promise if its serde is asynchronous. */
  readonly #outputs: (StagedOutput | Promise<StagedOutput>)[] = [];
  #hasEnded = false;

  constructor(cluster: Connections, context: HandlerContext, serializer: OutputSerializer) {
    this.#serializer = serializer;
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
    const nowMs = this.#cluster.clock.now();
    const output = isTopic(to)
      ? this.#serializer.serialize(to, record as AnyRecord, nowMs)
      : this.#serializer.serialize(topicOf(to), to as AnyRecord, nowMs);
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
}
