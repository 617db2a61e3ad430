// Turns the errors of the client and of operations into HTTP errors.

import { Fault, reason, Unreached } from "@odradek/base";
import { BrokerRefused } from "@odradek/client";
import { HttpError } from "@odradek/http";
import { ClusterChanged } from "@odradek/operations/assumptions";
import { QUORUM_LOST } from "@odradek/operations/snapshot/unknown";
import type { ClusterReadings } from "./readings/cluster_readings.ts";

/** A broker's denial. `grants` are the commands that would add the missing ACLs. */
export class PermissionDenied extends HttpError {
  readonly grants: readonly string[];

  constructor(message: string, grants: readonly string[]) {
    super(403, message);
    this.grants = grants;
  }
}

/** The body of every error response of the API. */
export interface ApiFailure {
  readonly message: string;
  readonly grants: readonly string[];
}

const NOT_FOUND = ["UNKNOWN_TOPIC_OR_PARTITION", "UNKNOWN_TOPIC_ID", "GROUP_ID_NOT_FOUND"];

const LISTENER_HINT =
  "If that broker is running, set odradek.console.security.listener to a listener whose " +
  "advertised addresses the nodes can reach";

function isUnreached(error: unknown): boolean {
  return error instanceof Unreached || (error instanceof Fault && isUnreached(error.cause));
}

export function isDenial(error: unknown): boolean {
  if (error instanceof BrokerRefused) return error.error.endsWith("_AUTHORIZATION_FAILED");
  if (error instanceof HttpError) return error.status === 403;
  return error instanceof Error && isDenial(error.cause);
}

/** Returns an unexpected error unchanged, so that the HTTP service logs it. */
export function httpErrorOf(error: unknown, grants: () => readonly string[]): unknown {
  if (error instanceof Error && isDenial(error))
    return new PermissionDenied(error.message, grants());
  if (error instanceof ClusterChanged) return new HttpError(409, error.message);
  if (error instanceof BrokerRefused) {
    if (NOT_FOUND.includes(error.error)) return new HttpError(404, error.message);
    return new HttpError(error.isRetriable ? 503 : 422, error.message);
  }
  if (isUnreached(error))
    return new HttpError(503, `${(error as Error).message}. ${LISTENER_HINT}`);
  if (error instanceof Fault)
    return new HttpError(error.kind === "network" ? 503 : 422, error.message);
  if (error instanceof Error && error.cause !== undefined && !(error instanceof HttpError)) {
    // A transaction or a send wraps the broker's error.
    const mapped = httpErrorOf(error.cause, grants);
    if (mapped instanceof HttpError) return new HttpError(mapped.status, error.message);
  }
  return error;
}

/** Like `httpErrorOf`, but a 503 names a lost quorum as its cause. */
export async function explainedErrorOf(
  error: unknown,
  grants: () => readonly string[],
  { isQuorumLost }: ClusterReadings,
): Promise<unknown> {
  const mapped = httpErrorOf(error, grants);
  if (!(mapped instanceof HttpError) || mapped.status !== 503) return mapped;
  if (mapped.message.includes("active controller") || !(await isQuorumLost.get())) return mapped;
  return new HttpError(503, `${reason(error)}. ${QUORUM_LOST}`);
}
