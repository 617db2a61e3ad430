// The value of an input record in a table or join. It keeps its bytes, and the headers in which a
// serde may find the schema id: `HEADERS_AS_JSON newline VALUE`.

import type { ConsumerRecord, Topic } from "@odradek/client";
import type { StateCodec } from "../engine/state.ts";
import { type Binary, toBinary, toBytes } from "../storage/row.ts";

/** A topic that is read, whatever types its producers pass. */
export type InputTopic<K, V> = Topic<K, V, never, never>;

export function packRecord({ headers, value }: ConsumerRecord): Binary {
  const pairs = headers.map((header) => [header.key, header.value && toBinary(header.value)]);
  return `${pairs.length === 0 ? "" : toBinary(JSON.stringify(pairs))}\n${toBinary(value ?? "")}`;
}

/** Returns the arguments of `decode`. */
export function unpackRecord<V>(
  topic: InputTopic<unknown, V>,
  stored: Binary,
): [StateCodec<V>, Binary] {
  const end = stored.indexOf("\n");
  const pairs: [string, Binary | null][] =
    end === 0 ? [] : JSON.parse(Buffer.from(stored.slice(0, end), "latin1").toString());
  const headers = pairs.map(([key, value]) => ({
    key,
    value: value === null ? null : toBytes(value),
  }));
  return [{ serde: topic.value, origin: topic, headers }, stored.slice(end + 1)];
}
