// Traffic by client. A request only adds to fields of its connection; connections are grouped by
// client when they end, and when the totals are read.

import type { Clock } from "@odradek/base";
import type { ConnectionFacts } from "../context.ts";

export const USAGE_COUNTERS = ["requests", "bytesIn", "bytesOut", "throttledMs"] as const;

/** Totals of the requests that have completed. Bytes include protocol overhead. */
export type UsageCounts = Record<(typeof USAGE_COUNTERS)[number], number>;

export interface CountedConnection {
  readonly facts: ConnectionFacts;
  /** `clientId` is that of the first request that had one. */
  readonly usage: Readonly<UsageCounts & { clientId: string | null }>;
}

/** The identity under which connections are summed. */
export type ClientIdentity = [principal: string, clientId: string, host: string, software: string];

export interface ClientTotals extends UsageCounts {
  /** A `ClientIdentity` as JSON. */
  readonly key: string;
  /** Open connections. */
  connections: number;
}

/** Clients choose their ids, so both their number and their length are limited. */
export const ENDED_CLIENTS_MAX = 1000;
const NAME_LENGTH_MAX = 200;
/** Connections per turn of the event loop: a fraction of a millisecond's work. */
const SLICE = 200;

/** The usage of one listener on one thread. */
export class ClientUsage {
  /** Totals of connections that have ended or left the thread, least recently ended first. */
  readonly #ended = new Map<string, ClientTotals>();

  ended(connection: CountedConnection): void {
    if (connection.usage.requests === 0) return;
    const totals = add(this.#ended, connection);
    this.#ended.delete(totals.key);
    this.#ended.set(totals.key, totals);
    if (this.#ended.size > ENDED_CLIENTS_MAX)
      this.#ended.delete(this.#ended.keys().next().value ?? "");
  }

  /** A client's totals only decrease if it is evicted from the table of ended connections. */
  async read(
    open: Iterable<CountedConnection>,
    clock: Pick<Clock, "soon">,
  ): Promise<ClientTotals[]> {
    // Both are copied in one turn, so that a connection that ends meanwhile counts once.
    const all = new Map(Array.from(this.#ended, ([key, totals]) => [key, { ...totals }]));
    for (const [i, connection] of [...open].entries()) {
      if (i % SLICE === SLICE - 1) await new Promise<void>((resolve) => clock.soon(resolve));
      if (connection.usage.requests > 0) add(all, connection).connections++;
    }
    return [...all.values()];
  }
}

function add(all: Map<string, ClientTotals>, { facts, usage }: CountedConnection): ClientTotals {
  const { principal, software, clientAddress } = facts;
  const identity: ClientIdentity = [
    `${principal.type}:${principal.name}`,
    usage.clientId ?? "",
    clientAddress,
    software === undefined ? "" : `${software.name} ${software.version}`,
  ];
  const key = JSON.stringify(identity.map((name) => name.slice(0, NAME_LENGTH_MAX)));
  const totals = all.getOrInsertComputed(key, newClientTotals);
  for (const name of USAGE_COUNTERS) totals[name] += usage[name];
  return totals;
}

export function newClientTotals(key: string): ClientTotals {
  return { key, connections: 0, requests: 0, bytesIn: 0, bytesOut: 0, throttledMs: 0 };
}
