// Plans the moves of continuous balancing, and divides each into safe steps.

import type { NodeId } from "@odradek/base";
import { forEachInSteps, type Steps } from "@odradek/base/steps";
import {
  type ClusterImage,
  isActive,
  isCordoned,
  type PartitionImage,
  topicNamed,
} from "@odradek/metadata";
import { planBalanceInSteps } from "@odradek/metadata/balancing/plan";
import type {
  BalanceDirectory,
  BalanceInput,
  BalancePartition,
  BalancePlan,
  BrokerAvailability,
  PartitionMove,
} from "@odradek/metadata/balancing/types";
import { isReassigning } from "./health.ts";

export interface PlanningFacts {
  /** The log directories of each active broker. */
  readonly loads: ReadonlyMap<NodeId, readonly BalanceDirectory[]>;
  /** The brokers whose replicas are to be replaced. If there are any, nothing else is planned. */
  readonly dead: readonly NodeId[];
  /** The names of the partitions that must not move for the sake of balance. */
  readonly pinned: Pick<ReadonlySet<string>, "has">;
  readonly maxDiskUsage: number;
}

export interface ContinuousPlan extends BalancePlan {
  /** The number of moves that have a safe first step. */
  readonly safeMoves: number;
}

/** A large imbalance is planned in parts, so that each part starts from current sizes. */
const MOVES_PER_PLAN = 500;

export function* planMoves(image: ClusterImage, facts: PlanningFacts): Steps<ContinuousPlan> {
  const { dead, maxDiskUsage } = facts;
  const input = yield* inputOf(image, facts);
  const goals = ["racks", "space", "bytes", "replicas", "leaders"] as const;
  // A repair is not planned in parts: its first moves might all be unsafe, and hide the others. It
  // respects the fill limit, or one dead broker could fill the disks of all others.
  const options =
    dead.length > 0
      ? { goals: [], drain: dead, maxDiskUsage, isFillLimitStrict: true }
      : { goals, maxDiskUsage, maxMoves: MOVES_PER_PLAN };
  const plan = yield* planBalanceInSteps(input, options);
  let safeMoves = 0;
  yield* forEachInSteps(plan.moves, (move) => void (safeMoves += Number(isSafe(image, move))));
  return { ...plan, safeMoves };
}

function* inputOf(image: ClusterImage, { loads, pinned }: PlanningFacts): Steps<BalanceInput> {
  const sizes = new Map<string, number[]>();
  const stored = loads
    .values()
    .flatMap((directories) => directories.flatMap(({ replicas }) => replicas));
  yield* forEachInSteps(stored, ({ topic, partition, sizeBytes }) => {
    const ofTopic = sizes.getOrInsert(topic, []);
    ofTopic[partition] = Math.max(ofTopic[partition] ?? 0, sizeBytes);
  });
  const brokers = [...image.brokers.values()].map((broker) => {
    const available: BrokerAvailability = isActive(broker) ? "open" : "unavailable";
    const state: BrokerAvailability = isCordoned(broker) ? "cordoned" : available;
    return { id: broker.id, rack: broker.rack, state, directories: loads.get(broker.id) ?? [] };
  });
  const partitions: BalancePartition[] = [];
  const assigned = Iterator.from(image.topics.values()).flatMap(({ name, partitions: all }) =>
    all.map((one) => [name, one] as const),
  );
  yield* forEachInSteps(assigned, ([topic, one]) => {
    partitions.push({
      topic,
      partition: one.partition,
      replicas: one.replicas,
      isr: one.leader < 0 ? [] : one.isr,
      isReassigning: isReassigning(one) || pinned.has(`${topic}-${one.partition}`),
      sizeBytes: sizes.get(topic)?.[one.partition] ?? 0,
      bytesPerSecond: 0,
    });
  });
  return { brokers, partitions };
}

/** Whether a planned move has a safe first step. */
function isSafe(image: ClusterImage, { topic, partition, to }: PartitionMove): boolean {
  const current = topicNamed(image, topic)?.partitions[partition];
  return current !== undefined && nextStep(image, current, to as NodeId[]) !== undefined;
}

/**
 * The next assignment on the way to `target`; undefined if no safe step is left. A step replaces
 * one replica, so it completes when the new one joins the ISR, and cancelling it removes no in-sync
 * replica. It never leaves the partition in fewer racks.
 */
export function nextStep(
  image: ClusterImage,
  { replicas }: PartitionImage,
  target: readonly NodeId[],
): readonly NodeId[] | undefined {
  const added = target.filter((id) => !replicas.includes(id));
  const removed = replicas.filter((id) => !target.includes(id));
  if (added.length !== removed.length) return undefined;
  if (added.length === 0) return target.join() === replicas.join() ? undefined : target;
  // The rack of an unregistered broker is unknown, so it does not count.
  const spreadOf = (ids: readonly NodeId[]): number =>
    new Set(ids.flatMap((id) => image.brokers.get(id) ?? []).map(({ rack }) => rack)).size;
  const steps = removed.flatMap((from) =>
    added.map((to) => (added.length === 1 ? target : replicas.with(replicas.indexOf(from), to))),
  );
  return steps.find((step) => spreadOf(step) >= spreadOf(replicas));
}
