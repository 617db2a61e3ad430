// Makes the partitions of a simulated node move often: the real policy gets a seeded load that
// alternates between light and saturated.

import type { Random } from "@odradek/base";
import type { ReactorLoad } from "@odradek/broker/reactors/moves/load_board";
import type { OneThreadOptions } from "@odradek/node/one_thread";
import { between, oneOf } from "../workload/chances.ts";

const LIGHT: ReactorLoad = { busy: 0.05, cpu: 0.05, syncs: 0, requests: 10, crossings: 0 };
const SATURATED: ReactorLoad = { ...LIGHT, busy: 1, cpu: 1 };

/** Returns no options for a single reactor. */
export function simulatedMoves(
  random: Random,
  reactors: number,
): Pick<OneThreadOptions, "loads" | "balancing"> {
  if (reactors === 1) return {};
  let saturated: number | undefined;
  let samplesLeft = 0;
  const intervalMs = between(random, 100, 1000);
  return {
    balancing: {
      intervalMs,
      emptySplitsMax: intervalMs % 3 === 0 ? 1 : Number.POSITIVE_INFINITY,
      saturatedSamples: 1,
      startSamples: 1,
      lightSamples: 1,
      quietSamples: 2,
      partitionsPerMove: oneOf(random, [1, 3, 64]),
    },
    loads: () => {
      if (samplesLeft-- === 0) {
        samplesLeft = between(random, 3, 12);
        saturated = random.below(5) < 2 ? undefined : random.below(reactors);
      }
      return Array.from({ length: reactors }, (_, i) => (i === saturated ? SATURATED : LIGHT));
    },
  };
}
