// For a while, one node's name leads to another node, for all new connections or half of them.

import { between, oneOf } from "../../workload/chances.ts";
import { misroute } from "../../world/misrouting.ts";
import type { World } from "../../world/world.ts";
import type { Coverage } from "../coverage.ts";
import type { ClusterFaults, Fault } from "../faults.ts";
import { hostOf, NODES } from "../properties.ts";

export function staleDns(world: World, coverage: Coverage, faults: ClusterFaults): Fault {
  const random = world.chance();
  return async () => {
    const from = faults.some().name;
    const others = NODES.map(hostOf).filter((host) => host !== from);
    const [to, ms] = [oneOf(random, others), between(random, 200, 10_000)];
    const oneIn = between(random, 1, 2);
    coverage.count("stale DNS records");
    faults.noted("network", `${from} leads to ${to} for ${ms} ms`);
    // No link is severed, but the checkers must treat the network as partitioned.
    faults.cutWays(() => false);
    const affects = (): boolean => random.below(oneIn) === 0;
    const restore = misroute(world, { from, to, isForeign: false, affects });
    await faults.rest(ms);
    restore();
    faults.repairLinks();
  };
}
