// A topic that knows the types of its keys and values. Producers and consumers share the
// value.

import { checkOptions } from "../options/check_options.ts";
import { wrongArgument } from "../settings.ts";
import { bytes, type Serde, text } from "./serde.ts";

/** Consumers get `K` and `V`. Producers pass `KeyInput` and `ValueInput`. */
export interface Topic<K = string, V = Uint8Array, KeyInput = K, ValueInput = V> {
  readonly name: string;
  readonly key: Serde<K, KeyInput>;
  readonly value: Serde<V, ValueInput>;
}

export interface TopicSerdes<K, V, KeyInput = K, ValueInput = V> {
  /** Default: `text`. */
  readonly key?: Serde<K, KeyInput>;
  /** Default: `bytes`. */
  readonly value?: Serde<V, ValueInput>;
}

const SERDE_NAMES = { of: "topic()", known: { key: true, value: true } };

/** Any topic, for parameters that take several of different types. */
export type AnyTopic = Topic<unknown, unknown>;

/**
 * Declares a topic and its serdes: `topic("orders", { value: json<Order>() })`. It does not create
 * the topic. Throws Fault "configuration" for an invalid name or serde.
 */
export function topic<
  K = string,
  V = Uint8Array,
  Name extends string = string,
  KeyInput = K,
  ValueInput = V,
>(
  name: Name,
  serdes: TopicSerdes<K, V, KeyInput, ValueInput> = {},
): Topic<K, V, KeyInput, ValueInput> & { readonly name: Name } {
  if (typeof name !== "string" || name === "") {
    throw wrongArgument("topic", name, "a non-empty string");
  }
  // Another topic is a valid source of serdes.
  if (!isTopic(serdes)) checkOptions(serdes, SERDE_NAMES);
  // Without a serde, the type parameters have their defaults.
  const {
    key = text as Serde<unknown> as Serde<K, KeyInput>,
    value = bytes as Serde<unknown> as Serde<V, ValueInput>,
  } = serdes as TopicSerdes<K, V, KeyInput, ValueInput>;
  checkSerde("key", key);
  checkSerde("value", value);
  return { name, key, value };
}

/** Whether it was made by `topic`, or looks so. */
export function isTopic(value: unknown): value is AnyTopic {
  const { name, key } = (value ?? {}) as Partial<AnyTopic>;
  return typeof key?.encode === "function" && name !== undefined;
}

/** Throws Fault "configuration" unless they are topics made by `topic`, of different names. */
export function topicsByName<T extends AnyTopic>(topics: T | readonly T[]): Map<string, T> {
  const all = [topics].flat() as T[];
  const areTopics = all.length > 0 && all.every((one) => typeof one?.key?.decode === "function");
  if (!areTopics) throw wrongArgument("topics", topics, "topic(name), or an array of them");
  const byName = new Map(all.map((one) => [one.name, one]));
  if (byName.size < all.length) throw wrongArgument("topics", topics, "no duplicate topics");
  return byName;
}

function checkSerde(name: string, serde: Partial<Serde<unknown>>): void {
  if (typeof serde?.encode === "function" && typeof serde.decode === "function") return;
  throw wrongArgument(name, serde, "a serde, such as text, bytes or json()");
}
