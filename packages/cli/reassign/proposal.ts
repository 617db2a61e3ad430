// The assignment that `--generate` proposes. It comes from the planner of `odradek balance`, with
// every replica counted as healthy and of equal weight.

import { keyOf } from "@odradek/base";
import { planBalance } from "@odradek/metadata/balancing/plan";
import type { BalanceBroker } from "@odradek/metadata/balancing/types";
import type { PlacedPartition } from "./placement.ts";

export type Host = Pick<BalanceBroker, "id" | "rack">;

/** Returns all partitions, in order. No partition may have more replicas than there are hosts. */
export function proposeAssignment(
  partitions: readonly PlacedPartition[],
  hosts: readonly Host[],
): PlacedPartition[] {
  const used = new Set(partitions.flatMap(({ replicas }) => replicas));
  const drain = [...used.difference(new Set(hosts.map(({ id }) => id)))];
  const unweighted = { isReassigning: false, sizeBytes: 0, bytesPerSecond: 0 };
  const { moves } = planBalance(
    {
      brokers: hosts.map((host) => ({ ...host, state: "open", directories: [] })),
      partitions: partitions.map((one) => ({ ...one, ...unweighted, isr: one.replicas })),
    },
    { goals: ["racks", "replicas", "leaders"], drain, tolerance: 0 },
  );
  const targets = new Map(moves.map((move) => [keyOf(move), move.to]));
  return partitions.map((one) => ({ ...one, replicas: targets.get(keyOf(one)) ?? one.replicas }));
}
