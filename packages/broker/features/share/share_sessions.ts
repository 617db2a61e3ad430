// The share sessions of one reactor (KIP-932). A broker has at most one per group and member.
//
// A session is on the reactor that served its last request. A reactor that lacks one asks the
// others to surrender it, so a session follows a connection that moves. It ends with the connection
// that opened it, wherever that is by then.

import { idKeyOf, type PartitionRef } from "@odradek/base";
import type { ConnectionFacts } from "@odradek/network";
import { Refusal } from "@odradek/protocol/refusal";
import type { MaybePromise } from "../../partitions/service.ts";
import type { LeaveCall, LeaveOptions, ShareMember, ShareService } from "./partitions/service.ts";
import { ReactorStopped } from "../../calls/reactor_stopped.ts";

export const OPENING_EPOCH = 0;
export const CLOSING_EPOCH = -1;
const EPOCH_MAX = 2 ** 31 - 1;

export interface ShareSessionPartition extends PartitionRef {
  /** Whether the next response lists it even without records: it is new, or had an error. */
  mustReport: boolean;
  /** Whether it has returned records in this session. */
  wasServed: boolean;
}

/** It can be cloned. */
export interface ShareSession extends ShareMember {
  /** Identifies the connection that opened it. */
  readonly connection: string;
  /** The epoch of the next request. */
  epoch: number;
  /** By `idKeyOf`. A partition that has returned records moves to the end. */
  readonly partitions: Map<string, ShareSessionPartition>;
  /** Whether it was closed, replaced or surrendered. Its waiting fetch then acquires nothing. */
  hasEnded: boolean;
}

/** What a reactor reports when another one opens a session. */
export interface SessionCensus {
  readonly count: number;
  /** The partitions of the member's previous session, if this reactor had it. */
  readonly replaced: readonly PartitionRef[];
}

/** The calls between the reactors' `ShareSessions`. */
export interface ShareSessionService {
  surrender(member: ShareMember): MaybePromise<ShareSession | undefined>;
  /** Drops the member's session, unless this is the reactor that has just opened it. */
  replace(member: ShareMember, opener: number): Promise<readonly SessionCensus[]>;
  endConnection(connection: string): Promise<readonly never[]>;
}

export interface ShareSessionsOptions {
  /** The number of this reactor. */
  readonly reactor: number;
  /** The sessions of all reactors; of this one itself if it is the only one. */
  readonly all: () => ShareSessionService;
  readonly shares: () => Pick<ShareService, "leave">;
  /** `group.share.max.share.sessions`, which limits the broker. */
  readonly sessionsMax: () => number;
}

export interface ShareSessionTotals {
  readonly shareSessions: number;
  readonly shareSessionPartitions: number;
}

export class ShareSessions implements ShareSessionService {
  readonly #options: ShareSessionsOptions;
  readonly #sessions = new Map<string, ShareSession>();
  /** For each `surrender` in flight, the connections that have ended since it began. */
  readonly #transfers = new Set<Set<string>>();
  /** The releases of closed sessions that are in flight, by member. */
  readonly #releasing = new Map<string, Promise<void>>();

  constructor(options: ShareSessionsOptions) {
    this.#options = options;
  }

