// The assignor of a classic group's leader. Its targets are balanced, and depend only on
// the members and their topics, so the second round of a cooperative rebalance has the same ones.

import type { ConsumerProtocolSubscription } from "@odradek/protocol/schemas/group/mod";
import type { Unit } from "./units.ts";

export interface Subscriber {
  readonly memberId: string;
  readonly subscription: ConsumerProtocolSubscription;
}

/** A partition that changes its owner is withheld until that has revoked it (KIP-429). */
export function assignCooperatively(
  members: readonly Subscriber[],
  partitions: readonly Unit[],
): Map<Subscriber, Unit[]> {
  const sorted = members.toSorted((a, b) => (a.memberId < b.memberId ? -1 : 1));
  const targets = new Map(sorted.map((member): [Subscriber, Unit[]] => [member, []]));
  const loadOf = (member: Subscriber): number => targets.get(member)?.length ?? 0;
  const subscribersOf = ({ topic }: Unit): Subscriber[] =>
    sorted
      .filter(({ subscription }) => subscription.topics.includes(topic))
      .sort((a, b) => loadOf(a) - loadOf(b));
  for (const unit of partitions) {
    const [owner] = subscribersOf(unit);
    if (owner !== undefined) targets.get(owner)?.push(unit);
  }
  for (let hasMoved = true; hasMoved;) {
    hasMoved = false;
    for (const units of targets.values()) {
      for (const unit of [...units]) {
        const [receiver] = subscribersOf(unit);
        if (receiver === undefined || loadOf(receiver) + 2 > units.length) continue;
        targets.get(receiver)?.push(...units.splice(units.indexOf(unit), 1));
        hasMoved = true;
      }
    }
  }
  for (const [member, units] of targets) {
    const isFree = (unit: Unit): boolean =>
      members.every((one) => one === member || !owns(one, unit));
    targets.set(member, units.filter(isFree));
  }
  return targets;
}

function owns({ subscription }: Subscriber, { topic, partition }: Unit): boolean {
  return subscription.ownedPartitions.some(
    (one) => one.topic === topic && one.partitions.includes(partition),
  );
}
