// Closes connections whose clients are idle, or have stopped sending or reading.

import type { Connection } from "../connection.ts";
import type { Bound } from "./node_bounds.ts";
import type { ThreadBounds } from "./thread_bounds.ts";

export interface SweepLimits {
  /** `connections.max.idle.ms`; connections that wait for a response are not idle. */
  readonly idleMsMax: number;
  /** `odradek.connection.stalled.max.ms` */
  readonly stalledMsMax: number;
}

/** How long a client may read nothing while it holds memory that others need. */
const BLOCKING_MS_MAX = 5000;
const STALLED = "odradek.connection.stalled.max.ms";

interface Swept {
  readonly connections: Iterable<Connection>;
  readonly bounds: ThreadBounds;
  readonly nowMs: number;
}

/** Applies the configured timeouts. */
export function sweepSilent(swept: Swept, { idleMsMax, stalledMsMax }: SweepLimits): void {
  const { connections, nowMs } = swept;
  for (const connection of connections) {
    if (nowMs - connection.stalledSinceMs(nowMs) >= stalledMsMax) {
      report(swept, connection, { bound: STALLED, why: notReading(stalledMsMax) });
      connection.destroy();
    } else if (nowMs - connection.idleSinceMs > idleMsMax) {
      const why = `it was idle for ${idleMsMax} ms`;
      report(swept, connection, { bound: "connections.max.idle.ms", why });
      connection.expire();
    }
  }
}

/** Closes stalled connections that hold memory which others need. Call it once per second. */
export function sweepBlocking(swept: Swept): void {
  const { connections, bounds, nowMs } = swept;
  if (!bounds.isMemoryShort) return;
  for (const connection of connections) {
    connection.endBlockingFetch();
    let why: string;
    if (connection.checkStoppedSending()) why = "its client has stopped sending a request";
    else if (nowMs - connection.stalledSinceMs(nowMs) < BLOCKING_MS_MAX) continue;
    else if (connection.holdsWantedMemory) why = notReading(BLOCKING_MS_MAX);
    else continue;
    why += ", and other clients need its memory";
    report(swept, connection, { bound: STALLED, why });
    connection.destroy();
  }
}

function notReading(ms: number): string {
  return `its client has not read any response data for ${ms} ms`;
}

function report(
  { bounds }: Swept,
  { facts }: Connection,
  { bound, why }: { readonly bound: Bound; readonly why: string },
): void {
  const { clientAddress: client, id: connection } = facts;
  bounds.met(bound, `Closing connection from ${client}: ${why}`, { connection, client });
}
