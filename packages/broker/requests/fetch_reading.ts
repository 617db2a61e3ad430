// Reads the partitions of a fetch, and waits and reads again until there is enough to respond.

import {
  type Eventual,
  type Later,
  type ResultListener,
  PendingResult,
  whenSettled,
} from "@odradek/base/async/pending";
import { type TopicImage, topicNamed } from "@odradek/metadata";
import { CLUSTER } from "@odradek/network";
import {
  type CallOutcome,
  isReadRefused,
  type Refused,
  unlessRevoked,
} from "../calls/refused.ts";
import type { FetchAnswer, FetchCall, MaybePromise, Outcomes } from "../partitions/service.ts";
import { missingStore } from "../replica/reading/log_reader.ts";
import type { Session, SessionEntry } from "../sessions/session.ts";
import type { SessionPartition } from "../sessions/session_request.ts";
import type { IncomingFetch } from "./fetch_request.ts";
import { PREAUTHORIZED, resolveTopic, type TopicError } from "./topics.ts";

/** One partition of a fetch, with the result of its last read. */
export interface FetchPart {
  readonly asked: SessionPartition;
  /** Undefined in a full fetch. */
  readonly entry: SessionEntry | undefined;
  /** Undefined if the partition is unknown or not authorized. */
  readonly call: FetchCall | undefined;
  outcome: CallOutcome<FetchAnswer>;
}

type Parts = readonly FetchPart[];

const NOT_READ: Refused = { refused: "UNKNOWN_SERVER_ERROR" };
const FIRST_READ = -1;

export class FetchReading extends PendingResult<Parts> implements ResultListener<void> {
  readonly #fetch: IncomingFetch;
  readonly #session: Session | undefined;
  #bytesMin: number;
  readonly #deadlineMs: number;
  /** The revision of the ACLs by which the partitions were last authorized. */
  #revision = 0;
  /** `Session.wakeups` when the partitions of the last read were chosen. */
  #wakeups = 0;
  /** The topic that was resolved last, for its other partitions. Each read starts without one. */
  #topic: TopicImage | undefined;
  /** Whether a read has found a fetch offset that is only in tiered storage. */
  #hasRemote = false;
  /** The result of the read before the current wait, and its size. */
  #parts: Parts | undefined;
  #bytesBefore = FIRST_READ;

  /** A full fetch has no `session`. */
  constructor(fetch: IncomingFetch, session?: Session) {
    super();
    const { services, request, limits } = fetch;
    this.#fetch = fetch;
    this.#session = session;
    this.#bytesMin = Math.min(request.minBytes, limits.bytesMax);
    this.#deadlineMs = services.clock.monotonic() + request.maxWaitMs;
  }

  /** Returns the parts at once if it finds enough without the disk or another reactor. */
  read(): Eventual<Parts> {
    const { services, limits } = this.#fetch;
    const catchingUp = limits.replicaId < 0 ? services.partitions.catchUp?.() : undefined;
    if (catchingUp === undefined) return this.#proceed(this.#readOnce(this.#resolveAll())) ?? this;
    whenSettled(catchingUp as Promise<void>, this);
    return this;
  }

  /** Called when a wait has ended. */
  settled(): void {
    let parts: Parts | undefined;
    try {
      parts = this.#proceed(this.#readAgain(this.#parts));
    } catch (error) {
      return this.reject(error);
    }
    if (parts !== undefined) this.resolve(parts);
  }

  failed(error: unknown): void {
    this.reject(error);
  }

  /** Lets a partition without news rest in its session. Returns whether it does. */
  rest({ asked, entry, call, outcome }: FetchPart): boolean {
    if (entry === undefined || call === undefined) return false;
    if (isUrgent(outcome) || sizeOf(outcome) > 0) return false;
    const { services, limits: terms } = this.#fetch;
    return (this.#session as Session).rest(entry, asked, (sleeper) =>
      services.partitions.rest?.(call, { terms, sleeper }),
    );
  }

