// The topics that a program subscribes to, and where to begin with each.

import { BrokerRefused } from "@odradek/client/internal";
import type { KafkaSession } from "../connection/session.ts";
import { KafkaJSNonRetriableError } from "../errors/errors.ts";
import { kafkajsErrorOf } from "../errors/kafkajs_error_of.ts";
import type { ConsumerSubscribeTopic, ConsumerSubscribeTopics } from "../types/consumer.ts";

export class TopicSubscription {
  readonly #session: KafkaSession;
  /** Whether to begin with the first message where the group has no offset, by topic. */
  readonly #topics = new Map<string, boolean>();

  constructor(session: KafkaSession) {
    this.#session = session;
  }

  get all(): ReadonlyMap<string, boolean> {
    return new Map(this.#topics);
  }

  /**
   * Topics that are named are there at once: programs may call `run` without waiting for this.
   * Rejects with KafkaJSNonRetriableError for what selects no topics.
   */
  async add(subscription: ConsumerSubscribeTopics | ConsumerSubscribeTopic): Promise<void> {
    const { fromBeginning = false } = subscription;
    const wanted = wantedTopics(subscription);
    const named = wanted.filter((one) => typeof one === "string");
    const patterns = wanted.filter((one) => one instanceof RegExp);
    for (const name of named) this.#topics.set(name, fromBeginning);
    await this.#session.connect();
    await Promise.all(named.map((name) => this.#find(name)));
    for (const name of await this.#matching(patterns)) this.#topics.set(name, fromBeginning);
  }

  /** Those that exist now. */
  async #matching(patterns: readonly RegExp[]): Promise<string[]> {
    const session = this.#session;
    if (patterns.length === 0) return [];
    const all = await session.retrying(() => session.cluster.topics());
    const isWanted = (name: string) => patterns.some((pattern) => has(pattern, name));
    return all.map(({ name }) => name).filter(isWanted);
  }

  /** Creates a topic that does not exist, if the consumer and the brokers allow that. */
  async #find(name: string): Promise<void> {
    const { cluster } = this.#session;
    const missing = await this.#session.retrying(async () => {
      try {
        await cluster.topic(name);
      } catch (error) {
        const isMissing =
          error instanceof BrokerRefused && error.error === "UNKNOWN_TOPIC_OR_PARTITION";
        // It may be in progress only if the consumer has it created.
        if (isMissing && !cluster.settings.autoCreateTopics) return error;
        throw error;
      }
    });
    if (missing !== undefined) throw kafkajsErrorOf(missing);
  }
}

/** A pattern with the flag "g" remembers where it was. */
function has(pattern: RegExp, name: string): boolean {
  pattern.lastIndex = 0;
  return pattern.test(name);
}

function wantedTopics(
  subscription: ConsumerSubscribeTopics | ConsumerSubscribeTopic,
): readonly (string | RegExp)[] {
  const { topic, topics } = subscription as Partial<
    ConsumerSubscribeTopics & ConsumerSubscribeTopic
  >;
  if (!topic && !topics) throw new KafkaJSNonRetriableError('Missing required argument "topics"');
  if (topics && !Array.isArray(topics)) {
    throw new KafkaJSNonRetriableError('Argument "topics" must be an array');
  }
  const wanted: readonly (string | RegExp)[] = topics ?? [topic as string | RegExp];
  for (const one of wanted) {
    if (typeof one === "string" || one instanceof RegExp) continue;
    const what = `Invalid topic ${one} (${typeof one})`;
    throw new KafkaJSNonRetriableError(`${what}, the topic name has to be a String or a RegExp`);
  }
  return wanted;
}
