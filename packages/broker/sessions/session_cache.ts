// The fetch sessions that one reactor keeps. Their ids tell which reactor that is. All reactors of
// a node share its slots. When all are taken, one of this reactor's sessions makes room, or else
// one of another reactor's.

import type { Clock, Random } from "@odradek/base";
import type { ThreadBounds } from "@odradek/network";
import type { Refused } from "../partitions/refused.ts";
import type { MaybePromise } from "../partitions/service.ts";
import type {
  FetchSessions,
  OpenedFetch,
  SessionAnswer,
  SessionRequest,
  PartitionReport,
} from "./fetch_sessions.ts";
import { Session } from "./session.ts";

export interface SessionCacheOptions {
  readonly clock: Clock;
  readonly random: Random;
  /** `max.incremental.fetch.session.cache.slots`, of all reactors together. */
  readonly slots: number;
  /** Counts the sessions of the node. Told of clients that got none: they fetch in full. */
  readonly bounds: Pick<ThreadBounds, "met" | "node">;
  /** Asks the other reactors for a slot: see `FetchSessions.giveSlot`. */
  readonly slotOfOthers: (isFollower: boolean) => MaybePromise<boolean>;
  /** Ids are this, modulo `reactors`. */
  readonly reactor: number;
  readonly reactors: number;
}

const FULL_WITHOUT_SESSION = -1;
const FULL_WITH_NEW_SESSION = 0;
const EPOCH_MAX = 0x7fff_ffff;
/** Unused for so long, a session may make room for another. */
const EVICTABLE_MS = 120_000;
/** Asking the others wakes them, and who has no session asks for one with each fetch. */
const ASK_AGAIN_MS = 1000;

export class SessionCache implements FetchSessions {
  readonly #options: SessionCacheOptions;
  /** The least recently used first. */
  readonly #sessions = new Map<number, Session>();
  /** When the others may be asked again, for a follower (true) and for a consumer. Monotonic ms. */
  readonly #askAgainMs = new Map<boolean, number>();

  constructor(options: SessionCacheOptions) {
    this.#options = options;
  }

  get count(): number {
    return this.#sessions.size;
  }

  open(request: SessionRequest): OpenedFetch | Refused {
    const { sessionId, sessionEpoch, partitions, owner } = request;
    // Another client could otherwise learn a session's topics, or change the offsets that a parked
    // follower fetch reports, and with them the high watermark.
    const found = this.#sessions.get(sessionId);
    const session = found?.owner === owner ? found : undefined;
    if (sessionEpoch === FULL_WITHOUT_SESSION || sessionEpoch === FULL_WITH_NEW_SESSION) {
      this.#end(session);
      return sessionEpoch === FULL_WITHOUT_SESSION
        ? { session: "none", sessionId: 0, partitions }
        : { session: "new", sessionId: 0, partitions, owner };
    }
    if (session === undefined) return { refused: "FETCH_SESSION_ID_NOT_FOUND" };
    if (session.epoch !== sessionEpoch) return { refused: "INVALID_FETCH_SESSION_EPOCH" };
    if (session.usesIds !== request.usesIds) return { refused: "FETCH_SESSION_TOPIC_ID_ERROR" };
    return this.#next(session, request);
  }

