// Warnings tell a program that waits what it waits for. The client goes on trying by itself.

export type WarningCode =
  /** A broker or a bootstrap server is unreachable. */
  | "ODRADEK_UNREACHABLE"
  /** A connection has reached another node or cluster than expected, and was closed. */
  | "ODRADEK_WRONG_NODE"
  /** The client has switched to another cluster, as `clusterCheck` allows. */
  | "ODRADEK_CLUSTER_CHANGED"
  /** A request has been rejected for seconds: its topic may not exist, or have no leader. */
  | "ODRADEK_REFUSED"
  /** Processing a record is taking too long, so the consumer has left its group. */
  | "ODRADEK_LATE_HANDLER"
  /** `close` has reached its timeout, and has abandoned unfinished work. */
  | "ODRADEK_CLOSE_TIMEOUT"
  /** The function or endpoint that provides a SASL password or token has failed. */
  | "ODRADEK_CREDENTIALS_FAILED"
  /** A handler or serde has failed, and the record is retried. */
  | "ODRADEK_RETRY"
  /** A record was written to the dead letter topic. */
  | "ODRADEK_DEAD_LETTER"
  /** A queue has received a job for the last time: a crash would now make it a dead letter. */
  | "ODRADEK_LAST_DELIVERY"
  /** A queue has released a job in its last delivery, so the broker archives it. */
  | "ODRADEK_DISCARDED"
  /** A queue has lost a record's lock, so the record may be delivered again. */
  | "ODRADEK_LOCK_LOST"
  /** A record that cannot be deserialized was skipped, or a worker has passed a job on. */
  | "ODRADEK_SKIPPED"
  /** The log does not contain the consumer's position, so `reset` was applied. */
  | "ODRADEK_OFFSET_RESET"
  /** A handler has timed out, all handlers fail, or a dead letter cannot be written yet. */
  | "ODRADEK_STUCK"
  /** The group has dropped the member, or its session has expired. */
  | "ODRADEK_PARTITIONS_LOST"
  /** A static member was fenced before its first assignment, and joins again. */
  | "ODRADEK_FENCED"
  /** A processor's transaction has failed. It is retried, or its input is processed again. */
  | "ODRADEK_COMMIT_FAILED"
  /** A streams application has dropped a record that is late, or lacks a key or value. */
  | "ODRADEK_DROPPED"
  /** The stream time of a streams task is held back, or ignores a timestamp. */
  | "ODRADEK_STREAM_TIME"
  /** The state of a streams application differs from its commit or its topology. */
  | "ODRADEK_STATE_MISMATCH"
  /** A local store does not match its changelog, and is restored from the beginning. */
  | "ODRADEK_STATE_DISCARDED"
  /** An error has stopped a table. */
  | "ODRADEK_TABLE_FAILED"
  /** A broker cannot read a partition. */
  | "ODRADEK_FETCH_FAILED"
  /**
   * Log truncation: a new leader lacks consumed records. The consumer rewinds to the divergence.
   */
  | "ODRADEK_TRUNCATED";

export interface Warning {
  readonly code: WarningCode;
  /** The problem and, if there is one, the remedy. */
  readonly message: string;
}

/** Called once for each problem, however long it lasts. */
export type WarningListener = (warning: Warning) => void;
