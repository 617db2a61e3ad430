// Links the reactors of one thread: by messages, and hot calls by rings if there are any.

import { Bug, type Clock } from "@odradek/base";
import { type ForeignViews, ReactorLink } from "@odradek/broker/reactors/link/link";
import { type Crossing, localPorts } from "./local_port.ts";
import type { LinkByRings, LocalRingsOptions } from "./local_rings.ts";

export interface LocalLinksOptions {
  readonly reactors: number;
  /** Absent: all calls cross by messages. */
  readonly rings?: ((options: LocalRingsOptions) => LinkByRings) | undefined;
  readonly crossing: () => Crossing;
  readonly ports: { readonly clock: Clock };
}

/** Simulated files have no windows. */
const NO_VIEWS: ForeignViews = {
  view: () => {
    throw new Bug("Reactors that share a thread require leases without a mapped address");
  },
  end: () => undefined,
  letGo: () => undefined,
};

/** Returns the links of each reactor to the others, by number. */
export function linkAll(options: LocalLinksOptions): (ReactorLink | undefined)[][] {
  const { reactors, rings, crossing, ports } = options;
  const linkByRings = rings?.({ crossing, clock: ports.clock, reactors, windows: NO_VIEWS });
  const links = Array.from({ length: reactors }, () =>
    Array.from({ length: reactors }, (): ReactorLink | undefined => undefined),
  );
  for (let i = 0; i < reactors; i++) {
    for (let j = i + 1; j < reactors; j++) {
      const [hotNear, hotFar] = linkByRings?.(i, j) ?? [];
      const [near, far] = localPorts(crossing);
      (links[i] as (typeof links)[0])[j] = new ReactorLink(near, NO_VIEWS, hotNear);
      (links[j] as (typeof links)[0])[i] = new ReactorLink(far, NO_VIEWS, hotFar);
    }
  }
  return links;
}