  /** Returns the parts if they are the response. Otherwise begins the next step. */
  #proceed(parts: MaybePromise<Parts>): Parts | undefined {
    if (parts instanceof Promise) return void this.#proceedLater(parts);
    if (this.#hasRemote) return void this.resolve(this.#readRemote(parts));
    if (this.#isEnough(parts, this.#bytesBefore)) return parts;
    const { services, context } = this.#fetch;
    const timeoutMs = this.#deadlineMs - services.clock.monotonic();
    if (timeoutMs <= 0 || context.signal.aborted) return parts;
    this.#parts = parts;
    this.#bytesBefore = bytesOf(parts);
    whenSettled(this.#wait(parts, timeoutMs, context.signal), this);
    return undefined;
  }

  async #proceedLater(reading: Promise<Parts>): Promise<void> {
    let parts: Parts | undefined;
    try {
      parts = this.#proceed(await reading);
    } catch (error) {
      return this.reject(error);
    }
    if (parts !== undefined) this.resolve(parts);
  }

  /** Adds the records of tiered storage. It responds as soon as either tier has any. */
  async #readRemote(first: Parts): Promise<Parts> {
    const { services, context, limits } = this.#fetch;
    if (limits.replicaId >= 0) return movedToTieredStorage(first);
    const remote = services.reader?.()?.fetch(limits, services.partitions);
    if (remote === undefined) {
      for (const { outcome } of first) if (!isReadRefused(outcome)) outcome.lease?.release();
      throw missingStore();
    }
    this.#bytesMin = 1;
    let parts = first;
    try {
      await remote.start(parts);
      if (remote.isPending && !this.#isEnough(parts, FIRST_READ)) {
        await remote.wait(context.signal, async (ms, signal) => this.#wait(first, ms, signal));
        parts = await this.#readAgain(parts);
      }
      remote.complete(parts);
      return parts;
    } finally {
      remote.end();
    }
  }

  #readAgain(parts: Parts | undefined): MaybePromise<Parts> {
    // A fetch may wait for as long as its client likes, so an ACL may have been revoked.
    const isResolved =
      this.#session === undefined && this.#revision === this.#fetch.services.hooks.revision();
    return this.#readOnce((isResolved ? parts : undefined) ?? this.#resolveAll());
  }

  #readOnce(parts: Parts): MaybePromise<Parts> {
    const { services, limits } = this.#fetch;
    const calls: FetchCall[] = [];
    for (const { call } of parts) if (call !== undefined) calls.push(call);
    if (calls.length === 0) return parts;
    const outcomes = services.partitions.fetch(calls, limits);
    if (outcomes instanceof Promise) return outcomes.then((read) => this.#store(parts, read));
    return this.#store(parts, outcomes);
  }

