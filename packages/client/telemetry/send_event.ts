// What is told of records that are written.

import { attributesOf, type ClientEvent, type EventAttributes } from "./channels.ts";
import type { TraceHeaders } from "./trace_headers.ts";

/**
 * `odradek.client.send`: a call of `send` or `sendAll`, or consecutive records of a `stream`, until
 * they are written.
 */
export interface SendEvent extends ClientEvent {
  /** Subscribers of `start` add headers for the records here, such as `traceparent`. */
  readonly headers: TraceHeaders;
}

export function sendEvent(
  clientId: string,
  about: EventAttributes,
  headers: TraceHeaders,
): SendEvent {
  const attributes = attributesOf(clientId, {
    "messaging.operation.name": "send",
    "messaging.operation.type": "send",
    ...about,
  });
  return { attributes, headers };
}

/** A program may have passed anything: the call itself refuses it. */
export function ofTopic(name: unknown): EventAttributes {
  return typeof name === "string" ? { "messaging.destination.name": name } : {};
}
