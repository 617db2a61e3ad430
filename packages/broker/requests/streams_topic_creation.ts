// Creates the repartition and changelog topics of streams groups in the name of a member. Its
// heartbeat does not wait: a later one sees the topics, or gets the reason why they are missing.

import { reason } from "@odradek/base";
import { CLUSTER, type RequestContext } from "@odradek/network";
import { errorName } from "@odradek/protocol/errors";
import { CreateTopics } from "@odradek/protocol/messages/create_topics";
import { limitDetail } from "@odradek/protocol/refusal";
import type { ForwardedFor } from "../cluster/controller_link.ts";
import { listTopics, type StreamsTopic } from "../groups/streams/topology/topology.ts";
import { forwardedFor } from "./forwarded_for.ts";
import type { Services } from "./services.ts";

export type StreamsTopicServices = Pick<Services, "clock" | "hooks" | "logger"> & {
  readonly controller: Pick<Services["controller"], "forward">;
};

const CREATE_VERSION = 7;
const TIMEOUT_MS = 30_000;
/** The controller's limit on records per request. Later heartbeats create the other topics. */
const RECORDS_MAX = 10_000;
/** Remembered failures. Beyond that, the oldest topic is retried early. */
const FAILURES_MAX = 10_000;

interface CreationFailure {
  readonly message: string;
  /** Monotonic ms. */
  readonly retryAtMs: number;
}

export class StreamsTopicCreation {
  readonly #services: StreamsTopicServices;
  readonly #inFlight = new Set<string>();
  readonly #failures = new Map<string, CreationFailure>();

  constructor(services: StreamsTopicServices) {
    this.#services = services;
  }

  /**
   * Starts to create the topics, except those that are in flight or have failed within `backoffMs`.
   * Returns what is known to prevent their creation.
   */
  create(
    topics: readonly StreamsTopic[],
    context: RequestContext,
    backoffMs: number,
  ): string | undefined {
    const denied = this.#denied(topics, context);
    if (denied.length > 0) return `the principal needs Create on ${listTopics(denied)}`;
    const nowMs = this.#services.clock.monotonic();
    const due: StreamsTopic[] = [];
    const failed: string[] = [];
    let records = 0;
    for (const topic of topics) {
      const failure = this.#failures.get(topic.name);
      if (failure !== undefined) failed.push(`${topic.name} (${failure.message})`);
      if (this.#inFlight.has(topic.name) || nowMs < (failure?.retryAtMs ?? nowMs)) continue;
      records += 1 + topic.partitions + topic.topicConfigs.length;
      if (due.length === 0 || records <= RECORDS_MAX) due.push(topic);
    }
    // Other members wait for the topics too, so the creation outlives this request.
    const { signal: _, ...caller } = forwardedFor(context);
    if (due.length > 0) void this.#send(due, caller, backoffMs);
    if (failed.length === 0) return undefined;
    return limitDetail(`creation failed for ${listTopics(failed)}`);
  }

  #denied(topics: readonly StreamsTopic[], context: RequestContext): string[] {
    const { hooks } = this.#services;
    if (hooks.allows(context, "Create", CLUSTER)) return [];
    const names = topics.map(({ name }) => name);
    return names.filter((name) => !hooks.authorize(context, "Create", { type: "Topic", name }));
  }

  async #send(topics: readonly StreamsTopic[], caller: ForwardedFor, backoffMs: number) {
    const { clock, logger } = this.#services;
    for (const { name } of topics) this.#inFlight.add(name);
    const errors = await this.#errorsOf(topics, caller);
    const changed: string[] = [];
    for (const { name } of topics) {
      const message = errors.get(name);
      const previous = this.#failures.get(name)?.message;
      this.#inFlight.delete(name);
      this.#failures.delete(name);
      if (message === undefined) continue;
      this.#failures.set(name, { message, retryAtMs: clock.monotonic() + backoffMs });
      if (message !== previous) changed.push(`${name} (${message})`);
    }
    for (const name of this.#failures.keys()) {
      if (this.#failures.size <= FAILURES_MAX) break;
      this.#failures.delete(name);
    }
    if (changed.length === 0) return;
    logger.warn(`Cannot create internal topics of a streams group: ${listTopics(changed)}`);
  }

  /** The error message of each topic that was not created. */
  async #errorsOf(
    topics: readonly StreamsTopic[],
    caller: ForwardedFor,
  ): Promise<Map<string, string>> {
    const body = { topics: topics.map(creatable), timeoutMs: TIMEOUT_MS };
    try {
      const request = { version: CREATE_VERSION, body };
      const response = await this.#services.controller.forward(CreateTopics, request, caller);
      const errors = new Map<string, string>();
      for (const { name, errorCode, errorMessage } of response.topics) {
        const error = errorName(errorCode);
        if (error === "NONE" || error === "TOPIC_ALREADY_EXISTS") continue;
        errors.set(name, errorMessage ?? error);
      }
      return errors;
    } catch (error) {
      return new Map(topics.map(({ name }) => [name, reason(error)]));
    }
  }
}

function creatable({ name, partitions, replicationFactor, topicConfigs }: StreamsTopic) {
  return {
    name,
    numPartitions: partitions,
    replicationFactor: replicationFactor === 0 ? -1 : replicationFactor,
    assignments: [],
    configs: topicConfigs.map(({ key, value }) => ({ name: key, value })),
  };
}