  #store(parts: Parts, outcomes: Outcomes<FetchAnswer>): Parts {
    let next = 0;
    for (const part of parts) {
      if (part.call === undefined) continue;
      const outcome = unlessRevoked(outcomes[next++] ?? NOT_READ);
      const isDeleted = isReadRefused(outcome) && outcome.refused === "UNKNOWN_TOPIC_OR_PARTITION";
      part.outcome = isDeleted && this.#fetch.usesIds ? this.#missing(part.asked) : outcome;
      if (!isReadRefused(outcome) && outcome.remote !== undefined) this.#hasRemote = true;
    }
    return parts;
  }

  #isEnough(parts: Parts, bytesBefore: number): boolean {
    let mayGetMore = this.#session?.hasRest === true;
    for (const { call, outcome } of parts) {
      if (call === undefined) continue;
      if (isUrgent(outcome)) return true;
      mayGetMore = true;
    }
    const bytes = bytesOf(parts);
    // If a wait has ended without more bytes, the client has to learn of something else.
    return !mayGetMore || bytes >= this.#bytesMin || bytes === bytesBefore;
  }

  #wait(parts: Parts, timeoutMs: number, signal: AbortSignal): Later<void> {
    const { services, limits } = this.#fetch;
    // A resting partition may have woken while the read waited for the disk or another reactor.
    const resting = this.#session?.nextWaking(this.#wakeups);
    const calls: FetchCall[] = [];
    const bytesFound: number[] = [];
    for (const part of parts) {
      const { call, outcome } = part;
      if (call === undefined || isReadRefused(outcome) || this.rest(part)) continue;
      if (outcome.remote !== undefined) continue;
      outcome.lease?.release();
      calls.push(call);
      bytesFound.push(outcome.sizeBytes);
    }
    return services.partitions.waitForData(calls, {
      replicaId: limits.replicaId,
      brokerEpoch: limits.brokerEpoch,
      isReadCommitted: limits.isReadCommitted,
      mayReadFollower: limits.mayReadFollower,
      rack: limits.rack,
      listener: limits.listener,
      bytesMin: this.#bytesMin,
      bytesFound,
      timeoutMs,
      signal,
      resting: this.#session?.hasRest === true || resting?.isAwake() ? resting : undefined,
    });
  }

  /** Resolves and authorizes by the newest metadata. Nothing of it is kept for the next request. */
  #resolveAll(): Parts {
    this.#revision = this.#fetch.services.hooks.revision();
    this.#topic = undefined;
    const parts: FetchPart[] = [];
    if (this.#session === undefined) {
      for (const asked of this.#fetch.partitions) parts.push(this.#resolve(asked, undefined));
    } else {
      this.#wakeups = this.#session.wakeups;
      for (const entry of this.#session.toRead()) parts.push(this.#resolve(entry.asked, entry));
    }
    return parts;
  }

  #resolve(asked: SessionPartition, entry: SessionEntry | undefined): FetchPart {
    const topic = this.#topicOf(asked);
    if (typeof topic !== "string" && topic.partitions[asked.partition] !== undefined) {
      const call = this.#fetch.usesIds ? asked : { ...asked, topicId: topic.id };
      return { asked, entry, call, outcome: NOT_READ };
    }
    const refused = typeof topic === "string" ? topic : "UNKNOWN_TOPIC_OR_PARTITION";
    const outcome = refused === "UNKNOWN_TOPIC_ID" ? this.#missing(asked) : { refused };
    return { asked, entry, call: undefined, outcome };
  }

  #topicOf({ topic: name, topicId }: SessionPartition): TopicImage | TopicError {
    const { services, context, usesIds, limits } = this.#fetch;
    const last = this.#topic;
    if (last !== undefined && (usesIds ? last.id === topicId : last.name === name)) return last;
    const isFollower = limits.replicaId >= 0;
    if (isFollower && !services.hooks.authorize(context, "ClusterAction", CLUSTER)) {
      return "TOPIC_AUTHORIZATION_FAILED";
    }
    if (isFollower) context.connection.isFollower = true;
    const operation = isFollower ? PREAUTHORIZED : "Read";
    const id = usesIds ? topicId : undefined;
    const topic = resolveTopic(services, context, { operation, name, id });
    if (typeof topic !== "string") this.#topic = topic;
    return topic;
  }

  /** The error for an unknown topic id. As in Kafka, it depends on the name that the id had. */
  #missing({ topic, topicId }: SessionPartition): Refused {
    if (topic === "") return { refused: "UNKNOWN_TOPIC_ID" };
    // The replicas of a deleted topic close before the image loses it.
    const isAnother = (topicNamed(this.#fetch.services.image(), topic)?.id ?? topicId) !== topicId;
    return { refused: isAnother ? "INCONSISTENT_TOPIC_ID" : "UNKNOWN_TOPIC_OR_PARTITION" };
  }
}

/** A follower does not copy uploaded records: it restarts its log after them (KIP-405). */
function movedToTieredStorage(parts: Parts): Parts {
  for (const part of parts) {
    if (isReadRefused(part.outcome) || part.outcome.remote === undefined) continue;
    const { highWatermark, logStartOffset } = part.outcome;
    part.outcome = { refused: "OFFSET_MOVED_TO_TIERED_STORAGE", highWatermark, logStartOffset };
  }
  return parts;
}

/** Whether the client must learn of the outcome at once, although it has no records. */
function isUrgent(outcome: CallOutcome<FetchAnswer>): boolean {
  return isReadRefused(outcome) || outcome.diverging !== undefined || outcome.nearer !== undefined;
}

function bytesOf(parts: Parts): number {
  let sum = 0;
  for (const { outcome } of parts) sum += sizeOf(outcome);
  return sum;
}

function sizeOf(outcome: CallOutcome<FetchAnswer>): number {
  return isReadRefused(outcome) ? 0 : outcome.sizeBytes;
}
