// Resolves the topics and patterns of one loop to a subscription, and topic names to serdes.

import { type AnyTopic, topicsByName } from "../serdes/topic.ts";
import { isTopicPattern, type TopicPattern, type TopicSource } from "../serdes/topic_pattern.ts";
import { wrongArgument } from "../settings.ts";
import type { TopicSelection } from "./subscribed_topics.ts";

export class TopicSet {
  /** The topics that are listed by name. */
  readonly named: ReadonlyMap<string, AnyTopic>;
  readonly #patterns: readonly TopicPattern<unknown, unknown>[];
  /** The named topics, and those that have matched a pattern. */
  readonly #resolved: Map<string, TopicSource>;

  /** Throws Fault "configuration" unless each source is a topic or a pattern. */
  constructor(sources: TopicSource | readonly TopicSource[]) {
    const all = [sources].flat();
    const regExp = all.find((one) => one instanceof RegExp);
    if (regExp !== undefined) throw wrongArgument("topics", regExp, `topicPattern(${regExp})`);
    this.#patterns = all.filter(isTopicPattern);
    const topics = all.filter((one): one is AnyTopic => !isTopicPattern(one));
    if (this.#patterns.length === 0) this.named = topicsByName(sources as AnyTopic);
    else this.named = topics.length === 0 ? new Map() : topicsByName(topics);
    this.#resolved = new Map(this.named);
  }

  /** The distinct serdes of all keys and values. */
  get serdes(): TopicSource["value"][] {
    const sources = [...this.named.values(), ...this.#patterns];
    return [...new Set(sources.flatMap(({ key, value }) => [key, value]))];
  }

  /** The subscription. Patterns do not match `excluded`. */
  selection(excluded?: string): TopicSelection {
    if (this.#patterns.length === 0) return [...this.named.keys()];
    return (name) => name !== excluded && this.get(name) !== undefined;
  }

  /** The serdes of a topic: its own, or those of the first pattern that matches. */
  get(name: string): TopicSource | undefined {
    const known = this.#resolved.get(name);
    if (known !== undefined) return known;
    const pattern = this.#patterns.find(({ matches }) => matches(name));
    if (pattern !== undefined) this.#resolved.set(name, pattern);
    return pattern;
  }
}
