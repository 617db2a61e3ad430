// The order in which Kafka lists groups and the members of a consumer group: that of a hash table
// with Fibonacci hashing. Ids that share a slot there can be in another order here.

import { javaHash } from "../coordinators/route.ts";

const GOLDEN_FRACTION = (Math.sqrt(5) - 1) / 2;

export function inListingOrder<T>(items: Iterable<T>, idOf: (item: T) => string): T[] {
  return Array.from(items, (item) => ({ item, position: positionOf(idOf(item)) }))
    .sort((a, b) => a.position - b.position)
    .map(({ item }) => item);
}

/** The relative position of an id's slot, in [0, 1), which is the same for any table size. */
function positionOf(id: string): number {
  const scaled = javaHash(id) * GOLDEN_FRACTION;
  return scaled - Math.floor(scaled);
}
