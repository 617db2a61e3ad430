// A session with a broker that remembers which partitions are fetched and from where (KIP-227). Its
// requests and answers name only those with something new, however many there are.

import type { TopicPartition, Uuid } from "@odradek/base";
import { errorCode } from "@odradek/protocol/errors";
import type { ClusterView } from "../../cluster/view.ts";

/** A partition that is to be fetched. */
export interface ReadingPosition extends TopicPartition {
  /** By which the session remembers it. */
  readonly key: string;
  readonly offset: number;
  /** It was assigned again, and the session has omitted it as unchanged. */
  readonly lacksEnd?: boolean;
}

/** What a request says, and about which partitions. */
export interface SessionStep<P> {
  readonly sessionId: number;
  readonly sessionEpoch: number;
  readonly changed: readonly P[];
  readonly forgotten: readonly ForgottenPartition[];
}

interface ForgottenPartition extends TopicPartition {
  /** By which the session knows its topic; undefined: by the name. */
  readonly topicId: Uuid | undefined;
}

interface ToldPartition {
  readonly which: ForgottenPartition;
  readonly leaderEpoch: number | undefined;
  readonly offset: number;
  /** The last step with this partition. */
  step: number;
}

/** The first version of Fetch that has sessions. */
export const SESSIONS_SINCE = 7;
const EPOCH_MAX = 0x7fff_ffff;

/** The broker does not know the session, or is at another step of it. */
const BROKEN: ReadonlySet<number> = new Set([
  errorCode("FETCH_SESSION_ID_NOT_FOUND"),
  errorCode("INVALID_FETCH_SESSION_EPOCH"),
  errorCode("FETCH_SESSION_TOPIC_ID_ERROR"),
]);

export class ReadingSession {
  #id = 0;
  /** 0: the next request names all partitions, and begins a session. */
  #epoch = 0;
  #step = 0;
  readonly #told = new Map<string, ToldPartition>();

  /** The next request, which fetches these partitions and no others. */
  next<P extends ReadingPosition>(wanted: readonly P[], view: ClusterView): SessionStep<P> {
    const step = ++this.#step;
    // The session would go on with the topic that had the name before.
    if (wanted.some(({ key, topic }) => this.#isOtherTopic(key, topic, view))) this.restart();
    // Only a full response reports the end offset again, without which the lag stays unknown.
    if (wanted.some(({ lacksEnd }) => lacksEnd)) this.restart();
    const changed = wanted.filter((one) => this.#isChanged(one, view));
    const forgotten: ForgottenPartition[] = [];
    if (this.#told.size > wanted.length) {
      for (const [key, { which, step: last }] of this.#told) {
        if (last === step) continue;
        forgotten.push(which);
        this.#told.delete(key);
      }
    }
    return { sessionId: this.#id, sessionEpoch: this.#epoch, changed, forgotten };
  }

  /** Takes note of an answer. False: it has nothing, since the session is broken. Ask again. */
  answered(answer: { readonly errorCode: number; readonly sessionId: number }): boolean {
    if (BROKEN.has(answer.errorCode)) {
      this.restart();
      return false;
    }
    if (this.#epoch > 0) this.#epoch = this.#epoch === EPOCH_MAX ? 1 : this.#epoch + 1;
    else if (answer.sessionId === 0) this.restart();
    else {
      this.#id = answer.sessionId;
      this.#epoch = 1;
    }
    return true;
  }

  /** Begins another session with the next request, which also ends this one. */
  restart(): void {
    this.#epoch = 0;
    this.#told.clear();
  }

  #isOtherTopic(key: string, topic: string, view: ClusterView): boolean {
    const told = this.#told.get(key);
    return told !== undefined && told.which.topicId !== view.topics.get(topic)?.topicId;
  }

  #isChanged(one: ReadingPosition, view: ClusterView): boolean {
    const { key, offset, topic, partition } = one;
    const known = view.topics.get(topic);
    const topicId = known?.topicId;
    const leaderEpoch = known?.partitions[partition]?.leaderEpoch;
    const told = this.#told.get(key);
    if (told?.offset === offset && told.leaderEpoch === leaderEpoch) {
      told.step = this.#step;
      return false;
    }
    const which = { topic, partition, topicId };
    this.#told.set(key, { which, leaderEpoch, offset, step: this.#step });
    return true;
  }
}
