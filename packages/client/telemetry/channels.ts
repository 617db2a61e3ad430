// What a program can hear of its clients by `node:diagnostics_channel`. Attributes have the names
// of OpenTelemetry's semantic conventions for messaging. While there is no subscriber, none of it
// is made.

import { channel, tracingChannel } from "node:diagnostics_channel";
import { Fault } from "@odradek/base";
import { BrokerRefused } from "../refused.ts";

export type EventAttributes = Record<string, string | number | boolean>;

/** The base of all events. Attributes of the result are added when the operation completes. */
export interface ClientEvent {
  readonly attributes: EventAttributes;
}

/** `odradek.client.request`: a request, from sending it to its response. */
export interface RequestEvent extends ClientEvent {
  /** Kafka's API name, such as "Fetch". */
  readonly api: string;
  readonly version: number;
}

/** `odradek.client.connect`: connecting to a broker, until the connection is ready. */
export interface ConnectEvent extends ClientEvent {
  /** The node id; undefined for a bootstrap server. */
  readonly node: number | undefined;
}

export const SENDS = tracingChannel("odradek.client.send");
export const HANDLINGS = tracingChannel("odradek.client.process");
export const REQUESTS = tracingChannel("odradek.client.request");
export const CONNECTS = tracingChannel("odradek.client.connect");
export const REBALANCES = channel("odradek.client.rebalance");

type Tracing = typeof SENDS;

/** Not by the property of the whole, which some runtimes lack. */
export function isHeard({ start, end, asyncStart, asyncEnd, error }: Tracing): boolean {
  return (
    start.hasSubscribers ||
    end.hasSubscribers ||
    asyncStart.hasSubscribers ||
    asyncEnd.hasSubscribers ||
    error.hasSubscribers
  );
}

/** Tells of an action, which begins at once. */
export function traced<T>(
  tracing: Tracing,
  event: ClientEvent,
  action: () => T | Promise<T>,
): Promise<T> {
  const run = async (): Promise<T> => {
    try {
      return await action();
    } catch (error) {
      event.attributes["error.type"] = typeOf(error);
      throw error;
    }
  };
  return tracing.tracePromise(run, event);
}

export function attributesOf(clientId: string, more: EventAttributes): EventAttributes {
  return { "messaging.system": "kafka", "messaging.client.id": clientId, ...more };
}

/** Kafka's name of an error, if it has one. */
function typeOf(error: unknown): string {
  if (error instanceof BrokerRefused) return error.error;
  if (error instanceof Fault) return error.kind;
  return error instanceof Error ? error.name : "_OTHER";
}
