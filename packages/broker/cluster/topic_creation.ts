// Topics that brokers create by themselves: those that clients name and nobody has made, and the
// internal ones. It takes some milliseconds, for which whoever asks waits: many clients ask once.

import { type Clock, reason } from "@odradek/base";
import { topicNamed } from "@odradek/metadata";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import { errorName } from "@odradek/protocol/errors";
import type { Logger } from "@odradek/network";
import { CreateTopics } from "@odradek/protocol/messages/create_topics";
import { Refusal } from "@odradek/protocol/refusal";
import type { RequestDraft } from "@odradek/protocol/schema/mod";
import type { ControllerLink, ForwardedFor } from "./controller_link.ts";
import { internalTopic, managedTopics, newInternalTopic } from "./internal_topics/definitions.ts";
import type { MetadataFeed } from "./metadata_feed.ts";

type NewTopic = RequestDraft<typeof CreateTopics>["topics"][number];

export interface TopicCreationOptions {
  readonly controller: Pick<ControllerLink, "askApart" | "forward">;
  readonly config: () => ResolvedConfig;
  readonly metadata: Pick<MetadataFeed, "image" | "next">;
  readonly clock: Clock;
  readonly logger: Pick<Logger, "warn">;
}

const CREATE_VERSION = 7;
const TIMEOUT_MS = 30_000;
/** Whoever asks has other things to do as well. */
const PATIENCE_MS = 2000;
/** The same of the same topic is told again after so long, and of so many topics at most. */
const QUIET_MS = 60_000;
const TOLD_MAX = 100;

export class TopicCreation {
  readonly #options: TopicCreationOptions;
  readonly #underWay = new Map<string, Promise<Refusal | undefined>>();
  /** By what was told, when; monotonic ms. */
  readonly #told = new Map<string, number>();

  constructor(options: TopicCreationOptions) {
    this.#options = options;
  }

  /**
   * Resolves when the topic is there, with undefined, or with why it is not: REQUEST_TIMED_OUT if
   * that may still change. A topic that a client has named gets the defaults of partitions and
   * replicas.
   */
  want(name: string, asked: ForwardedFor): Promise<Refusal | undefined> {
    // Clients need internal topics, but few of them may create any.
    return this.#internal(name) ? this.ensure(name) : this.#await(this.#plain(name), asked);
  }

  /** Like `want`, but in the broker's own name. `settings` apply unless the topic is internal. */
  ensure(
    name: string,
    settings: Readonly<Record<string, string>> = {},
  ): Promise<Refusal | undefined> {
    const configs = Object.entries(settings).map(([key, value]) => ({ name: key, value }));
    return this.#await(this.#internal(name) ?? { ...this.#plain(name), configs }, undefined);
  }

  async #await(topic: NewTopic, asked: ForwardedFor | undefined): Promise<Refusal | undefined> {
    const { name } = topic;
    const { clock, metadata } = this.#options;
    const { promise: late, resolve } = Promise.withResolvers<Refusal>();
    const timer = clock.schedule(PATIENCE_MS, () => resolve(new Refusal("REQUEST_TIMED_OUT")));
    try {
      const creating = this.#underWay.get(name) ?? this.#begin(topic, asked);
      let refusal = await Promise.race([creating, late]);
      // A controller on another node may be ahead of what is known here.
      while (refusal === undefined && topicNamed(metadata.image, name) === undefined) {
        refusal = await Promise.race([metadata.next(), late]);
      }
      return refusal;
    } finally {
      timer.cancel();
    }
  }

  #begin(topic: NewTopic, asked: ForwardedFor | undefined): Promise<Refusal | undefined> {
    const { name } = topic;
    const creating = this.#create(topic, asked).finally(() => this.#underWay.delete(name));
    this.#underWay.set(name, creating);
    return creating;
  }

  /** Continues if the first client disconnects, since others may wait for the topic. */
  async #create(topic: NewTopic, asked: ForwardedFor | undefined): Promise<Refusal | undefined> {
    const { controller } = this.#options;
    const body = { topics: [topic], timeoutMs: TIMEOUT_MS };
    const request = { version: CREATE_VERSION, body };
    try {
      const answer = asked === undefined
        ? await controller.askApart(CreateTopics, CREATE_VERSION, body)
        : await controller.forward(CreateTopics, request, withoutSignal(asked));
      const { errorCode = 0, errorMessage } = answer.topics[0] ?? {};
      const error = errorName(errorCode);
      if (error === "NONE" || error === "TOPIC_ALREADY_EXISTS") return undefined;
      return this.#refused(topic.name, new Refusal(error, errorMessage ?? undefined));
    } catch (error) {
      const refusal = error instanceof Refusal ? error : undefined;
      return this.#refused(topic.name, refusal ?? new Refusal("REQUEST_TIMED_OUT", reason(error)));
    }
  }

  /** Says it, for most clients do not: they wait for the topic without a word. */
  #refused(name: string, refusal: Refusal): Refusal {
    const { clock, logger } = this.#options;
    const nowMs = clock.monotonic();
    const why = `${refusal.message}${remedyOf(name, refusal)}`;
    const line = `Auto topic creation failed for ${name}: ${why}`;
    for (const [told, atMs] of this.#told) if (nowMs - atMs >= QUIET_MS) this.#told.delete(told);
    if (this.#told.has(line) || this.#told.size >= TOLD_MAX) return refusal;
    this.#told.set(line, nowMs);
    logger.warn(line);
    return refusal;
  }

  /** As in Kafka 4, a default that is set on this broker overrides the controller's (-1). */
  #plain(name: string): NewTopic {
    const config = this.#options.config();
    const explicit = (key: "num.partitions" | "default.replication.factor"): number =>
      config.isSet(key) ? config.value(key) : -1;
    const numPartitions = explicit("num.partitions");
    const replicationFactor = explicit("default.replication.factor");
    return { name, numPartitions, replicationFactor, assignments: [], configs: [] };
  }

  #internal(name: string): NewTopic | undefined {
    const { config, metadata: { image } } = this.#options;
    const topic = managedTopics(config()).find((one) => one.name === name);
    if (topic === undefined) return undefined;
    const made = newInternalTopic(topic, { config: config(), image });
    const configs = [...made.settings].map(([key, value]) => ({ name: key, value }));
    return { ...made, name, assignments: [], configs };
  }
}

function withoutSignal({ signal: _, ...asked }: ForwardedFor): ForwardedFor {
  return asked;
}

function remedyOf(name: string, { error }: Refusal): string {
  if (error !== "INVALID_REPLICATION_FACTOR") return "";
  const key = internalTopic(name)?.replicationFactor ?? "default.replication.factor";
  return ` Start more brokers, or set ${key} to the number of brokers`;
}
