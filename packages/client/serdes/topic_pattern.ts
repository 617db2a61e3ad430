// Selects topics by name, including topics that are created later.

import { wrongArgument } from "../settings.ts";
import type { Serde } from "./serde.ts";
import { type AnyTopic, topic, type TopicSerdes } from "./topic.ts";

/** All topics whose names match, and the serdes that they share. */
export interface TopicPattern<K = string, V = Uint8Array> {
  readonly matches: (name: string) => boolean;
  readonly key: Serde<K>;
  readonly value: Serde<V>;
}

/** What a consumer subscribes to: a `topic` or a `topicPattern`. */
export type TopicSource = AnyTopic | TopicPattern<unknown, unknown>;

/**
 * Declares a pattern subscription: `topicPattern(/^orders\./, { value: json<Order>() })`. Internal
 * topics never match. Throws Fault "configuration" for an invalid pattern or serde.
 */
export function topicPattern<K = string, V = Uint8Array>(
  pattern: RegExp | ((name: string) => boolean),
  serdes: TopicSerdes<K, V> = {},
): TopicPattern<K, V> {
  const { key, value } = topic("pattern", serdes);
  if (typeof pattern === "function") return { matches: pattern, key, value };
  if (typeof pattern?.exec !== "function") {
    throw wrongArgument("pattern", pattern, "a RegExp, or a function that selects names");
  }
  // Unlike `test`, `search` keeps no state between calls if the pattern has the flag g or y.
  return { matches: (name) => name.search(pattern) >= 0, key, value };
}

export function isTopicPattern(source: unknown): source is TopicPattern<unknown, unknown> {
  return typeof (source as Partial<TopicPattern> | undefined)?.matches === "function";
}
