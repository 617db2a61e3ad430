// The sticky assignors of the broker and the client behind one interface. A topic stands for a
// subtopology in streams groups.

import type { TopicPartition } from "@odradek/base";
import { runSteps } from "@odradek/base/steps";
import { parseAssignment } from "@odradek/broker/groups/assignments/assignment";
import type { ServerAssignor } from "@odradek/broker/groups/assignors/assignor";
import { assignRackAware } from "@odradek/broker/groups/assignors/rack_aware";
import { assignUniform } from "@odradek/broker/groups/assignors/uniform";
import { assignSimple } from "@odradek/broker/groups/share/assignor";
import { assignTasks } from "@odradek/broker/groups/streams/assignor/sticky";
import { parseTaskLists } from "@odradek/broker/groups/streams/tasks";
import { clusterImage, testUuid } from "@odradek/broker/testing/images";
import type { Assignor } from "@odradek/client/groups/assignors/assignor";
import { cooperativeSticky } from "@odradek/client/groups/assignors/cooperative_sticky";
import { sticky } from "@odradek/client/groups/assignors/sticky";

/** Each member's partitions, by topic number. */
export type Ownership = ReadonlyMap<string, readonly (readonly number[])[]>;
/** `sizes` has the partition count of each topic. */
export type Rebalance = (sizes: readonly number[], before: Ownership) => Ownership;

const brokers = [0, 1].map((id) => ({ id, rack: `${id}` }));

function onBroker(assign: ServerAssignor): Rebalance {
  return (sizes, before) => {
    const drafts = sizes.map((length, t) => ({
      name: `${t}`,
      id: testUuid(t + 1),
      partitions: Array.from({ length }, () => ({ replicas: [0, 1] })),
    }));
    const topics = new Set(drafts.map(({ name }) => name));
    const members = [...before].map(([id, owned], i) => {
      const target = new Map(owned.map((partitions, t) => [testUuid(t + 1), partitions]));
      return { id, instanceId: null, rackId: `${i % 2}`, topics, target };
    });
    const targets = runSteps(assign({ members, image: clusterImage({ brokers, topics: drafts }) }));
    return mapValues(targets, (target) => drafts.map(({ id }) => target.get(id) ?? []));
  };
}

const share: ServerAssignor = (input) => {
  const all = [...input.image.topics.values()].map(({ id, partitions }) => ({
    id,
    partitions: [...partitions.keys()],
  }));
  return assignSimple({ ...input, partitions: parseAssignment(all, ({ id }) => id) });
};

const streams: Rebalance = (sizes, before) => {
  const subtopologies = sizes.map((taskCount, t) => ({ id: `${t}`, taskCount, isStateful: true }));
  const members = [...before].map(([id, owned]) => {
    const activeTasks = owned.map((partitions, t) => ({
      subtopologyId: `${t}`,
      partitions: [...partitions],
    }));
    const target = parseTaskLists({ activeTasks, standbyTasks: [], warmupTasks: [] });
    return { id, processId: id, target, taskOffsets: [] };
  });
  const targets = runSteps(assignTasks({ members, subtopologies, standbyReplicas: 0 }));
  return mapValues(targets, ({ active }) =>
    subtopologies.map(({ id }) => [...(active.get(id)?.keys() ?? [])]),
  );
};

function inClient(assignor: Assignor): Rebalance {
  const round: Rebalance = (sizes, before) => {
    const counts = new Map(sizes.map((size, t) => [`${t}`, size]));
    const topics = [...counts.keys()];
    const members = [...before].map(([memberId, lists]) => {
      const owned = lists.flatMap((list, t) =>
        list.map((partition): TopicPartition => ({ topic: `${t}`, partition })),
      );
      const userData = assignor.userData?.({ generation: 1, partitions: owned }) ?? null;
      const subscription = { topics, owned, userData, generation: 1, rack: null };
      return { memberId, instanceId: null, subscription };
    });
    return mapValues(assignor.assign(members, counts), (all) =>
      topics.map((name) => all.filter(({ topic }) => topic === name).map((one) => one.partition)),
    );
  };
  return assignor.isCooperative ? (sizes, before) => round(sizes, round(sizes, before)) : round;
}

function mapValues<A, B>(map: ReadonlyMap<string, A>, convert: (value: A) => B): Map<string, B> {
  return new Map([...map].map(([id, value]) => [id, convert(value)]));
}

export const SUBJECTS: Readonly<Record<string, Rebalance>> = {
  uniform: onBroker(assignUniform),
  "rack-aware": onBroker(assignRackAware),
  share: onBroker(share),
  streams,
  sticky: inClient(sticky),
  "cooperative-sticky": inClient(cooperativeSticky),
};
