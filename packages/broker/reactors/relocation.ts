// When connections go to the reactor that owns what their clients ask for, and how. A request that
// crosses to another reactor wakes two threads: with little in flight it costs 40 to 80 µs more.

import type { AffinityTerms, Relocation } from "@odradek/network";
import type { ConnectionService } from "./link/calls.ts";
import type { Ownership } from "./ownership.ts";
import type { ReactorOptions } from "./reactor_options.ts";

/**
 * A move costs 115 µs, which a few requests make up for, so the window is short. The minimum stay
 * keeps a connection from moving all the time if its client asks now for this, now for that.
 */
const TERMS: AffinityTerms = { window: 16, mixedWindow: 1024, stayMsMin: 10_000 };

/** `connections`: those of all reactors. Undefined: connections stay where they were accepted. */
export function relocationBy(
  { index, neighbours, ports: { transport }, affinity: terms = TERMS }: ReactorOptions,
  connections: ConnectionService,
  ownership: Ownership,
): Relocation | undefined {
  if (neighbours.length === 1 || transport.takeOver === undefined) return undefined;
  let turn = index;
  const owners = {
    get version() {
      return ownership.version;
    },
    nextThread: () => (turn = (turn + 1) % neighbours.length),
  };
  return {
    thread: index,
    threads: neighbours.length,
    terms: { ...terms, owners },
    move: async (connection) => {
      try {
        await connections.take(connection);
      } catch {
        // That reactor has stopped, as the whole node does: the connection ends with it.
      }
    },
  };
}
