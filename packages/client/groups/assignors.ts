// The assignors share partitions among the members of a group. They have the names of Kafka's, so
// that members with other clients can agree on them.

import { cooperativeSticky } from "./assignors/cooperative_sticky.ts";
import { range } from "./assignors/range.ts";
import { roundRobin } from "./assignors/round_robin.ts";
import { sticky } from "./assignors/sticky.ts";
import type { Assignor } from "./assignors/assignor.ts";

export type { Assignment, Assignor, GroupMember } from "./assignors/assignor.ts";

const ASSIGNORS = {
  range,
  roundrobin: roundRobin,
  sticky,
  "cooperative-sticky": cooperativeSticky,
  RoundRobinAssigner: { ...roundRobin, name: "RoundRobinAssigner" },
} as const satisfies Record<string, Assignor>;

/**
 * "range", "roundrobin", "sticky" or "cooperative-sticky", which work like Kafka's assignors.
 * "RoundRobinAssigner" is "roundrobin" under the name that kafkajs members use.
 */
export type AssignorName = keyof typeof ASSIGNORS;

export const ASSIGNOR_NAMES = Object.keys(ASSIGNORS) as readonly AssignorName[];

/** One of Kafka's assignors by its name, or a program's own. */
export function assignorOf(chosen: AssignorName | Assignor): Assignor {
  return typeof chosen === "string" ? ASSIGNORS[chosen] : chosen;
}
