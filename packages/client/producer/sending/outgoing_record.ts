// A record on its way from the program into a batch: checked, and converted by the serdes of its
// topic.

import { Fault, reason } from "@odradek/base";
import type { RecordHeader } from "@odradek/protocol/records/record";
import { encodeText } from "@odradek/protocol/wire/writer";
import type { Content } from "../../serdes/content.ts";
import { isPromise } from "../../serdes/is_promise.ts";
import { isRetriableSerdeError } from "../../serdes/retriable_serde_error.ts";
import { bytes, type Serde, type SerdeContext, text } from "../../serdes/serde.ts";
import type { AnyTopic, Topic } from "../../serdes/topic.ts";
import { checkWellFormed } from "../../serdes/utf8.ts";
import { shown, wrongArgument } from "../../settings.ts";
import type { HeaderContent, ProducerRecord, TypedRecord } from "../record.ts";
import { headersWithTime } from "./delivery_time.ts";
import { checkRecordFields } from "./record_fields.ts";

export type AnyRecord = TypedRecord<unknown, unknown>;

const NO_HEADERS: readonly HeaderContent[] = [];

/** For records that a program has converted itself. */
const asIs: Serde<Content> = { encode: (value) => value, decode: (value) => value };

/** The topic of a record that names it. Throws Fault "configuration" for what is no such record. */
export function topicOf(record: ProducerRecord): Topic<Content, Content> {
  if (typeof record !== "object" || record === null) {
    throw wrongArgument("record", record, "{ topic, key, value, headers, partition, timestamp }");
  }
  if ("messages" in record) {
    throw wrongArgument("messages", record.messages, "one send({ topic, value }) call per record");
  }
  const { topic: name } = record;
  if (typeof name !== "string" || name === "") {
    throw wrongArgument("topic", name, "a non-empty string");
  }
  return { name, key: asIs, value: asIs };
}

export class OutgoingRecord {
  /** Its number within its call. */
  index = 0;
  key: Content = null;
  value: Content = null;
  headers: readonly HeaderContent[] = NO_HEADERS;
  timestamp = 0;
  partition: number | undefined;
  /** The record as the application passed it, for a custom partitioner. */
  source: AnyRecord | undefined;

  /**
   * Takes a record over. A promise: its serdes answer later, and reject as this throws: Fault
   * "configuration" that names what is invalid.
   */
  take(record: AnyRecord, topic: AnyTopic, now: number): Promise<void> | undefined {
    checkRecord(record);
    const { key, value, headers = NO_HEADERS, timestamp = now } = record;
    if (value === undefined && topic.value !== asIs) {
      throw wrongArgument("value", value, "a value for the topic's serde, or null for a tombstone");
    }
    this.source = record;
    this.partition = record.partition;
    const isTimed = record.delayMs !== undefined || record.deliverAt !== undefined;
    this.headers = isTimed ? headersWithTime(record, now) : headers;
    this.timestamp = timestamp;
    const keyContent = encoded(topic, key, { isKey: true, record: this, key });
    const valueContent = encoded(topic, value, { isKey: false, record: this, key });
    if (isPromise(keyContent) || isPromise(valueContent)) {
      this.key = isPromise(keyContent) ? null : keyContent;
      this.value = isPromise(valueContent) ? null : valueContent;
      this.own();
      return this.#await(
        isPromise(keyContent) ? keyContent.then(copyOf) : this.key,
        isPromise(valueContent) ? valueContent.then(copyOf) : this.value,
      );
    }
    this.key = keyContent;
    this.value = valueContent;
    return undefined;
  }

  /**
   * Copies what the caller can still change. Only a record that waits needs it: the others are
   * copied into a batch before their call returns.
   */
  own(): void {
    const { key, value, source } = this;
    this.key = copyOf(key);
    this.value = copyOf(value);
    if (this.headers.length === 0) this.headers = NO_HEADERS;
    else this.headers = this.headers.map((one) => ({ key: one.key, value: copyOf(one.value) }));
    if (source === undefined) return;
    const copy: { -readonly [Name in keyof AnyRecord]: AnyRecord[Name] } = { ...source };
    if (source.key !== undefined) copy.key = source.key === key ? this.key : source.key;
    copy.value = source.value === value ? this.value : source.value;
    if (source.headers !== undefined) copy.headers = this.headers;
    this.source = copy;
  }

  async #await(key: Content | Promise<Content>, value: Content | Promise<Content>): Promise<void> {
    [this.key, this.value] = await Promise.all([key, value]);
  }
}

