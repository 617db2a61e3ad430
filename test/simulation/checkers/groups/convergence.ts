// A group has converged when its running members own a complete and balanced assignment.

import type { Member } from "../../groups/members/member.ts";
import { type Unit, unitKey } from "../../groups/members/units.ts";
import type { Model } from "../../groups/model.ts";
import { type GroupKind, STATEFUL_TOPIC, TOPICS } from "../../groups/plan.ts";

export interface RunningGroup {
  readonly id: GroupKind;
  readonly members: readonly Member[];
}

/** Describes why the group has not converged; undefined if it has. */
export function divergenceOf(model: Model, group: RunningGroup): string | undefined {
  const { id, members } = group;
  if (members.length === 0) return `group ${id} has no members`;
  for (const member of members) {
    if (!member.hasLease) return `${member.name} is not a settled member`;
    const invalid = member.owned.values().find((unit) => !mayOwn(model, member, unit));
    if (invalid !== undefined) return `${member.name} still owns ${unitKey(invalid)}`;
  }
  for (const topic of TOPICS) {
    const problem = incompleteness(model, group, topic) ?? imbalance(model, group, topic);
    if (problem !== undefined) return `in group ${id}, ${problem}`;
  }
  return undefined;
}

function mayOwn({ nodes }: Model, member: Member, unit: Unit): boolean {
  const topic = nodes.topic(unit.topic);
  return (
    member.assigned.has(unitKey(unit)) &&
    member.topics.includes(unit.topic) &&
    unit.partition < (topic?.partitions.length ?? 0) &&
    (unit.topicId === undefined || unit.topicId === topic?.id)
  );
}

function incompleteness(
  { nodes, plan }: Model,
  { id, members }: RunningGroup,
  topic: string,
): string | undefined {
  if (!members.some(({ topics }) => topics.includes(topic))) return undefined;
  const processes = new Set(members.map(({ processId }) => processId)).size;
  const isStateful = id === "streams" && topic === STATEFUL_TOPIC;
  const expected = isStateful ? Math.min(plan.standbyReplicas, processes - 1) : 0;
  const owned = members.flatMap((member) => [...member.owned.values()]);
  for (let partition = 0; partition < nodes.partitionCount(topic); partition++) {
    const copies = owned.filter((unit) => unit.topic === topic && unit.partition === partition);
    const standbys = copies.filter(({ isStandby }) => isStandby).length;
    const owners = copies.length - standbys;
    if (owners !== 1) return `${topic}-${partition} has ${owners} owners`;
    if (standbys === expected) continue;
    return `${topic}-${partition} has ${standbys} standbys instead of ${expected}`;
  }
  return undefined;
}

/** A group is balanced if no partition can move to a subscriber that has at least two fewer. */
function imbalance(
  { plan }: Model,
  { id, members }: RunningGroup,
  topic: string,
): string | undefined {
  const isPerTopic = id === "consumer" && plan.assignor === "range";
  const loads = members
    .filter(({ topics }) => topics.includes(topic))
    .map(({ name, owned }) => {
      const active = [...owned.values()].filter(({ isStandby }) => !isStandby);
      const inTopic = active.filter((unit) => unit.topic === topic).length;
      return { name, inTopic, load: isPerTopic ? inTopic : active.length };
    })
    .sort((a, b) => a.load - b.load);
  const [least] = loads;
  const most = loads.findLast(({ inTopic }) => inTopic > 0);
  if (least === undefined || most === undefined || most.load - least.load < 2) return undefined;
  return `${most.name} has ${most.load} partitions and ${least.name} only ${least.load}`;
}
