// The counters of transactions that coordinators and partition leaders share.

/** What has become of transactions since the reactor started. */
export class TransactionCounts {
  /** Those that this reactor coordinates, when all their markers are written. */
  committedTransactions = 0;
  abortedTransactions = 0;
  /** How often a coordinator did not confirm a transaction to a leader here. */
  unconfirmedTransactions = 0;
  /** Hanging transactions that a leader here has ended, by their outcome at the coordinator. */
  hangingCommitted = 0;
  hangingAborted = 0;
  hangingUnknown = 0;
}
