// The fetch sessions of one reactor. All reactors of a node share the slots: when all are taken, a
// session of this reactor is evicted, or else one of another. A request for a session that another
// reactor has moves the session here. Followers have slots of their own.

import type { Clock, Random } from "@odradek/base";
import type { ThreadBounds } from "@odradek/network";
import type { Refused } from "../calls/refused.ts";
import type { FetchAnswer, MaybePromise, Outcomes } from "../partitions/service.ts";
import type { FetchSessions } from "./fetch_sessions.ts";
import { Session, type SessionSnapshot } from "./session.ts";
import { NEW_SESSION_EPOCH, NO_SESSION_EPOCH, type SessionRequest } from "./session_request.ts";

export interface SessionCacheOptions {
  readonly clock: Clock;
  readonly random: Random;
  /** `max.incremental.fetch.session.cache.slots`, of all reactors together. */
  readonly slots: number;
  /** Counts the sessions of the node. Told of clients that got none: they fetch in full. */
  readonly bounds: Pick<ThreadBounds, "met" | "node">;
  /** The sessions of the other reactors. */
  readonly others: FetchSessions;
  /** New ids are this, modulo `reactors`, so that no two reactors choose the same. */
  readonly reactor: number;
  readonly reactors: number;
}

const EPOCH_MAX = 0x7fff_ffff;
/** A follower keeps a session for each of its reactors, where Kafka's default is one in all. */
const FOLLOWER_SLOTS_FACTOR = 8;
/** A session may be evicted if it was unused for this long, or is this old and smaller. */
const EVICTABLE_MS = 120_000;
/**
 * The backoff after a failed search for a slot. A search visits all sessions of all reactors, and
 * a client without a session requests one with each fetch.
 */
const SEARCH_AGAIN_MS = 1000;

export class SessionCache implements FetchSessions {
  readonly #options: SessionCacheOptions;
  readonly #sessions = new Map<number, Session>();
  /** The last failed search of followers (true) and of consumers, with the end of its backoff. */
  readonly #failures = new Map<boolean, { readonly size: number; readonly untilMs: number }>();

  constructor(options: SessionCacheOptions) {
    this.#options = options;
  }

  get count(): number {
    return this.#sessions.size;
  }

  /**
   * Applies an incremental request to its session, and returns that. For a full fetch, ends the
   * session that it names and returns undefined.
   */
  open(request: SessionRequest): MaybePromise<Session | Refused | undefined> {
    const { sessionId, owner } = request;
    const { reactors, others } = this.#options;
    const session = this.#find(sessionId, owner);
    if (session !== undefined || sessionId <= 0 || reactors === 1) {
      return this.#open(session, request);
    }
    return Promise.resolve(others.surrender(sessionId, owner)).then((snapshot) =>
      this.#open(snapshot && this.#add(snapshot), request),
    );
  }

  /**
   * Creates a session for a full fetch, whose response has these outcomes. Returns its id, or 0 if
   * there is no slot.
   */
  create(request: SessionRequest, outcomes: Outcomes<FetchAnswer>): MaybePromise<number> {
    const { usesIds, owner, partitions } = request;
    // Only followers report their log start offsets.
    const isFollower = partitions[0]?.logStartOffset !== undefined;
    const create = (hasSlot: boolean): number => {
      if (!hasSlot) {
        this.#reportFull(isFollower);
        return 0;
      }
      const id = this.#newId();
      const entries = this.#add({ id, epoch: 1, usesIds, isFollower, owner, partitions }).toRead();
      outcomes.forEach((outcome, i) => entries[i]?.report(outcome));
      return id;
    };
    const hasSlot = this.#takeSlot(isFollower, partitions.length);
    return hasSlot instanceof Promise ? hasSlot.then(create) : create(hasSlot);
  }

  surrender(sessionId: number, owner: string): SessionSnapshot | undefined {
    const session = this.#find(sessionId, owner);
    if (session !== undefined) this.#remove(session);
    return session?.snapshot;
  }