/** Strings are immutable. `Buffer.from` allocates small copies from a pool, which is faster. */
function copyOf(content: Content): Content {
  return typeof content === "object" && content !== null ? Buffer.from(content) : content;
}

interface Part {
  readonly isKey: boolean;
  readonly record: OutgoingRecord;
  /** The record's, by which errors name it. */
  readonly key: unknown;
}

function encoded(topic: AnyTopic, value: unknown, part: Part): Content | Promise<Content> {
  if (value === undefined || value === null) return null;
  const name = part.isKey ? "key" : "value";
  const serde: unknown = topic[name];
  if (serde === asIs || serde === text || serde === bytes) return checkedContent(name, value);
  try {
    const content = topic[name].encode(value, new EncodingContext(topic.name, part));
    if (!isPromise(content)) return checkedContent(name, content);
    return content.then(
      (later) => checkedContent(name, later),
      (error: unknown) => unwritable(topic, part, error),
    );
  } catch (error) {
    return unwritable(topic, part, error);
  }
}

class EncodingContext implements SerdeContext {
  readonly topic: string;
  readonly isKey: boolean;
  readonly #record: OutgoingRecord;

  constructor(topic: string, { isKey, record }: Part) {
    this.topic = topic;
    this.isKey = isKey;
    this.#record = record;
  }

  /** Made for those who ask: few serdes do. */
  get headers(): readonly RecordHeader[] {
    return this.#record.headers.map(({ key, value }) => ({
      key,
      value: typeof value === "string" ? encodeText(value) : value,
    }));
  }

  setHeader(key: string, value: Content | undefined): void {
    const record = this.#record;
    if (value === undefined && record.headers.length === 0) return;
    const others = record.headers.filter((header) => header.key !== key);
    record.headers = value === undefined ? others : [...others, { key, value }];
  }
}

function unwritable({ name }: AnyTopic, { isKey, key }: Part, cause: unknown): never {
  const record = typeof key === "string" ? `the record with key ${shown(key)}` : "a record";
  const what = `Cannot write to topic ${name}: the ${isKey ? "key" : "value"} of ${record}`;
  const kind = isRetriableSerdeError(cause) ? "network" : "configuration";
  throw new Fault(kind, `${what} cannot be serialized: ${reason(cause)}`, { cause });
}

/** JavaScript programs may pass anything, such as the `messages` that other clients take. */
function checkRecord(record: AnyRecord): void {
  if (typeof record !== "object" || record === null) {
    throw wrongArgument("record", record, "{ key, value, headers, partition, timestamp }");
  }
  checkRecordFields(record);
  const { partition, headers, timestamp } = record;
  if (partition !== undefined && !(Number.isInteger(partition) && partition >= 0)) {
    throw wrongArgument("partition", partition, "a number >= 0");
  }
  if (partition !== undefined && "offset" in record) {
    const what = "Cannot send a consumed record: its partition would bypass the partitioner";
    const remedy = "Send { key, value, headers }, and add partition to keep it";
    throw new Fault("configuration", `${what}. ${remedy}`);
  }
  if (timestamp !== undefined && !Number.isSafeInteger(timestamp)) {
    throw wrongArgument("timestamp", timestamp, "an integer in ms since the Unix epoch");
  }
  if (headers !== undefined) checkHeaders(headers);
}

function checkHeaders(headers: readonly HeaderContent[]): void {
  const areHeaders = Array.isArray(headers) && headers.every((one) => typeof one?.key === "string");
  if (!areHeaders) throw wrongArgument("headers", headers, 'an array of { key: "…", value }');
  for (const { key, value } of headers) {
    checkWellFormed("header name", key);
    const isText = typeof value === "string" && value.isWellFormed();
    if (!isText) checkedContent(`value of header ${key}`, value);
  }
}

function checkedContent(name: string, content: unknown): Content {
  if (typeof content === "string") {
    checkWellFormed(name, content);
    return content;
  }
  if (content === undefined || content === null) return null;
  // Not by `instanceof`: test runners have an Uint8Array of their own.
  const isBytes = ArrayBuffer.isView(content) && (content as Uint8Array).BYTES_PER_ELEMENT === 1;
  if (!isBytes) throw wrongArgument(name, content, "a string, a Uint8Array or null");
  return content as Uint8Array;
}
