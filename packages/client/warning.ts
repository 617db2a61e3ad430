// Warnings tell a program that waits what it waits for. The client goes on trying by itself.

export type WarningCode =
  /** A broker or a bootstrap server is unreachable. */
  | "ODRADEK_UNREACHABLE"
  /** A request has been rejected for seconds: its topic may not exist, or have no leader. */
  | "ODRADEK_REFUSED"
  /** Processing a record is taking too long, so the consumer has left its group. */
  | "ODRADEK_LATE_HANDLER"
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
