// Plans the moves that balance a cluster. The planner is pure and deterministic, and it plans
// nothing for a cluster that is the result of its own plan.

import { planDirectories } from "./directories.ts";
import { type PlanHost, isChanged, isMovable, ReplicaLayout, type PlanSlot } from "./layout.ts";
import { Leaders } from "./leaders.ts";
import { placeReplicas } from "./replicas.ts";
import {
  type BalanceInput,
  type BalanceOptions,
  type BalancePlan,
  type BrokerLoad,
  GOALS,
  type GoalName,
  type PartitionMove,
} from "./types.ts";

export function planBalance(input: BalanceInput, options: BalanceOptions = {}): BalancePlan {
  const { goals = GOALS } = options;
  const layout = new ReplicaLayout(input, options);
  const before = layout.hosts.map(loadOf);
  const unplaceable = placeReplicas(layout, options);
  placeLeaders(layout, layout.isExhausted ? [] : goals);
  const brokers = new Map(input.brokers.map((broker) => [broker.id, broker]));
  const directoryMoves = layout.hosts.flatMap((host) => {
    const broker = goals.includes("disks") ? brokers.get(host.id) : undefined;
    return broker === undefined ? [] : planDirectories(broker, host, options);
  });
  return {
    moves: layout.slots.filter(isChanged).map(moveOf),
    directoryMoves,
    unplaceable,
    isPartial: layout.isExhausted,
    brokers: layout.hosts.map((host) => ({
      id: host.id,
      rack: brokers.get(host.id)?.rack ?? null,
      before: before[host.index] as BrokerLoad,
      after: loadOf(host),
    })),
  };
}

/** Without the goal, only partitions that move anyway get another preferred leader. */
function placeLeaders(layout: ReplicaLayout, goals: readonly GoalName[]): void {
  if (!goals.includes("leaders")) {
    new Leaders(layout, (slot) => isChanged(slot) && isMovable(slot)).evenCounts();
    return;
  }
  const leaders = new Leaders(layout, isMovable);
  if (leaders.isUneven || layout.slots.some(isChanged)) leaders.evenCounts();
  if (goals.includes("traffic")) leaders.evenTraffic();
}

function moveOf({ source, hosts }: PlanSlot): PartitionMove {
  const { topic, partition, replicas: from, sizeBytes } = source;
  const to = hosts.map(({ id }) => id);
  const bytes = sizeBytes * to.filter((id) => !from.includes(id)).length;
  return { topic, partition, from, to, bytes };
}

function loadOf(host: PlanHost): BrokerLoad {
  let [leaders, bytesPerSecond] = [0, 0];
  for (const { source, hosts } of host.slots) {
    if (hosts[0] === host) leaders++;
    bytesPerSecond += source.bytesPerSecond;
  }
  return { replicas: host.slots.size, leaders, bytes: host.bytes, bytesPerSecond };
}
