// The output of handlers: serialized when it is sent, and written later in a transaction.

import type { Connections } from "../cluster/connections.ts";
import { asRejected } from "../dispatch/rejected.ts";
import type { Delivery, HeaderContent, OffsetRange, ProducerRecord } from "../producer/record.ts";
import { type AnyRecord, OutgoingRecord, topicOf } from "../producer/sending/outgoing_record.ts";
import type { Content } from "../serdes/content.ts";
import type { AnyTopic } from "../serdes/topic.ts";
import { wrongArgument } from "../settings.ts";
import { type TraceHeaders, withTrace } from "../telemetry/trace_headers.ts";
import type { TransactionScope } from "../transactions/transaction.ts";

const TOPIC_NAME = /^(?!\.\.?$)[\w.-]{1,249}$/;

/** A serialized record that shares no memory with the application. */
export interface StagedOutput extends ProducerRecord {
  readonly key: Content;
  readonly value: Content;
  readonly headers: readonly HeaderContent[];
  /** The trace context of the handler, if the client has a propagator. */
  readonly trace: TraceHeaders | undefined;
}

export class OutputSerializer {
  readonly #cluster: Connections | undefined;
  readonly #validTopics = new Set<string>();

  /** Without a cluster there are no traces. */
  constructor(cluster?: Connections) {
    this.#cluster = cluster;
  }

  /** `timestamp` is the default for the record. Returns a promise only if a serde does. */
  serialize(
    topic: AnyTopic,
    record: AnyRecord,
    timestamp: number,
  ): StagedOutput | Promise<StagedOutput> {
    const propagator = this.#cluster?.propagator;
    const trace: TraceHeaders | undefined = propagator && {};
    if (trace !== undefined) propagator?.inject(trace);
    const source = trace === undefined ? record : withTrace(record, trace);
    if (!this.#validTopics.has(topic.name)) this.#addTopic(topic.name);
    const outgoing = new OutgoingRecord();
    const serializing = outgoing.take(source, topic, timestamp);
    if (serializing === undefined) return outputOf(topic.name, outgoing, trace);
    return serializing.then(() => outputOf(topic.name, outgoing, trace));
  }

  #addTopic(topic: string): void {
    if (!TOPIC_NAME.test(topic)) {
      const expected = 'at most 249 ASCII letters, digits, ".", "_" and "-"';
      throw asRejected(wrongArgument("topic", topic, expected));
    }
    this.#validTopics.add(topic);
  }
}

/** The transaction waits for the writes, and reports their errors. */
export function sendOutputs(
  { propagator }: Connections,
  transaction: TransactionScope,
  outputs: readonly StagedOutput[],
): [topic: string, sending: Promise<OffsetRange[] | Delivery>][] {
  const within = propagator?.within?.bind(propagator);
  if (within === undefined) {
    return Array.from(
      Map.groupBy(outputs, ({ topic }) => topic),
      ([topic, records]) => [
        topic,
        transaction.sendAll(topicOf(records[0] as StagedOutput), records),
      ],
    );
  }
  // Each record continues the trace of its handler.
  return outputs.map((one) => [one.topic, within(one.trace ?? {}, () => transaction.send(one))]);
}

function outputOf(
  topic: string,
  record: OutgoingRecord,
  trace: StagedOutput["trace"],
): StagedOutput {
  record.source = undefined;
  record.own();
  const { key, value, headers, timestamp, partition } = record;
  // Header names are strings, so a consumer has already replaced their invalid bytes.
  for (const header of headers) {
    if (!header.key.includes("\ufffd")) continue;
    const expected = "a name that was valid UTF-8 in its input. Rename or omit that header";
    throw asRejected(wrongArgument("header name", header.key, expected));
  }
  const output = { topic, key, value, headers, timestamp, trace };
  return partition === undefined ? output : { ...output, partition };
}
