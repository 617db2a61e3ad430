// What one connection may use, and which bound a client has met.

import { RequestTooLarge } from "@odradek/protocol/request_limits";
import type { ConnectionFacts } from "../context.ts";
import { NeverFits, TooLarge } from "../frames.ts";
import type { Bound } from "./node_bounds.ts";

export interface ConnectionLimits {
  /** Limits one request (`socket.request.max.bytes`). */
  readonly requestBytesMax: number;
  /** Limits a request of a client that must authenticate first (`sasl.server.max.receive.size`). */
  readonly unknownBytesMax: number;
  /** Limits all in-flight requests of a connection together. */
  readonly inFlightBytesMax: number;
  /** Limits the responses that the client has not read. No request begins while there are more. */
  readonly unreadBytesMax: number;
  /** How long the client may leave its responses unread. */
  readonly stalledMsMax: number;
}

/** The defaults of the configuration keys. */
export const DEFAULT_LIMITS: Omit<ConnectionLimits, "requestBytesMax"> = {
  unknownBytesMax: 524_288,
  inFlightBytesMax: 16 * 1024 * 1024,
  unreadBytesMax: 64 * 1024,
  stalledMsMax: 600_000,
};

/** Whether the client must authenticate, and has not. */
export function isUnknown({ login }: ConnectionFacts): boolean {
  return login !== undefined && !login.isOver;
}

/** Returns the size limit for the connection's next request. */
export function requestBytesMax(facts: ConnectionFacts, limits: ConnectionLimits): number {
  return isUnknown(facts) ? limits.unknownBytesMax : limits.requestBytesMax;
}

/** Returns the limit that a connection has reached, from the error that closed it. */
export function boundMet(error: unknown, facts: ConnectionFacts): Bound {
  if (error instanceof NeverFits) return "queued.max.request.bytes";
  if (error instanceof RequestTooLarge) return "request_elements";
  if (!(error instanceof TooLarge)) return "malformed";
  return isUnknown(facts) ? "sasl.server.max.receive.size" : "socket.request.max.bytes";
}
