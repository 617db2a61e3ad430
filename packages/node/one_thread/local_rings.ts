// Rings between the reactors of one thread, for their hot calls. Simulations have them, to try both
// ways of a call. Programs that embed a node with one reactor need none.

import type { Clock } from "@odradek/base";
import type { ForeignViews, HotLink } from "@odradek/broker/reactors/link/link";
import { RingPolling } from "@odradek/broker/reactors/ring/polling";
import { portLink } from "@odradek/broker/reactors/ring/port_link";
import { ringBuffer } from "@odradek/broker/reactors/ring/ring";
import type { RingMessage } from "@odradek/broker/reactors/ring/sender";
import type { RemoteTailsOptions } from "@odradek/broker/reactors/tails/remote_tails";
import { TailRing } from "@odradek/log/reading/tail";
import { type Crossing, localPorts } from "./local_port.ts";

export interface LocalRingsOptions {
  readonly crossing: () => Crossing;
  readonly clock: Clock;
  readonly reactors: number;
  readonly windows: ForeignViews;
}

/** Makes the two ends of the rings between two reactors, which are given by number. */
export type LinkByRings = (first: number, second: number) => readonly [HotLink, HotLink];

/** Small, so that simulated load fills it. */
const RING_BYTES = 16 << 10;
/** The simulated duration of one event loop iteration. */
const TURN_MS = 0.01;

/** What a reactor has for all of its links. */
interface Side {
  readonly polling: RingPolling;
  readonly tails: RemoteTailsOptions;
}

export function localRings({ crossing, clock, reactors, windows }: LocalRingsOptions): LinkByRings {
  // In a turn that takes no time, a reactor would look for a message that can never arrive.
  const turns = { soon: (task: () => void) => void clock.schedule(TURN_MS, task) };
  const sides = Array.from({ length: reactors }, (): Side => {
    return { polling: new RingPolling(turns), tails: { clock, memory: new TailRing() } };
  });
  return (first, second) => {
    const [side, far] = [sides[first], sides[second]] as [Side, Side];
    const [port, farPort] = localPorts<RingMessage>(crossing);
    const [there, back] = [ringBuffer(RING_BYTES), ringBuffer(RING_BYTES)];
    const near = { ...side, port, outgoing: there, incoming: back, windows };
    const away = { ...far, port: farPort, outgoing: back, incoming: there };
    return [portLink(near), portLink({ ...away, windows })];
  };
}
