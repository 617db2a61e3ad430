// What connects the threads of two reactors: a port for calls by messages, and for the hot calls a
// ring in shared memory for each direction.

import { MessageChannel } from "node:worker_threads";
import type { ReactorWay } from "@odradek/broker/main";
import { ringBuffer } from "@odradek/broker/reactors/ring/ring";

/**
 * Holds sixty batches of the size at which clients send by default (`batch.size`), and takes a
 * request of up to 256 KB in one piece. While the other reactor keeps up, only the first 128 KB are
 * ever used; untouched memory costs nothing.
 */
const RING_BYTES = 1 << 20;

/** The ring from each reactor to each other one, as `rings[from][to]`; null if they are equal. */
export type ReactorRings = readonly (readonly (SharedArrayBuffer | null)[])[];

export function reactorRings(count: number): ReactorRings {
  return Array.from({ length: count }, (_, from) =>
    Array.from({ length: count }, (_, to) => (from === to ? null : ringBuffer(RING_BYTES))),
  );
}

/** Connects any two reactors. Returns the links of each, by the index of the other. */
export function connectReactors(rings: ReactorRings): (ReactorWay | null)[][] {
  const count = rings.length;
  const ways = Array.from({ length: count }, () => new Array<ReactorWay | null>(count).fill(null));
  const memoryOf = (own: number, other: number) => ({
    outgoing: rings[own]?.[other] as SharedArrayBuffer,
    incoming: rings[other]?.[own] as SharedArrayBuffer,
  });
  ways.forEach((own, i) => {
    for (let j = i + 1; j < count; j++) {
      const [calls, wakeUps] = [new MessageChannel(), new MessageChannel()];
      own[j] = { port: calls.port1, ringPort: wakeUps.port1, ...memoryOf(i, j) };
      const other = ways[j] as typeof own;
      other[i] = { port: calls.port2, ringPort: wakeUps.port2, ...memoryOf(j, i) };
    }
  });
  return ways;
}
