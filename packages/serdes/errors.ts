// The errors of the registry client and the serdes.

import { RetriableSerdeError } from "@odradek/client";

/** The registry has rejected a request. */
export class SchemaRegistryError extends Error {
  override readonly name = "SchemaRegistryError";
  /** The HTTP status. */
  readonly status: number;
  /** The registry's `error_code`, such as 40401; 0 if the response has none. */
  readonly code: number;

  constructor(message: string, { status, code }: Pick<SchemaRegistryError, "status" | "code">) {
    super(message);
    this.status = status;
    this.code = code;
  }

  /**
   * True if the credentials were rejected, or the response is not a registry's, such as a proxy's
   * error page. Neither is the fault of a record, so the client writes no dead letter.
   */
  get retriable(): boolean {
    return this.status === 401 || this.status === 403 || this.code === 0;
  }
}

/**
 * The registry cannot serve a request now. Consumers retry the record instead of skipping or
 * dead-lettering it. They recognize the error by its `name`, which is therefore inherited.
 */
export class RegistryUnavailable extends RetriableSerdeError {
  readonly retriable = true;
}

/** The bytes of a key or value do not match their schema, or the reader's. */
export class InvalidRecord extends Error {
  override readonly name = "InvalidRecord";
}
