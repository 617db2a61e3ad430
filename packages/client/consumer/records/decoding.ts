// Makes keys and values of the bytes that were fetched, by the serdes of their topic.

import { Fault } from "@odradek/base";
import { asBuffer } from "@odradek/protocol/records/libraries";
import type { RecordHeader } from "@odradek/protocol/records/record";
import { RecordError } from "../../record_error.ts";
import { isBuiltInDecoder } from "../../serdes/built_in.ts";
import { isPromise } from "../../serdes/is_promise.ts";
import { bytes as asBytes, type Serde, type SerdeContext } from "../../serdes/serde.ts";
import type { ConsumerRecord } from "../record.ts";

/** The part of a record that a serde decodes. */
export type DecodedPart = "key" | "value";

export interface RecordSerdes<K, V> {
  readonly key: Serde<K>;
  readonly value: Serde<V>;
}

class PartContext implements SerdeContext {
  readonly topic: string;
  readonly isKey: boolean;
  readonly headers: readonly RecordHeader[];

  constructor({ topic, headers }: ConsumerRecord, isKey: boolean) {
    this.topic = topic;
    this.isKey = isKey;
    this.headers = headers;
  }
}

/** A promise only if the serde answers with one. Throws, or rejects with, RecordError. */
function decoded<T>(
  serde: Serde<T>,
  record: ConsumerRecord,
  part: DecodedPart,
): T | null | Promise<T> {
  const bytes = record[part];
  if (bytes === null) return null;
  if ((serde as unknown) === asBytes) return bytes as T;
  try {
    // Libraries such as Avro decoders require a Buffer. The built-in serdes save its allocation.
    const input = isBuiltInDecoder(serde.decode) ? bytes : asBuffer(bytes);
    const value = serde.decode(input, new PartContext(record, part === "key"));
    return isPromise(value) ? value.catch((error) => unreadable(record, part, error)) : value;
  } catch (error) {
    return unreadable(record, part, error);
  }
}

/** For synchronous callers. Throws RecordError, and Fault "configuration" for a promise. */
export function decodedNow<T>(
  serde: Serde<T>,
  record: ConsumerRecord,
  part: DecodedPart,
): T | null {
  const value = decoded(serde, record, part);
  if (!isPromise(value)) return value;
  // There is no caller left to report a failure to.
  value.catch(() => undefined);
  const why = `a serde of topic ${record.topic} is asynchronous`;
  throw new Fault("configuration", `Cannot iterate the batch with "for": ${why}. Use "for await"`);
}

/** A promise only if a serde answers with one. Throws, or rejects with, RecordError. */
export function decodedRecord<K, V>(
  record: ConsumerRecord,
  serdes: RecordSerdes<K, V>,
): ConsumerRecord<K, V> | Promise<ConsumerRecord<K, V>> {
  const key = decoded(serdes.key, record, "key");
  const value = decoded(serdes.value, record, "value");
  if (isPromise(key) || isPromise(value)) {
    return Promise.all([key, value]).then(([key, value]) => ({ ...record, key, value }));
  }
  // Not by `...`, which takes longer than all else here.
  const { topic, partition, offset, timestamp, timestampType, leaderEpoch, headers } = record;
  return { topic, partition, offset, timestamp, timestampType, leaderEpoch, key, value, headers };
}

function unreadable(record: ConsumerRecord, part: DecodedPart, cause: unknown): never {
  throw new RecordError(`Cannot deserialize the ${part} of`, record, cause);
}
