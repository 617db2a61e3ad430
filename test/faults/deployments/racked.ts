// Three racks, each with a controller and a broker: processes, or docker-compose.yml's containers.

import type { SlowProxy } from "../../harness/faults/slow_proxy.ts";
import type { FillableSite } from "../faults/disks.ts";
import type { NetworkSite } from "../faults/network.ts";
import { leader, type Selector } from "../faults/victims.ts";

/** A broker's id is also the number of its rack. */
export const BROKERS = [1, 2, 3] as const;
export const CONTROLLERS = [101, 102, 103] as const;
export const NODES = [...CONTROLLERS, ...BROKERS] as const;

const CONTROLLER_ID_BASE = 100;

/** What a fault needs of its cluster. */
export interface Equipment {
  /** Links that can be cut. */
  readonly links?: boolean;
  /** Each broker advertises the address of a proxy. */
  readonly proxies?: boolean;
  /** This broker's log directory is a small volume. */
  readonly smallVolumeOf?: number;
}

export interface RackedSite extends NetworkSite, FillableSite {
  readonly proxies: readonly SlowProxy[];
}

export function rackOf(id: number): number {
  return id % CONTROLLER_ID_BASE;
}

/** Both nodes in the rack of a partition leader. */
export const leaderRack: Selector = async (run) => {
  const { site, ids } = await leader()(run);
  return { site, ids: [...ids, ...ids.map((id) => id + CONTROLLER_ID_BASE)], name: `rack ${ids}` };
};