  /** For metrics. */
  totals(): ShareSessionTotals {
    let shareSessionPartitions = 0;
    for (const { partitions } of this.#sessions.values()) shareSessionPartitions += partitions.size;
    return { shareSessions: this.#sessions.size, shareSessionPartitions };
  }

  /**
   * Opens a session, which inherits the locks of the member's previous one. Resolves with undefined
   * if the broker has too many.
   */
  async open(
    member: ShareMember,
    partitions: readonly PartitionRef[],
    facts: ConnectionFacts,
  ): Promise<ShareSession | undefined> {
    const { reactor, all, sessionsMax } = this.#options;
    const { groupId, memberId } = member;
    const connection = connectionKey(facts);
    const session = {
      groupId,
      memberId,
      connection,
      epoch: 1,
      partitions: new Map(),
      hasEnded: false,
    };
    addPartitions(session, partitions);
    facts.reportsEnd = true;
    const previous = this.#remove(member);
    // It is counted from now on, so that concurrent opens cannot exceed the limit together.
    this.#sessions.set(keyOf(member), session);
    const census = await all().replace({ groupId, memberId }, reactor);
    const replaced = [...partitionsOf(previous), ...census.flatMap((one) => one.replaced)];
    const isAdmitted = census.reduce((sum, { count }) => sum + count, 0) <= sessionsMax();
    if (!isAdmitted && !session.hasEnded) this.#remove(session);
    const left = replaced.filter((one) => !isAdmitted || !session.partitions.has(idKeyOf(one)));
    this.forget(session, left);
    return isAdmitted ? session : undefined;
  }

  /**
   * Returns the session of a request, and counts the request. Refuses with SHARE_SESSION_NOT_FOUND
   * or INVALID_SHARE_SESSION_EPOCH.
   */
  resume(member: ShareMember, epoch: number): MaybePromise<ShareSession> {
    const session = this.#sessions.get(keyOf(member));
    if (session !== undefined) return advance(session, epoch);
    return this.#takeOver(member).then((found) => advance(found, epoch));
  }

  /**
   * Ends a session and releases its locks. With `awaitsWrite` it resolves when that is stored, or
   * has failed and will be retried.
   */
  async close(session: ShareSession, awaitsWrite = false): Promise<void> {
    if (session.hasEnded) return;
    this.#remove(session);
    const key = keyOf(session);
    const options = { releasesLocks: true, awaitsWrite };
    const releasing = this.#leave(session, partitionsOf(session), options);
    this.#releasing.set(key, releasing);
    await releasing;
    if (this.#releasing.get(key) === releasing) this.#releasing.delete(key);
  }

  /** Notifies share partitions that a member no longer fetches from them. Its locks stay. */
  forget(member: ShareMember, partitions: readonly LeaveCall[]): void {
    if (partitions.length === 0) return;
    void this.#leave(member, partitions, { releasesLocks: false, awaitsWrite: false });
  }

  /** Called when share groups are switched off. */
  closeAll(): void {
    for (const session of this.#sessions.values()) void this.close(session);
  }

  /** Called when a connection of this reactor that has opened a session ends. */
  readonly connectionEnded = (facts: ConnectionFacts): void => {
    this.#options.all().endConnection(connectionKey(facts)).catch(ignoreStop);
  };

  surrender(member: ShareMember): ShareSession | undefined {
    const session = this.#remove(member);
    return session && { ...session, partitions: new Map(session.partitions), hasEnded: false };
  }

  async replace(member: ShareMember, opener: number): Promise<readonly SessionCensus[]> {
    const previous = opener === this.#options.reactor ? undefined : this.#remove(member);
    // Otherwise a release that is still in transit could hit the locks of the new session.
    await this.#releasing.get(keyOf(member));
    return [{ count: this.#sessions.size, replaced: partitionsOf(previous) }];
  }

  async endConnection(connection: string): Promise<readonly never[]> {
    for (const ended of this.#transfers) ended.add(connection);
    for (const session of this.#sessions.values()) {
      if (session.connection === connection) void this.close(session);
    }
    return [];
  }

  async #takeOver({ groupId, memberId }: ShareMember): Promise<ShareSession | undefined> {
    const ended = new Set<string>();
    const member = { groupId, memberId };
    const key = keyOf(member);
    this.#transfers.add(ended);
    try {
      const session = await this.#options.all().surrender(member);
      // The member may have opened a new session here meanwhile.
      if (session !== undefined && !this.#sessions.has(key)) {
        this.#sessions.set(key, session);
        if (ended.has(session.connection)) void this.close(session);
      }
      return this.#sessions.get(key);
    } finally {
      this.#transfers.delete(ended);
    }
  }

  #remove(member: ShareMember): ShareSession | undefined {
    const key = keyOf(member);
    const session = this.#sessions.get(key);
    if (session !== undefined) session.hasEnded = true;
    this.#sessions.delete(key);
    return session;
  }

  async #leave(
    { groupId, memberId }: ShareMember,
    calls: readonly LeaveCall[],
    options: Omit<LeaveOptions, keyof ShareMember>,
  ): Promise<void> {
    try {
      await this.#options.shares().leave(calls, { groupId, memberId, ...options });
    } catch (error) {
      ignoreStop(error);
    }
  }
}

export function addPartitions(session: ShareSession, partitions: readonly PartitionRef[]): void {
  for (const { topicId, partition } of partitions) {
    const key = idKeyOf({ topicId, partition });
    if (session.partitions.has(key)) continue;
    session.partitions.set(key, { topicId, partition, mustReport: true, wasServed: false });
  }
}

function advance(session: ShareSession | undefined, epoch: number): ShareSession {
  if (session === undefined) throw new Refusal("SHARE_SESSION_NOT_FOUND");
  if (epoch === CLOSING_EPOCH) return session;
  if (epoch !== session.epoch) throw new Refusal("INVALID_SHARE_SESSION_EPOCH");
  session.epoch = epoch === EPOCH_MAX ? 1 : epoch + 1;
  return session;
}

function partitionsOf(session: ShareSession | undefined): PartitionRef[] {
  return [...(session?.partitions.values() ?? [])];
}

function keyOf({ groupId, memberId }: ShareMember): string {
  return `${memberId.length} ${memberId}${groupId}`;
}

function connectionKey({ listener, id }: ConnectionFacts): string {
  return `${id} ${listener}`;
}

/** A reactor stops only with its node, whose sessions and locks all end then. */
function ignoreStop(error: unknown): void {
  if (!(error instanceof ReactorStopped)) throw error;
}
