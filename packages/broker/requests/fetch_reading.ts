// What a fetch reads: finds each partition, reads all, and waits until there is enough. It need not
// look at what a session has at rest.

import { safeInteger } from "@odradek/base";
import { topicNamed } from "@odradek/metadata";
import { CLUSTER, type RequestContext } from "@odradek/network";
import type { FetchRequest } from "@odradek/protocol/messages/fetch";
import type { FetchTerms } from "../partitions/fetch.ts";
import { type CallOutcome, isRefused, type Refused } from "../partitions/refused.ts";
import type { FetchAnswer, FetchCall, MaybePromise, Outcomes } from "../partitions/service.ts";
import type { SessionPartition } from "../sessions/fetch_sessions.ts";
import type { Session } from "../sessions/session.ts";
import type { Services } from "./services.ts";
import { PREAUTHORIZED, resolveTopic } from "./topics.ts";

export type FetchServices = Pick<
  Services,
  "image" | "partitions" | "sessions" | "hooks" | "quotas" | "clock" | "config" | "ownerOf"
>;

/** From here on a request names topics by id (KIP-516). */
export const FETCH_BY_ID_SINCE = 13;
export const READ_COMMITTED = 1;

/** One partition: where it is read, or why it is not. */
export interface FetchPart {
  readonly asked: SessionPartition;
  readonly call: FetchCall | undefined;
  outcome: CallOutcome<FetchAnswer>;
}

export interface FetchQuestion {
  readonly services: FetchServices;
  readonly request: FetchRequest;
  readonly context: RequestContext;
}

type Parts = readonly FetchPart[];

const NOT_READ: Refused = { refused: "UNKNOWN_SERVER_ERROR" };
const NOTHING_YET = -1;

export class FetchReading {
  readonly #question: FetchQuestion;
  readonly #terms: FetchTerms;
  readonly #bytesMax: number;
  readonly #bytesMin: number;
  readonly #deadlineMs: number;
  /** The revision of the ACLs by which the partitions were last authorized. */
  #revision: number;

  constructor(question: FetchQuestion) {
    const { services: { clock, config, quotas, hooks }, request, context } = question;
    this.#question = question;
    this.#terms = termsOf(question);
    this.#bytesMax = Math.min(request.maxBytes, config.value("fetch.max.bytes"));
    if (quotas?.isOn === true && this.#terms.replicaId < 0) {
      this.#bytesMax = Math.min(this.#bytesMax, quotas.fetchBytesMax(context));
    }
    this.#bytesMin = Math.min(request.minBytes, this.#bytesMax);
    this.#deadlineMs = clock.monotonic() + request.maxWaitMs;
    this.#revision = hooks.revision();
  }

  /**
   * Who reads, and how, if what is quiet may rest. Not where several partitions must have something
   * to make up enough, nor where another replica may come to be the one to ask.
   */
  get reader(): string | undefined {
    const { replicaId, brokerEpoch, isReadCommitted, mayReadFollower, rack } = this.#terms;
    const { partitions, hooks } = this.#question.services;
    if (partitions.rest === undefined || this.#bytesMin > 1 || rack !== "") return undefined;
    // Who may read what is asked again when it may have changed.
    return `${replicaId} ${brokerEpoch} ${isReadCommitted} ${mayReadFollower} ${hooks.revision()}`;
  }

  /** What was read when there was enough, the time was up, or nobody wanted it any more. */
  read(asked: readonly SessionPartition[], session?: Session): MaybePromise<Parts> {
    return this.#read(asked.map((one) => this.#prepare(one)), { session, before: NOTHING_YET });
  }

  /** `before`: so many bytes the last read has given. */
  #read(
    parts: Parts,
    given: { readonly session: Session | undefined; readonly before: number },
  ): MaybePromise<Parts> {
    const reading = parts.filter(({ call }) => call !== undefined);
    if (reading.length === 0 && given.session?.hasRest !== true) return parts;
    const { partitions } = this.#question.services;
    const outcomes = partitions.fetch(callsOf(reading), {
      ...this.#terms,
      bytesMax: this.#bytesMax,
    });
    const take = (taken: Outcomes<FetchAnswer>): MaybePromise<Parts> => {
      for (let i = 0; i < reading.length; i++) {
        (reading[i] as FetchPart).outcome = taken[i] ?? NOT_READ;
      }
      return this.#isDone(reading, given.before)
        ? this.#named(parts)
        : this.#readLater(parts, { reading, session: given.session });
    };
    return outcomes instanceof Promise ? outcomes.then(take) : take(outcomes);
  }

