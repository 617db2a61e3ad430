// Plans the moves that balance a cluster. The planner is pure and deterministic, and it plans
// nothing for a cluster that is the result of its own plan.

import { forEachInSteps, runSteps, type Steps } from "@odradek/base/steps";
import { planDirectories, strandedReplicas } from "./directories.ts";
import { isChanged, isMovable, ReplicaLayout, type PlanSlot } from "./layout.ts";
import { hasUnevenLeaders, LeaderMoves } from "./leader_moves.ts";
import { Leaders } from "./leaders.ts";
import { Measure, MEASURES } from "./measure.ts";
import { MAX_ROUNDS, MEASURED_GOALS, placeReplicas } from "./replicas.ts";
import {
  type BalanceInput,
  type BalanceOptions,
  type BalancePlan,
  type BrokerLoad,
  type DirectoryMove,
  GOALS,
  type GoalName,
  type PartitionMove,
  type StrandedReplica,
  type UnplaceablePartition,
} from "./types.ts";

export function planBalance(input: BalanceInput, options: BalanceOptions = {}): BalancePlan {
  return runSteps(planBalanceInSteps(input, options));
}

export function* planBalanceInSteps(
  input: BalanceInput,
  options: BalanceOptions,
): Steps<BalancePlan> {
  const layout = yield* ReplicaLayout.of(input, options);
  const before = yield* loadsOf(layout);
  const unplaceable = yield* placePartitions(layout, options);
  const brokers = new Map(input.brokers.map((broker) => [broker.id, broker]));
  const directoryMoves: DirectoryMove[][] = [];
  const stranded: StrandedReplica[][] = [];
  for (const host of layout.hosts) {
    const broker = brokers.get(host.id);
    if (broker === undefined) continue;
    const local = yield* planDirectories(broker, host, options);
    directoryMoves.push(local);
    if (options.goals?.includes("disks") ?? true) {
      stranded.push(yield* strandedReplicas(broker, host, local));
    }
  }
  const moves: PartitionMove[] = [];
  yield* forEachInSteps(layout.slots, (slot) => {
    if (isChanged(slot)) moves.push(moveOf(slot));
  });
  const after = yield* loadsOf(layout);
  return {
    moves,
    directoryMoves: directoryMoves.flat(),
    unplaceable,
    stranded: stranded.flat(),
    isPartial: layout.isExhausted,
    brokers: layout.hosts.map(({ id, index }) => ({
      id,
      rack: brokers.get(id)?.rack ?? null,
      before: before[index] as BrokerLoad,
      after: after[index] as BrokerLoad,
    })),
  };
}

/** Repeats until no replica moves for the sake of leaders, since that may enable other moves. */
function* placePartitions(
  layout: ReplicaLayout,
  options: BalanceOptions,
): Steps<UnplaceablePartition[]> {
  const { goals = GOALS } = options;
  const mayCopy = goals.includes("leaders") && goals.includes("replicas");
  for (let round = 1; ; round++) {
    const unplaceable = yield* placeReplicas(layout, options);
    yield* placeLeaders(layout, layout.isExhausted ? [] : goals);
    if (!mayCopy || round === MAX_ROUNDS || layout.isExhausted) return unplaceable;
    if (!(yield* hasUnevenLeaders(layout))) return unplaceable;
    const earlier: Measure[] = [];
    for (const name of MEASURED_GOALS.filter((one) => goals.includes(one))) {
      earlier.push(yield* Measure.of(layout, MEASURES[name]));
    }
    const { changes } = layout;
    yield* new LeaderMoves(layout, earlier).run();
    if (layout.changes === changes) return unplaceable;
  }
}

/** Without the goal, only partitions that move anyway get another preferred leader. */
function* placeLeaders(layout: ReplicaLayout, goals: readonly GoalName[]): Steps {
  if (!goals.includes("leaders")) {
    const moved = yield* Leaders.of(layout, (slot) => isChanged(slot) && isMovable(slot));
    return yield* moved.evenCounts();
  }
  const leaders = yield* Leaders.of(layout, isMovable);
  let isDue = yield* hasUnevenLeaders(layout);
  yield* forEachInSteps(layout.slots, (slot) => void (isDue ||= isChanged(slot)));
  if (isDue) yield* leaders.evenCounts();
  if (goals.includes("traffic")) yield* leaders.evenTraffic();
}

function moveOf({ source, hosts }: PlanSlot): PartitionMove {
  const { topic, partition, replicas: from, sizeBytes, copyBytes = sizeBytes } = source;
  const to = hosts.map(({ id }) => id);
  const bytes = copyBytes * to.filter((id) => !from.includes(id)).length;
  return { topic, partition, from, to, bytes };
}

function* loadsOf({ hosts }: ReplicaLayout): Steps<BrokerLoad[]> {
  const loads: BrokerLoad[] = [];
  for (const host of hosts) {
    let [leaders, bytesPerSecond] = [0, 0];
    for (const slot of host.slots) {
      if (slot.hosts[0] === host) leaders++;
      bytesPerSecond += slot.source.bytesPerSecond;
    }
    loads.push({ replicas: host.slots.size, leaders, bytes: host.bytes, bytesPerSecond });
    yield;
  }
  return loads;
}
