// Fetch sessions (KIP-227): what a client reads again and again is named once; afterwards requests
// tell only what changed, and answers only what is new.

import type { Refused } from "../partitions/refused.ts";
import type { MaybePromise } from "../partitions/service.ts";
import type { Session } from "./session.ts";
import type { SessionPartition, SessionRequest, PartitionReport } from "./session_request.ts";

export type { SessionPartition, SessionRequest, PartitionReport };

/** What is to be read for a fetch. */
export interface OpenedFetch {
  /**
   * "none": answered in full, and forgotten; "new": a session is made of it; else its next step.
   */
  readonly session: "none" | "new" | "next";
  /** 0 without a session, or while it has none yet. */
  readonly sessionId: number;
  /** In the order in which they are to be read. */
  readonly partitions: readonly SessionPartition[];
  /** The owner of the session to create; absent unless `session` is "new". */
  readonly owner?: string;
}

export interface SessionAnswer {
  /** 0: there is none. */
  readonly sessionId: number;
  /** For each partition, in order, whether it is to be told. */
  readonly included: readonly boolean[];
}

export interface FetchSessions {
  /** Refuses with the errors of sessions. */
  open(request: SessionRequest): MaybePromise<OpenedFetch | Refused>;
  /** What of the answers is told, in a session that is new or goes on. */
  answer(
    opened: OpenedFetch,
    told: readonly PartitionReport[],
    usesIds: boolean,
  ): MaybePromise<SessionAnswer>;
  /**
   * Ends a session that must make room for a new one, which gets its slot. False: there is none.
   * Only unused sessions make room for a consumer; any consumer's makes room for a follower.
   */
  giveSlot(isFollower: boolean): MaybePromise<boolean>;
  /** The session itself, whose partitions may rest. Absent where there are other reactors. */
  find?(sessionId: number): Session | undefined;
}

/** Asks for no session: the usual request of a client that reads once. */
export const NO_SESSION = { sessionId: 0, sessionEpoch: -1 } as const;