  #next(session: Session, request: SessionRequest): OpenedFetch {
    session.follow(request);
    if (session.size === 0) {
      this.#end(session);
      return { session: "none", sessionId: 0, partitions: [] };
    }
    session.epoch = epochAfter(session.epoch);
    this.#touch(session);
    return { session: "next", sessionId: session.id, partitions: session.toRead() };
  }

  find(sessionId: number): Session | undefined {
    return this.#sessions.get(sessionId);
  }

  answer(
    opened: OpenedFetch,
    told: readonly PartitionReport[],
    usesIds: boolean,
  ): MaybePromise<SessionAnswer> {
    if (opened.session === "new") return this.#make(opened, told, usesIds);
    const session = this.#sessions.get(opened.sessionId);
    const all = told.map(() => true);
    // Evicted while the fetch waited: the client hears everything, and of the loss next time.
    if (session === undefined) return { sessionId: opened.sessionId, included: all };
    const included = opened.partitions.map((partition, i) =>
      session.tell(partition, told[i] as PartitionReport)
    );
    return { sessionId: session.id, included };
  }

  giveSlot(isFollower: boolean): boolean {
    const { clock } = this.#options;
    const [oldest] = this.#sessions.values();
    const isUnused = oldest !== undefined && clock.monotonic() - oldest.lastUsedMs >= EVICTABLE_MS;
    const consumer = this.#sessions.values().find((session) => !session.isFollower);
    const evicted = isUnused ? oldest : isFollower ? consumer : undefined;
    if (evicted === undefined) return false;
    this.#remove(evicted);
    return true;
  }

  #make(
    opened: OpenedFetch,
    told: readonly PartitionReport[],
    usesIds: boolean,
  ): MaybePromise<SessionAnswer> {
    // Only followers tell where their logs begin.
    const isFollower = opened.partitions[0]?.logStartOffset !== undefined;
    const answer = (hasSlot: boolean): SessionAnswer => {
      if (hasSlot) return this.#begin(opened, told, { usesIds, isFollower });
      this.#tellFull();
      return { sessionId: 0, included: told.map(() => true) };
    };
    const hasSlot = this.#takeSlot(isFollower);
    return hasSlot instanceof Promise ? hasSlot.then(answer) : answer(hasSlot);
  }

  #begin(
    { partitions, owner }: OpenedFetch,
    told: readonly PartitionReport[],
    { usesIds, isFollower }: Pick<Session, "usesIds" | "isFollower">,
  ): SessionAnswer {
    const session = new Session(this.#newId(), { usesIds, isFollower, owner });
    for (const partition of partitions) session.name(partition);
    // It reads them in their order, also those that had records.
    partitions.forEach((partition, i) => {
      session.tell(partition, { ...told[i] as PartitionReport, hasRecords: false });
    });
    this.#touch(session);
    return { sessionId: session.id, included: told.map(() => true) };
  }

  /** Who follows very many partitions must not fetch them in full: a consumer makes room. */
  #takeSlot(isFollower: boolean): MaybePromise<boolean> {
    const { slots, bounds } = this.#options;
    if (bounds.node.takeFetchSession(slots) || this.giveSlot(isFollower)) return true;
    return this.#askOthers(isFollower);
  }

  #askOthers(isFollower: boolean): MaybePromise<boolean> {
    const { clock, slotOfOthers } = this.#options;
    const nowMs = clock.monotonic();
    if (nowMs < (this.#askAgainMs.get(isFollower) ?? 0)) return false;
    this.#askAgainMs.set(isFollower, nowMs + ASK_AGAIN_MS);
    const answered = (isGiven: boolean): boolean => {
      if (isGiven) this.#askAgainMs.delete(isFollower);
      return isGiven;
    };
    const given = slotOfOthers(isFollower);
    return given instanceof Promise ? given.then(answered) : answered(given);
  }

  #tellFull(): void {
    const { slots, bounds } = this.#options;
    const key = "max.incremental.fetch.session.cache.slots";
    bounds.met(
      key,
      `Cannot create a fetch session, so a client uses full fetches: ${key} is ${slots}`,
    );
  }

  #newId(): number {
    const { random, reactor, reactors } = this.#options;
    for (;;) {
      const id = random.below(Math.floor(EPOCH_MAX / reactors)) * reactors + reactor;
      if (id > 0 && !this.#sessions.has(id)) return id;
    }
  }

  #end(session: Session | undefined): void {
    if (session === undefined) return;
    this.#remove(session);
    this.#options.bounds.node.endFetchSession();
  }

  /** Its slot stays taken. */
  #remove(session: Session): void {
    this.#sessions.delete(session.id);
    session.end();
  }

  #touch(session: Session): void {
    session.lastUsedMs = this.#options.clock.monotonic();
    this.#sessions.delete(session.id);
    this.#sessions.set(session.id, session);
  }
}

/** The largest is followed by 1: 0 asks for a new session. */
export function epochAfter(epoch: number): number {
  return epoch === EPOCH_MAX ? 1 : epoch + 1;
}
