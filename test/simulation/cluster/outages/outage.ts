// An outage is a fault of one node that lasts until an operator repairs it.

import type { Random } from "@odradek/base";
import type { SimulatedNode } from "../../node/composition.ts";
import type { Machine } from "../../world/machine.ts";
import type { World } from "../../world/world.ts";
import type { Covered } from "../coverage.ts";
import type { ClusterFaults } from "../faults.ts";
import type { Layout } from "../properties.ts";
import type { ClusterWatch } from "../watch.ts";

export type Node = Machine<SimulatedNode>;

export interface OutageContext {
  readonly world: World;
  readonly machines: readonly Node[];
  readonly victim: Node;
  readonly layout: Layout;
  /** Undefined: the default, which is longer than a seed. */
  readonly scrubIntervalMs: number | undefined;
  readonly faults: ClusterFaults;
  readonly watch: ClusterWatch;
  readonly random: Random;
  /** Waits until all nodes serve and all replicas are in sync. False: it is time to stop. */
  readonly untilInSync: () => Promise<boolean>;
  /** Counts the fault and writes it to the transcript. */
  readonly report: (what: Covered, detail: string) => void;
}

export type Repair = () => void | Promise<void>;

/** Causes the fault and returns its repair; undefined if it cannot happen now. */
export type Outage = (context: OutageContext) => Repair | undefined | Promise<Repair | undefined>;
