// The options of a node on one thread.

import type { Socket } from "@odradek/base";
import type { BrokerEpoch, MetadataProgress } from "@odradek/broker";
import type { HostedReactor } from "@odradek/broker/reactors/handle";
import type { ReactorOptions } from "@odradek/broker/reactors/reactor_options";
import type { MetadataFollower } from "@odradek/controller/controller";
import type { NodeConfig } from "@odradek/metadata/configs/mod";
import type { AffinityTerms, Logger, ThreadCounters } from "@odradek/network";
import type { MainCalls } from "../parts.ts";
import type { NodePorts } from "../ports.ts";
import type { Prepared } from "../prepare.ts";
import type { Crossing } from "./local_port.ts";
import type { LinkByRings, LocalRingsOptions } from "./local_rings.ts";

export interface OneThreadOptions {
  readonly node: NodeConfig;
  readonly prepared: Prepared;
  readonly ports: NodePorts & Pick<ReactorOptions["ports"], "jobs" | "tiered">;
  /**
   * The number of reactors of a broker. Default: 1. Several need simulated files, whose leases have
   * no place in memory, and a transport on which several may listen on one address.
   */
  readonly reactors?: number;
  /** `localRings`: hot calls between reactors cross by rings. Absent: all cross by messages. */
  readonly rings?: ((options: LocalRingsOptions) => LinkByRings) | undefined;
  readonly logger: Logger;
  readonly progress: MetadataProgress;
  readonly brokerEpoch: BrokerEpoch;
  readonly main: MainCalls;
  readonly fatal: (error: unknown) => void;
  /** Makes a crossing for each pair of parts that call each other. */
  readonly crossing: () => Crossing;
  /** Makes the two ends of a connection within the node. */
  readonly connection: (crossing: Crossing) => readonly [near: Socket, far: Socket];
  /** The counters of all parts. Absent: they are not read. */
  readonly counters?: ThreadCounters;
  /** Another follower of the metadata, which is called before all others. */
  readonly follower?: MetadataFollower | undefined;
  /** See `MetadataReplicaOptions`. */
  readonly fetchMaxWaitMs?: number;
  /** When connections move between reactors. Default: as between threads. */
  readonly affinity?: AffinityTerms | undefined;
  /** The load of the reactors. Absent: partitions stay on their home reactors. */
  readonly loads?: ReactorOptions["shared"]["loads"];
  /** When partitions move between reactors. Default: as between threads. */
  readonly balancing?: ReactorOptions["balancing"];
  /** Makes a reactor. Default: a complete one. */
  readonly makeReactor?: ((options: ReactorOptions) => HostedReactor) | undefined;
}
