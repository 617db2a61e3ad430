// A message as programs pass it, made into the form from which batches copy it.

import type { RecordForm } from "@odradek/protocol/records/writing/record_form";
import type { IHeaders, Message, TopicMessages } from "../types/producer.ts";

type Content = Uint8Array | string | null;
type Header = { readonly key: string; readonly value: Content };

const NO_HEADERS: readonly Header[] = [];

/** Filled again for each message. */
const parts: { key: Content; value: Content; headers: readonly Header[]; timestamp: number } = {
  key: null,
  value: null,
  headers: NO_HEADERS,
  timestamp: 0,
};

export function fillForm(form: RecordForm, message: Message, now: number): void {
  const { timestamp, headers } = message;
  parts.key = message.key ?? null;
  parts.value = message.value;
  parts.headers = headers === undefined || headers === null ? NO_HEADERS : headersOf(headers);
  parts.timestamp = timestamp ? Number(timestamp) : now;
  form.fill(parts);
}

/** A copy for a call that waits for metadata, so that the caller may reuse its arguments. */
export function ownedTopic({ topic, messages }: TopicMessages): TopicMessages {
  return { topic, messages: messages.map(ownedMessage) };
}

function ownedMessage(message: Message): Message {
  const { key, value, headers } = message;
  const own = { ...message, value: copyOf(value) };
  if (key !== undefined) own.key = copyOf(key);
  if (headers) {
    own.headers = {};
    for (const name in headers) own.headers[name] = copyOf(headers[name]);
  }
  return own;
}

function copyOf<T>(content: T): T {
  if (Array.isArray(content)) return content.map(copyOf) as T;
  return ArrayBuffer.isView(content)
    ? (Buffer.from(content as unknown as Uint8Array) as T)
    : content;
}

/** A list of values is a header for each. */
function headersOf(headers: IHeaders): readonly Header[] {
  const all: Header[] = [];
  for (const key in headers) {
    const value = headers[key];
    if (!Array.isArray(value)) all.push({ key, value: value ?? null });
    else for (const one of value) all.push({ key, value: one ?? null });
  }
  return all.length === 0 ? NO_HEADERS : all;
}
