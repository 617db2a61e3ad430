// Counts what each client creates through one reactor, so that a limit can reject and name the
// clients that create most. The counts decay, and their number is limited.

import type { RequestContext } from "@odradek/network";
import { actorOf } from "@odradek/network/audit/event";

export type Client = Pick<RequestContext, "clientId" | "connection" | "receivedAtMs">;

/** A client floods if it has created this share of the limit. */
const FLOODING_SHARE = 0.01;
const CLIENTS_MAX = 1000;
/** The default of `producer.id.expiration.ms`. */
const HALF_LIFE_MS = 86_400_000;
const CLIENT_ID_LENGTH_MAX = 100;

export class ClientCounts {
  /** The counts by `clientKey`. */
  readonly #counts = new Map<string, number>();
  #halvedAtMs: number | undefined;

  isFlooding(client: Client, limit: number): boolean {
    return (this.#counts.get(clientKey(client)) ?? 0) >= limit * FLOODING_SHARE;
  }

  /** Returns the text and the fields of the log line for a rejected id of some kind. */
  rejection({ clientId, connection }: Client, kind: string, detail: string): [string, object] {
    const { principal, address } = actorOf(connection);
    const [top] = this.#counts.entries().reduce((a, b) => (b[1] > a[1] ? b : a), ["no client", 0]);
    const id = clientId?.slice(0, CLIENT_ID_LENGTH_MAX);
    const text =
      `Rejected a new ${kind} of ${principal} with client id ${JSON.stringify(id)} at ` +
      `${address}: ${detail}. Most new ids on this reactor came from ${top}`;
    return [text, { principal, clientId: id, address }];
  }

  add(client: Client, weight = 1): void {
    const { receivedAtMs: nowMs } = client;
    this.#halvedAtMs ??= nowMs;
    if (nowMs - this.#halvedAtMs >= HALF_LIFE_MS) this.#halve(nowMs);
    while (this.#counts.size >= CLIENTS_MAX) this.#halve(nowMs);
    const key = clientKey(client);
    this.#counts.set(key, (this.#counts.get(key) ?? 0) + weight);
  }

  #halve(nowMs: number): void {
    this.#halvedAtMs = nowMs;
    for (const [key, count] of this.#counts) {
      if (count === 1) this.#counts.delete(key);
      else this.#counts.set(key, Math.floor(count / 2));
    }
  }
}

/** Ignores numbers and UUIDs, since the instances of an application differ in those. */
function clientKey({ clientId, connection: { principal } }: Client): string {
  const id = (clientId ?? "").slice(0, CLIENT_ID_LENGTH_MAX).replace(/[\da-f-]{32,}|\d+/gi, "*");
  return `${principal.type}:${principal.name} with client id ${JSON.stringify(id)}`;
}
