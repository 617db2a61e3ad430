// A cluster that can be hurt: three racks, each of a controller and a broker. Processes of this
// machine, or the containers of docker-compose.yml.

import type { Links } from "../../../harness/faults/links.ts";
import type { SlowProxy } from "./slow_proxy.ts";
import type { SmallVolume } from "../../../harness/faults/small_volume.ts";

export const RACKS = [1, 2, 3] as const;
/** Each has its rack's number. */
export const BROKERS = RACKS;
export const CONTROLLERS = [101, 102, 103] as const;
export const NODES = [...CONTROLLERS, ...BROKERS] as const;

const RACK_OF = 100;

/** What a fault needs a cluster to be made with. */
export interface Surroundings {
  /** Links that can be cut. */
  readonly links?: boolean;
  /** Clients reach the brokers through proxies, at the addresses that these advertise. */
  readonly proxies?: boolean;
  /** This broker keeps its records on a small volume of its own. */
  readonly smallVolumeOf?: number;
}

export interface RackedCluster extends AsyncDisposable {
  /** Where clients begin. */
  readonly addresses: string;
  readonly proxies: readonly SlowProxy[];
  readonly smallVolume: SmallVolume | undefined;
  /** In order, by SIGTERM. */
  stop(id: number): Promise<void>;
  /** Resolves when nothing of it runs any more. */
  kill(id: number): Promise<void>;
  /** Resolves when it is ready. */
  restart(id: number): Promise<void>;
  signal(id: number, signal: "SIGSTOP" | "SIGCONT"): void | Promise<void>;
  /** Of a node that runs, as this machine knows its process. */
  pidOf(id: number): number | Promise<number>;
  /** Where it keeps its records, on this machine. */
  folderOf(id: number): string | Promise<string>;
  /** What the node has logged, across restarts. */
  outputOf(id: number): string | Promise<string>;
  linksAround(rack: number): Promise<LinksAround>;
}

/** All that lie between a rack and what is not in it, the clients too. */
export interface LinksAround {
  readonly links: Links;
  readonly inside: readonly number[];
  readonly outside: readonly number[];
}

export function nodesOf(rack: number): readonly [controller: number, broker: number] {
  return [rack + RACK_OF, rack];
}

export function rackOf(id: number): number {
  return id > RACK_OF ? id - RACK_OF : id;
}
