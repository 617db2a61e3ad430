// The calls that a reactor makes on the fetch sessions of the others. A session is only used on the
// reactor that has it, so it follows its client's connection.

import type { MaybePromise } from "../partitions/service.ts";
import type { SessionSnapshot } from "./session.ts";

export interface FetchSessions {
  /** Removes a session of this owner, and returns it. Its slot stays taken for the caller. */
  surrender(sessionId: number, owner: string): MaybePromise<SessionSnapshot | undefined>;
  /**
   * Evicts a session, whose slot the caller gets. Returns false if none may be evicted. A consumer
   * only evicts unused sessions; a follower also evicts any consumer's.
   */
  giveSlot(isFollower: boolean): MaybePromise<boolean>;
}