  /** Ends a session, unless it has ended or moved already. */
  evict(session: Session): void {
    if (this.#sessions.get(session.id) === session) this.#end(session);
  }

  /** As in Kafka, the longest unused session goes first, and then the smallest. */
  giveSlot(isFollower: boolean, size: number): boolean {
    const evictableMs = this.#options.clock.monotonic() - EVICTABLE_MS;
    let unused: Session | undefined;
    let smallest: Session | undefined;
    for (const session of this.#sessions.values()) {
      if (session.isFollower !== isFollower || session.createdMs > evictableMs) continue;
      if (session.lastUsedMs <= evictableMs) {
        if (session.lastUsedMs < (unused?.lastUsedMs ?? Infinity)) unused = session;
      } else if (session.size < (smallest?.size ?? size)) smallest = session;
    }
    const evicted = unused ?? smallest;
    if (evicted !== undefined) this.#remove(evicted);
    return evicted !== undefined;
  }

  /**
   * Another client must not find a session. It could learn the session's topics, or change the
   * offsets that a waiting follower fetch reports, and with them the high watermark.
   */
  #find(sessionId: number, owner: string): Session | undefined {
    const session = this.#sessions.get(sessionId);
    return session?.owner === owner ? session : undefined;
  }

  #open(session: Session | undefined, request: SessionRequest): Session | Refused | undefined {
    const { sessionEpoch } = request;
    if (sessionEpoch === NO_SESSION_EPOCH || sessionEpoch === NEW_SESSION_EPOCH) {
      this.#end(session);
      return undefined;
    }
    if (session === undefined) return { refused: "FETCH_SESSION_ID_NOT_FOUND" };
    if (session.epoch !== sessionEpoch) return { refused: "INVALID_FETCH_SESSION_EPOCH" };
    if (session.usesIds !== request.usesIds) return { refused: "FETCH_SESSION_TOPIC_ID_ERROR" };
    session.follow(request);
    session.epoch = epochAfter(session.epoch);
    session.lastUsedMs = this.#options.clock.monotonic();
    if (session.size === 0) this.#end(session);
    return session;
  }

  /** Adds a session that has a slot. */
  #add(snapshot: SessionSnapshot): Session {
    // The reactor that chose the id of a moved session may have chosen it again.
    this.#end(this.#sessions.get(snapshot.id));
    const session = new Session(snapshot);
    session.lastUsedMs = this.#options.clock.monotonic();
    session.createdMs = snapshot.createdMs ?? session.lastUsedMs;
    this.#sessions.set(session.id, session);
    return session;
  }

  #takeSlot(isFollower: boolean, size: number): MaybePromise<boolean> {
    const { bounds, clock, reactors, others } = this.#options;
    if (bounds.node.takeFetchSession(this.#slotsFor(isFollower), isFollower)) return true;
    const nowMs = clock.monotonic();
    const failure = this.#failures.get(isFollower);
    if (failure !== undefined && nowMs < failure.untilMs && size <= failure.size) return false;
    if (this.giveSlot(isFollower, size)) return true;
    this.#failures.set(isFollower, { size, untilMs: nowMs + SEARCH_AGAIN_MS });
    if (reactors === 1) return false;
    return Promise.resolve(others.giveSlot(isFollower, size)).then((isGiven) => {
      if (isGiven) this.#failures.delete(isFollower);
      return isGiven;
    });
  }

  #slotsFor(isFollower: boolean): number {
    return this.#options.slots * (isFollower ? FOLLOWER_SLOTS_FACTOR : 1);
  }

  #reportFull(isFollower: boolean): void {
    const { slots, bounds } = this.#options;
    const key = "max.incremental.fetch.session.cache.slots";
    const client = isFollower ? "a follower" : "a client";
    bounds.met(
      key,
      `Cannot create a fetch session, so ${client} uses full fetches: ${key} is ${slots}`,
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
    this.#options.bounds.node.endFetchSession(session.isFollower);
  }

  /** Its slot stays taken. */
  #remove(session: Session): void {
    this.#sessions.delete(session.id);
    session.end();
  }
}

/** The largest is followed by 1: 0 asks for a new session. */
export function epochAfter(epoch: number): number {
  return epoch === EPOCH_MAX ? 1 : epoch + 1;
}
