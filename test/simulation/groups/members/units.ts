// What a member can be assigned: a partition, or a task in one role.

import type { Uuid } from "@odradek/base";
import { TRANSIENT_TOPIC } from "../plan.ts";

export interface Unit {
  /** For a task, its subtopology, which is named after its source topic. */
  readonly topic: string;
  /** Only the consumer protocol assigns by topic id. */
  readonly topicId?: Uuid;
  readonly partition: number;
  readonly isStandby?: boolean;
}

/** The same in all protocols, except that ids distinguish the incarnations of a recreated topic. */
export function partitionKey({ topic, topicId, partition }: Unit): string {
  const suffix = topic === TRANSIENT_TOPIC && topicId !== undefined ? `@${topicId}` : "";
  return `${topic}${suffix}-${partition}`;
}

export function unitKey(unit: Unit): string {
  return unit.isStandby === true ? `standby:${partitionKey(unit)}` : partitionKey(unit);
}

/** Whether the unit may refer to an earlier topic with the same name. */
export function isAmbiguous({ topic, topicId }: Unit): boolean {
  return topic === TRANSIENT_TOPIC && topicId === undefined;
}

/** Groups partition numbers by topic name or id, as requests list them. */
export function partitionsBy<Key>(
  units: Iterable<Unit>,
  keyOf: (unit: Unit) => Key,
): [Key, number[]][] {
  return [...Map.groupBy(units, keyOf)].map(([key, some]) => [
    key,
    some.map(({ partition }) => partition),
  ]);
}

export function unitsText(units: Iterable<Unit>): string {
  return `[${[...units].map(unitKey).sort().join(" ")}]`;
}
