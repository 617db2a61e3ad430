// The main thread sends heartbeats, so work that grows with the cluster runs in slices.

import type { Clock } from "@odradek/base";
import type { Steps } from "@odradek/base/steps";
import { Slices } from "@odradek/broker/calls/slices";

export function inSlices<T>(clock: Clock, steps: Steps<T>): Promise<T> {
  return new Slices(clock, new AbortController().signal).run(steps);
}
