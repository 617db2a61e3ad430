// The calls that a reactor makes on the fetch sessions of the others. A session is only used on the
// reactor that has it, so it follows its client's connection.

import type { MaybePromise } from "../partitions/service.ts";
import type { SessionSnapshot } from "./session.ts";

export interface FetchSessions {
  /** Removes a session of this owner, and returns it. Its slot stays taken for the caller. */
  surrender(sessionId: number, owner: string): MaybePromise<SessionSnapshot | undefined>;
  /**
   * Evicts a follower's or a consumer's session for a new one with `size` partitions, which gets
   * its slot. Returns false if none may be evicted.
   */
  giveSlot(isFollower: boolean, size: number): MaybePromise<boolean>;
}
