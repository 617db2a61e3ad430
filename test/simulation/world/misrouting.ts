// A stale DNS record: new connections to one host reach another. The checker "wrong_node" watches
// these connections for as long as they stay open.

import { watchMisrouted } from "../checkers/network/wrong_node.ts";
import type { World } from "./world.ts";

export interface Misrouting {
  readonly from: string;
  readonly to: string;
  /** Whether `to` belongs to another cluster. */
  readonly isForeign: boolean;
  /** Whether a process has the stale record. */
  readonly affects: (client: string) => boolean;
}

/** Cuts the connections to `from`, and redirects new ones until the returned function is called. */
export function misroute(world: World, { from, to, isForeign, affects }: Misrouting): () => void {
  const { network } = world;
  network.redirect = (client, { host, port }) => {
    if (host !== from || !affects(client)) return undefined;
    const observer = watchMisrouted(world, { client, from, to, port, isForeign });
    return { address: { host: to, port }, observer };
  };
  network.cut(([client, server]) => server.startsWith(`${from}.`) && affects(client));
  return () => void (network.redirect = undefined);
}
