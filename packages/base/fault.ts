// Errors of the outside world: a failed disk, a broken connection, damaged bytes. The owner of what
// failed handles them: the connection closes, the log directory goes offline. Refusals of the
// protocol are `Refusal` in the protocol package, bugs are `Bug` in assert.ts.

/** The kind of a failure, by which its handler acts. */
export type FaultKind =
  /** Damaged bytes: frames, records or files. */
  | "corrupt"
  /** A file system operation failed. */
  | "disk"
  /** The disk has no free space left (ENOSPC, EDQUOT). */
  | "disk full"
  /** This process lacks descriptors or memory, or has a bug; the disk is intact. */
  | "process"
  /** A connection broke, was refused, or timed out. */
  | "network"
  /** A port or lock is held by another process. */
  | "in use"
  /** A configuration or argument is invalid. */
  | "configuration";

/**
 * A failure outside of this program. The message names the action, the thing in quotes, and the
 * cause after a colon: `Cannot map segment "…": no space left`.
 */
export class Fault extends Error {
  override readonly name: string = "Fault";
  readonly kind: FaultKind;

  constructor(kind: FaultKind, message: string, options?: ErrorOptions) {
    super(message, options);
    this.kind = kind;
  }
}

/** The message of an error, or any other thrown value as a string. */
export function reason(thrown: unknown): string {
  return thrown instanceof Error ? thrown.message : String(thrown);
}
