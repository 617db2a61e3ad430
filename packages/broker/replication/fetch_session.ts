// A follower's side of a fetch session (KIP-227). A request names only partitions that have changed
// since the one before, and the answer has only those with news. Pure. The leader's side is in
// `broker/sessions/`.

import type { PartitionRef } from "@odradek/base";
import type { Fetch } from "@odradek/protocol/messages/fetch";
import type { ErrorName } from "@odradek/protocol/errors";
import type { RequestDraft } from "@odradek/protocol/schema/mod";
import { epochAfter } from "../sessions/session_cache.ts";
import { PartitionMap } from "./partition_map.ts";

type Body = RequestDraft<typeof Fetch>;
type Topics = Body["topics"];

export interface Wish {
  readonly topicId: Topics[number]["topicId"] & string;
  readonly partition: Topics[number]["partitions"][number];
}

export interface SessionPart {
  readonly sessionId: number;
  readonly sessionEpoch: number;
  readonly topics: Topics;
  readonly forgottenTopicsData: NonNullable<Body["forgottenTopicsData"]>;
}

const NO_SESSION = 0;
const NEW_SESSION = 0;

/** Errors by which the leader says that it does not have the session any more. */
const LOST = new Set<ErrorName>([
  "FETCH_SESSION_ID_NOT_FOUND",
  "INVALID_FETCH_SESSION_EPOCH",
  "FETCH_SESSION_TOPIC_ID_ERROR",
]);

export class FetchSession {
  #id = NO_SESSION;
  #epoch = NEW_SESSION;
  /** The partitions of the session, as they were last sent. */
  readonly #fetched = new PartitionMap<Wish["partition"]>();
  /** Partitions that have left the session. The next request tells the leader. */
  readonly #gone = new PartitionMap<PartitionRef>();

  /** Whether the next request must name all partitions, not only changed ones. */
  get isNew(): boolean {
    return this.#epoch === NEW_SESSION;
  }

  /** Whether a request that names nothing would fetch something. */
  get isOpen(): boolean {
    return !this.isNew && this.#fetched.size > 0;
  }

  get size(): number {
    return this.#fetched.size;
  }

  /** Removes a partition from the session. */
  forget(place: PartitionRef): void {
    if (this.#fetched.delete(place)) this.#gone.set(place.topicId, place.partition, place);
  }

  /** Returns the session's fields for a request. It omits partitions that have not changed. */
  next(wishes: readonly Wish[]): SessionPart {
    if (this.isNew) {
      this.#fetched.clear();
      this.#gone.clear();
    }
    const changed: Wish[] = [];
    for (const wish of wishes) {
      const { topicId, partition: wanted } = wish;
      const sent = this.#fetched.get(topicId, wanted.partition);
      if (sent === undefined) this.#gone.delete({ topicId, partition: wanted.partition });
      else if (isSame(sent, wanted)) continue;
      this.#fetched.set(topicId, wanted.partition, wanted);
      changed.push(wish);
    }
    const gone = this.#gone.size === 0 ? [] : this.#gone.values();
    if (gone.length > 0) this.#gone.clear();
    return {
      sessionId: this.#id,
      sessionEpoch: this.#epoch,
      topics: grouped(changed, ({ partition }) => partition),
      forgottenTopicsData: grouped(gone, ({ partition }) => partition),
    };
  }

  /** Notes an answer. Returns false if the session is lost, and the request must be repeated. */
  answered(error: ErrorName, sessionId: number): boolean {
    if (LOST.has(error)) {
      this.#epoch = NEW_SESSION;
      return false;
    }
    // A leader may refuse sessions. Each request then names all partitions.
    this.#epoch = sessionId === NO_SESSION ? NEW_SESSION : epochAfter(this.#epoch);
    this.#id = sessionId;
    return true;
  }

  /** Notes that no answer has come. What the leader knows is uncertain, so a new session begins. */
  failed(): void {
    this.#epoch = NEW_SESSION;
  }
}

function isSame(a: Wish["partition"], b: Wish["partition"]): boolean {
  return (
    a.fetchOffset === b.fetchOffset &&
    a.highWatermark === b.highWatermark &&
    a.logStartOffset === b.logStartOffset &&
    a.currentLeaderEpoch === b.currentLeaderEpoch &&
    a.lastFetchedEpoch === b.lastFetchedEpoch &&
    a.partitionMaxBytes === b.partitionMaxBytes
  );
}

/** Groups by topic, in the order of the first partitions. */
function grouped<T extends { readonly topicId: Wish["topicId"] }, P>(
  all: readonly T[],
  partOf: (one: T) => P,
): { topicId: Wish["topicId"]; partitions: P[] }[] {
  const topicId = all[0]?.topicId;
  if (topicId === undefined) return [];
  const isOneTopic = all.every((one) => one.topicId === topicId);
  if (isOneTopic) return [{ topicId, partitions: all.map(partOf) }];
  const topics = new Map<string, { topicId: Wish["topicId"]; partitions: P[] }>();
  for (const one of all) {
    const { topicId } = one;
    let topic = topics.get(topicId);
    if (topic === undefined) topics.set(topicId, topic = { topicId, partitions: [] });
    topic.partitions.push(partOf(one));
  }
  return [...topics.values()];
}
