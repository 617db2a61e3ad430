// What is told of records that a program works on.

import type { Connections } from "../cluster/connections.ts";
import type { ConsumerRecord } from "../consumer/record.ts";
import type { RawRecords } from "../consumer/records/raw_records.ts";
import { attributesOf, type ClientEvent, type EventAttributes } from "./channels.ts";
import { headerTexts, type TraceHeaders } from "./trace_headers.ts";

/**
 * `odradek.client.process`: a `run` handler processing a record, or a loop processing its current
 * record or batch.
 */
export interface ProcessEvent extends ClientEvent {
  /**
   * The record's headers as strings, including `traceparent` if the producer set it. A `start`
   * subscriber may replace it to change the handler's parent span. Empty for a batch.
   */
  readonly headers: TraceHeaders;
  /** The headers of each record of a batch, decoded lazily. Undefined for a single record. */
  readonly batch?: Iterable<Readonly<TraceHeaders>>;
}

export interface WorkPlace {
  readonly cluster: Connections;
  /** Undefined: the consumer is in no group. */
  readonly groupId: string | undefined;
}

export function recordEvent(
  at: WorkPlace,
  { topic, partition, offset, key, headers }: ConsumerRecord<unknown, unknown>,
): ProcessEvent {
  const attributes = processAttributes(at, topic, partition);
  attributes["messaging.kafka.offset"] = offset;
  if (typeof key === "string") attributes["messaging.kafka.message.key"] = key;
  return { attributes, headers: headerTexts(headers) };
}

export function batchEvent(at: WorkPlace, records: RawRecords): ProcessEvent {
  const attributes = processAttributes(at, records.topic, records.partition);
  attributes["messaging.batch.message_count"] = records.size;
  const batch = { [Symbol.iterator]: () => eachHeaders(records) };
  return { attributes, headers: {}, batch };
}

function processAttributes(
  { cluster, groupId }: WorkPlace,
  topic: string,
  partition: number,
): EventAttributes {
  return attributesOf(cluster.settings.clientId, {
    "messaging.operation.name": "process",
    "messaging.operation.type": "process",
    "messaging.destination.name": topic,
    "messaging.destination.partition.id": `${partition}`,
    ...(groupId === undefined ? {} : { "messaging.consumer.group.name": groupId }),
  });
}

function* eachHeaders(records: RawRecords): Generator<TraceHeaders> {
  for (const { headers } of records) yield headerTexts(headers);
}
