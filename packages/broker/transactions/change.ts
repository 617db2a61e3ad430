// The result of a decision about one transactional id, from which the fold makes records, timers
// and effects.

import type { WallTime } from "@odradek/base";
import type { TransactionReply } from "./commands.ts";
import type { Transaction } from "./state.ts";

export interface Change {
  /** The transactional id after the decision; null: it is forgotten. Undefined: nothing changes. */
  readonly next?: Transaction | null;
  readonly reply?: TransactionReply;
}

/** The input of a decision, apart from the transactional id and the command. */
export interface ChangeContext extends WallTime {
  /** The transaction.version of the cluster. */
  readonly clusterVersion: number;
}
