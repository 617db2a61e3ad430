// The end of a transaction, as a coordinator sends it to a partition leader.

/** The end of a transaction that has records in this log. */
export interface TransactionOutcome {
  readonly producerId: number;
  readonly isCommit: boolean;
}

/** The marker that the leader of each partition in a transaction writes at its end. */
export interface TransactionMarker extends TransactionOutcome {
  /** The producer's epoch. */
  readonly epoch: number;
  readonly coordinatorEpoch: number;
  /** Whether each transaction of the producer raises its epoch (KIP-890). */
  readonly raisesEpoch: boolean;
  /** The time of the coordinator's decision. Default: the leader's time. */
  readonly timestamp?: number | undefined;
  /** As in `ProducerStates.checkEnd`. Only a leader that ends a hanging transaction sets it. */
  readonly expectedLastOffset?: number;
}
