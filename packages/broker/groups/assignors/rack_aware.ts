// The `rack-aware` assignor gives every member as many partitions as `uniform` does. Within these
// counts, it puts as many partitions as possible on members in the rack of one of their replicas,
// which saves cross-rack traffic when consumers fetch from followers (KIP-392).
//
// The priorities are balance, then locality, then the spread of topics, then stickiness.
// 1. Partitions are matched to racks (`RackMatching`), starting from the result of `uniform`.
// 2. Within its rack, a partition goes to its previous owner, else to the member that `uniform`
//    chose, else to any member that is below its count.
// 3. Members swap partitions to spread each topic, but no local partition becomes remote.

import type { NodeId } from "@odradek/base";
import type { Steps } from "@odradek/base/steps";
import type { ClusterImage } from "@odradek/metadata";
import type { TopicAssignment, AssignorInput } from "./assignor.ts";
import { keepTargets, type Layout, layoutOf, NO_OWNER, targetsOf } from "./layout.ts";
import { type Pool, poolsOf } from "./pools.ts";
import { RackMatching, type RackPartition } from "./rack_matching.ts";
import { spreadTopics } from "./topic_spread.ts";
import { balance } from "./uniform.ts";

interface Candidate extends RackPartition {
  readonly owners: Int32Array;
  readonly index: number;
  /** The member that `uniform` chose. */
  readonly proposed: number;
}

/** The members that a partition goes to if they are in its rack, in the order of priority. */
const PREFERENCES: readonly ((candidate: Candidate) => number)[] = [
  ({ previous, proposed }) => (previous === proposed ? previous : NO_OWNER),
  ({ previous }) => previous,
  ({ proposed }) => proposed,
];

export function* assignRackAware(input: AssignorInput): Steps<Map<string, TopicAssignment>> {
  const layout = yield* layoutOf(input);
  yield* keepTargets(layout);
  const pools = yield* poolsOf(layout);
  yield* balance(layout, pools);
  for (const pool of pools) {
    const candidates = yield* candidatesOf(pool, layout, input.image);
    const matching = yield* matchRacks(candidates, layout);
    yield* chooseMembers(candidates, matching, layout);
  }
  yield* spreadTopics(layout, pools, ({ topic, index, owner }, member) => {
    const racks = racksOf(topic.image.partitions[index]?.replicas ?? [], input.image);
    const isLocal = (one: number): boolean => racks.some((rack) => rack === rackOf(layout, one));
    return isLocal(member) || !isLocal(owner);
  });
  return yield* targetsOf(layout);
}

function* candidatesOf(pool: Pool, layout: Layout, image: ClusterImage): Steps<Candidate[]> {
  const candidates: Candidate[] = [];
  for (const topic of pool.topics) {
    const { owners } = topic;
    for (const [index, { replicas }] of topic.image.partitions.entries()) {
      const racks = racksOf(replicas, image);
      const previous = topic.previousOwners[index] as number;
      const proposed = owners[index] as number;
      candidates.push({ owners, index, racks, previous, proposed, rack: undefined });
      if (layout.meter.isDue(6)) yield;
    }
  }
  return candidates;
}

function racksOf(replicas: readonly NodeId[], image: ClusterImage): string[] {
  return replicas.flatMap((id) => image.brokers.get(id)?.rack ?? []);
}

function rackOf({ members }: Layout, member: number): string | undefined {
  return members[member]?.rackId ?? undefined;
}

function* matchRacks(candidates: readonly Candidate[], layout: Layout): Steps<RackMatching> {
  const matching = new RackMatching(layout.meter);
  for (const candidate of candidates) {
    const rack = rackOf(layout, candidate.proposed);
    matching.addSlot(rack);
    if (rack !== undefined && candidate.racks.includes(rack)) matching.place(candidate, rack);
    if (layout.meter.isDue(6)) yield;
  }
  for (const candidate of candidates) {
    if (candidate.rack === undefined) yield* matching.augment(candidate);
    if (layout.meter.isDue()) yield;
  }
  return matching;
}

function* chooseMembers(
  candidates: readonly Candidate[],
  matching: RackMatching,
  layout: Layout,
): Steps<void> {
  const quotas = new Map<number, number>();
  /** One entry for each partition that a member of the rack is to get. */
  const slots = new Map<string | undefined, number[]>();
  for (const { proposed } of candidates) {
    quotas.set(proposed, (quotas.get(proposed) ?? 0) + 1);
    const rack = rackOf(layout, proposed);
    if (!slots.has(rack)) slots.set(rack, []);
    slots.get(rack)?.push(proposed);
    if (layout.meter.isDue(2)) yield;
  }
  const give = (candidate: Candidate, member: number): boolean => {
    const [quota, rack] = [quotas.get(member) ?? 0, rackOf(layout, member)];
    if (quota === 0) return false;
    if (candidate.rack === undefined ? !matching.takeSlot(rack) : candidate.rack !== rack) {
      return false;
    }
    quotas.set(member, quota - 1);
    candidate.owners[candidate.index] = member;
    return true;
  };
  let rest = candidates;
  for (const preferred of PREFERENCES) {
    const unassigned: Candidate[] = [];
    for (const candidate of rest) {
      if (!give(candidate, preferred(candidate))) unassigned.push(candidate);
      if (layout.meter.isDue(2)) yield;
    }
    rest = unassigned;
  }
  for (const candidate of rest) {
    const members = slots.get(candidate.rack ?? matching.rackWithSlot()) as number[];
    while (!give(candidate, members.pop() as number)) if (layout.meter.isDue()) yield;
    if (layout.meter.isDue(2)) yield;
  }
}