  #isDone(reading: Parts, bytesBefore: number): boolean {
    const bytes = bytesOf(reading);
    // There was something to wake up for, and it was not more bytes: other limits keep them small.
    return bytes === bytesBefore || this.#timeLeftMs <= 0 ||
      this.#question.context.signal.aborted || bytes >= this.#bytesMin || reading.some(isUrgent);
  }

  async #readLater(
    parts: Parts,
    { reading, session }: { readonly reading: Parts; readonly session: Session | undefined },
  ): Promise<Parts> {
    const { services: { partitions }, context: { signal } } = this.#question;
    const before = bytesOf(reading);
    for (const { outcome } of reading) if (!isRefused(outcome)) outcome.lease?.release();
    const resting = session?.nextWaking();
    const restless = session === undefined ? reading : this.rest(reading, session);
    await partitions.waitForData(callsOf(restless), {
      ...this.#terms,
      bytesMin: this.#bytesMin,
      bytesFound: restless.map(sizeOf),
      timeoutMs: this.#timeLeftMs,
      signal,
      resting,
    });
    const next = session === undefined
      ? this.#reauthorize(parts)
      : session.toRead().map((asked) => this.#prepare(asked));
    return await this.#read(next, { session, before });
  }

  /** A fetch may be parked for as long as its client likes, so an ACL may have been revoked. */
  #reauthorize(parts: Parts): Parts {
    const revision = this.#question.services.hooks.revision();
    if (revision === this.#revision) return parts;
    this.#revision = revision;
    return parts.map((part) => (part.call === undefined ? part : this.#prepare(part.asked)));
  }

  get #timeLeftMs(): number {
    return this.#deadlineMs - this.#question.services.clock.monotonic();
  }

  /** Puts to rest where a read has found nothing, and returns the others. */
  rest(parts: Parts, session: Session): Parts {
    const { partitions } = this.#question.services;
    return parts.filter((part) => {
      const { asked, call } = part;
      if (call === undefined || isUrgent(part) || sizeOf(part) > 0) return true;
      const terms = this.#terms;
      return !session.rest(asked, (sleeper) => partitions.rest?.(call, { terms, sleeper }));
    });
  }

  /** Runs for every read of a partition: a session stores neither a topic nor a decision. */
  #prepare(asked: SessionPartition): FetchPart {
    const { services, context } = this.#question;
    const isFollower = this.#terms.replicaId >= 0;
    if (isFollower && !services.hooks.authorize(context, "ClusterAction", CLUSTER)) {
      return rejected(asked, { refused: "TOPIC_AUTHORIZATION_FAILED" });
    }
    const topic = resolveTopic(services, context, {
      operation: isFollower ? PREAUTHORIZED : "Read",
      name: asked.topic,
      id: context.version >= FETCH_BY_ID_SINCE ? asked.topicId : undefined,
    });
    if (topic === "UNKNOWN_TOPIC_ID") return rejected(asked, this.#missing(asked));
    if (typeof topic === "string") return rejected(asked, { refused: topic });
    if (topic.partitions[asked.partition] === undefined) {
      return rejected(asked, { refused: "UNKNOWN_TOPIC_OR_PARTITION" });
    }
    const call = asked.topicId === topic.id ? asked : { ...asked, topicId: topic.id };
    return { asked, call, outcome: NOT_READ };
  }

  /** As Kafka, for which a session remembers topics by name: what it has lost was there once. */
  #missing({ topic }: SessionPartition): Refused {
    if (topic === "") return { refused: "UNKNOWN_TOPIC_ID" };
    const isAnother = topicNamed(this.#question.services.image(), topic) !== undefined;
    return { refused: isAnother ? "INCONSISTENT_TOPIC_ID" : "UNKNOWN_TOPIC_OR_PARTITION" };
  }

  /** Topics that were deleted while a fetch waited. */
  #named(parts: Parts): Parts {
    if (this.#question.context.version < FETCH_BY_ID_SINCE) return parts;
    for (const part of parts) {
      if (part.call === undefined || !isRefused(part.outcome)) continue;
      if (part.outcome.refused !== "UNKNOWN_TOPIC_OR_PARTITION") continue;
      part.outcome = this.#missing(part.asked);
    }
    return parts;
  }
}

/** From here on consumers may read from followers (KIP-392). */
const FOLLOWERS_READ_SINCE = 11;

function termsOf({ services: { config }, request, context }: FetchQuestion): FetchTerms {
  const replicaId = replicaOf(request, context);
  return {
    replicaId,
    brokerEpoch: safeInteger(request.replicaState.replicaEpoch),
    isReadCommitted: request.isolationLevel === READ_COMMITTED,
    mayReadFollower: replicaId < 0 && context.version >= FOLLOWERS_READ_SINCE,
    rack: replicaId < 0 && config.value("replica.selector.class") !== null ? request.rackId : "",
    listener: context.connection.listener,
  };
}

/** From here on the follower's id stands in a struct of its own (KIP-903). */
const REPLICA_STATE_SINCE = 15;

/** -1: a consumer. */
export function replicaOf(
  request: FetchRequest,
  { version }: Pick<RequestContext, "version">,
): number {
  return version < REPLICA_STATE_SINCE ? request.replicaId : request.replicaState.replicaId;
}

function rejected(asked: SessionPartition, outcome: Refused): FetchPart {
  return { asked, call: undefined, outcome };
}

function callsOf(parts: Parts): FetchCall[] {
  return parts.map(({ call }) => call as FetchCall);
}

/** There is something else to tell than records. */
function isUrgent({ outcome }: FetchPart): boolean {
  return isRefused(outcome) || outcome.diverging !== undefined || outcome.nearer !== undefined;
}

function bytesOf(parts: Parts): number {
  let sum = 0;
  for (const part of parts) sum += sizeOf(part);
  return sum;
}

function sizeOf({ outcome }: FetchPart): number {
  return isRefused(outcome) ? 0 : outcome.sizeBytes;
}
