// The error for a listener whose address cannot be bound.

import { Fault } from "@odradek/base";

/** Adds the listener's name and the remedy to a Fault; returns any other error unchanged. */
export function withListenerRemedy(error: unknown, listener: string): unknown {
  if (!(error instanceof Fault)) return error;
  const free = error.kind === "in use" ? "stop the process that uses it, or " : "";
  const message = `${error.message} (listener ${listener}); ${free}change the address in listeners`;
  return new Fault(error.kind, message, { cause: error });
}
