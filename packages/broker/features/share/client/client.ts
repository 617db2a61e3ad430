// The client of the share coordinators. It finds a share partition's coordinator in the metadata,
// as FindCoordinator would, and retries while that coordinator is unavailable.

import { type Clock, type NodeId, sleep } from "@odradek/base";
import { exponentialBackoff } from "@odradek/base/async/backoff";
import type { ClusterImage } from "@odradek/metadata";
import type { RareLines } from "@odradek/network";
import { type ErrorName, errors } from "@odradek/protocol/errors";
import { placeOf } from "../../../coordinators/route.ts";
import { SHARE_STATE_TOPIC } from "../../../cluster/internal_topics/definitions.ts";
import { type CallOutcome, isRefused, type Refused } from "../../../calls/refused.ts";
import type { TopicCreation } from "../../../cluster/topic_creation.ts";
import { hasPartition } from "../coordinator/decide.ts";
import type {
  ShareCalls,
  ShareCallType,
  ShareOperation,
  ShareResults,
} from "../coordinator/types.ts";
import type { ShareStateCounts } from "../counts.ts";
import { shareKeyOf } from "../key.ts";
import type { ShareStateClient } from "../../../coordinators/share_state.ts";
import type { LocalShareCoordinators } from "./local.ts";
import { CANCELLED, type RemoteShareCoordinators } from "./remote.ts";

export interface RoutingStateClientOptions {
  readonly nodeId: NodeId;
  readonly image: () => ClusterImage;
  readonly local: Pick<LocalShareCoordinators, "send">;
  readonly remote: Pick<RemoteShareCoordinators, "send">;
  readonly creation: Pick<TopicCreation, "ensure">;
  readonly counts: ShareStateCounts;
  readonly clock: Clock;
  readonly log: RareLines;
  /** Aborts when the broker shuts down. Calls are not retried after that. */
  readonly signal: AbortSignal;
}

type Outcome<T extends ShareCallType> = Promise<CallOutcome<ShareResults[T]>>;

/**
 * No attempt begins later than this after the first. It is longer than a broker's session, so a
 * call outlasts a failover, and shorter than the 30 s for which a consumer waits for a response.
 */
export const RETRY_MS_MAX = 15_000;
const BACKOFF_MS = 5;
const BACKOFF_MS_MAX = 250;

const RETRIABLE: ReadonlySet<ErrorName> = new Set<ErrorName>([
  "COORDINATOR_NOT_AVAILABLE",
  "COORDINATOR_LOAD_IN_PROGRESS",
  "NOT_COORDINATOR",
  "NETWORK_EXCEPTION",
  "REQUEST_TIMED_OUT",
]);

/** Errors that the caller handles in normal operation, and that are therefore not logged. */
const EXPECTED: ReadonlySet<ErrorName> = new Set<ErrorName>([
  "FENCED_LEADER_EPOCH",
  "FENCED_STATE_EPOCH",
  "INVALID_REQUEST",
  "UNKNOWN_TOPIC_OR_PARTITION",
]);

/** Clients can cause this call, and a coordinator's empty response would count as its failure. */
const EMPTY_GROUP_ID: Refused = { refused: "INVALID_REQUEST", detail: "The group id is empty" };

export class RoutingStateClient implements ShareStateClient {
  readonly #options: RoutingStateClientOptions;

  constructor(options: RoutingStateClientOptions) {
    this.#options = options;
  }

  initialize(call: ShareCalls["initialize"], signal?: AbortSignal): Outcome<"initialize"> {
    return this.#call("initialize", call, signal);
  }

  read(call: ShareCalls["read"]): Outcome<"read"> {
    return this.#call("read", call);
  }

  write(call: ShareCalls["write"]): Outcome<"write"> {
    return this.#call("write", call);
  }

  delete(call: ShareCalls["delete"], signal?: AbortSignal): Outcome<"delete"> {
    return this.#call("delete", call, signal);
  }

  summary(call: ShareCalls["summary"]): Outcome<"summary"> {
    return this.#call("summary", call);
  }

  async #call<T extends ShareCallType>(
    type: T,
    call: ShareCalls[T],
    caller?: AbortSignal,
  ): Outcome<T> {
    if (call.groupId === "") return EMPTY_GROUP_ID;
    const { clock, signal } = this.#options;
    const operation = { type, key: shareKeyOf(call), call } as ShareOperation;
    const deadlineMs = clock.monotonic() + RETRY_MS_MAX;
    for (let retries = 0; ; retries++) {
      if (caller?.aborted) return CANCELLED;
      const outcome = await this.#attempt(operation, caller);
      if (!isRefused(outcome)) return outcome as ShareResults[T];
      if (!this.#isRetriable(operation, outcome)) {
        return EXPECTED.has(outcome.refused) ? outcome : this.#failed(operation, outcome);
      }
      const backoffMs = exponentialBackoff(retries, BACKOFF_MS, BACKOFF_MS_MAX);
      const isLate = clock.monotonic() + backoffMs > deadlineMs;
      // Rejects only when the signal aborts.
      if (!isLate) await sleep(clock, backoffMs, signal).catch(() => undefined);
      if (isLate || signal.aborted) {
        const { refused, detail = errors[refused].message } = outcome;
        return this.#failed(operation, { refused: "COORDINATOR_NOT_AVAILABLE", detail });
      }
    }
  }

  #attempt(
    operation: ShareOperation,
    caller: AbortSignal | undefined,
  ): Promise<CallOutcome<object>> {
    const { nodeId, image, local, remote } = this.#options;
    const place = placeOf(image(), SHARE_STATE_TOPIC.name, operation.key);
    if (place === undefined) return this.#createTopic();
    const { leader, partition } = place.partition;
    if (leader === nodeId) return local.send({ topicId: place.topicId, partition }, operation);
    if (leader >= 0) return remote.send(leader, operation, caller);
    const detail = `${SHARE_STATE_TOPIC.name}-${partition} has no leader`;
    return Promise.resolve({ refused: "COORDINATOR_NOT_AVAILABLE", detail });
  }

  /** Always returns a retriable error: the next attempt finds the topic. */
  async #createTopic(): Promise<Refused> {
    const { name } = SHARE_STATE_TOPIC;
    const refusal = await this.#options.creation.ensure(name);
    const detail = `${name} does not exist yet${refusal ? `: ${refusal.message}` : ""}`;
    return { refused: "COORDINATOR_NOT_AVAILABLE", detail };
  }

  #isRetriable({ call }: ShareOperation, { refused }: Refused): boolean {
    if (RETRIABLE.has(refused)) return true;
    // The coordinator's metadata is behind this broker's, or ahead of it.
    return refused === "UNKNOWN_TOPIC_OR_PARTITION" && hasPartition(this.#options.image(), call);
  }

  #failed({ type, call }: ShareOperation, outcome: Refused): Refused {
    const { counts, image, log, signal } = this.#options;
    if (signal.aborted) return outcome;
    counts.shareStateFailures++;
    const { groupId, topicId, partition } = call;
    const { refused, detail = errors[refused].message } = outcome;
    const topic = image().topics.get(topicId)?.name ?? topicId;
    const what = `Share state ${type} failed for ${topic}-${partition} of group ${groupId}`;
    log.warn(`state ${refused}`, `${what}: ${detail} (${refused})`);
    return outcome;
  }
}
