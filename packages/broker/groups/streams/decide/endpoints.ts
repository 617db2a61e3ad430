// The partitions behind each member's endpoint, with which applications route interactive queries.

import { type ClusterImage, topicNamed } from "@odradek/metadata";
import type { StreamsGroupHeartbeatResponse } from "@odradek/protocol/messages/streams_group_heartbeat";
import { differenceOf, mapAssignment, unionOf } from "../../assignments/assignment.ts";
import { SortedPartitions } from "../../assignments/sorted_partitions.ts";
import type { StreamsGroup, StreamsMember } from "../group.ts";
import { NO_TASKS, type TaskSet, taskIdsOf } from "../tasks.ts";
import { inputTopics } from "../topology/topology.ts";

type Endpoints = NonNullable<StreamsGroupHeartbeatResponse["partitionsByUserEndpoint"]>;

export function withNextEndpointEpoch(group: StreamsGroup): StreamsGroup {
  return { ...group, endpointEpoch: (group.endpointEpoch + 1) % 2 ** 31 };
}

/**
 * One entry for each member with an endpoint, the caller's last.
 *
 * A task between two owners is listed under its future one. Clients derive a topic's partition
 * count from these lists, so a missing partition would make them hash keys to the wrong host.
 */
export function endpointsOf(group: StreamsGroup, callerId: string, image: ClusterImage): Endpoints {
  const members = [...group.members.values()];
  const listed = members.flatMap(({ id, current, metadata: { userEndpoint } }) =>
    userEndpoint === null ? [] : [{ id, userEndpoint, assigned: current.assigned }],
  );
  if (listed.length === 0) return [];
  listed.sort((a, b) => Number(a.id === callerId) - Number(b.id === callerId));
  const runningOf = runningTasks(members);
  const partitionsOf = inputPartitions(group, image);
  return listed.map(({ id, userEndpoint, assigned: { active, standby, warmup } }) => {
    const target = group.targets.get(id) ?? NO_TASKS;
    const arriving = mapAssignment(differenceOf(target.active, active), (set, subtopologyId) =>
      set.difference(runningOf(subtopologyId)),
    );
    return {
      userEndpoint,
      activePartitions: partitionsOf(unionOf(active, arriving)),
      standbyPartitions: partitionsOf(unionOf(standby, warmup)),
    };
  });
}

/** The active tasks of all members in a subtopology, collected on first use. */
function runningTasks(members: readonly StreamsMember[]): (id: string) => SortedPartitions {
  const known = new Map<string, SortedPartitions>();
  return (id) => {
    let running = known.get(id);
    if (running === undefined) {
      const all: number[] = [];
      for (const { current } of members) {
        for (const one of current.assigned.active.get(id)?.partitions ?? []) all.push(one);
      }
      running = SortedPartitions.of(all);
      known.set(id, running);
    }
    return running;
  };
}

/** Maps tasks to the partitions that they read, without those that a narrower topic lacks. */
function inputPartitions({ topology }: StreamsGroup, image: ClusterImage) {
  const inputs = new Map(
    topology?.subtopologies.map((subtopology) => [
      subtopology.subtopologyId,
      inputTopics(subtopology).flatMap((name) => topicNamed(image, name) ?? []),
    ]),
  );
  return (tasks: TaskSet): Endpoints[number]["activePartitions"] => {
    const listed = [];
    for (const { subtopologyId, partitions: all } of taskIdsOf(tasks)) {
      for (const topic of inputs.get(subtopologyId) ?? []) {
        const exists = (partition: number): boolean => partition < topic.partitions.length;
        const partitions = exists(all.at(-1) ?? 0) ? all : all.filter(exists);
        if (partitions.length > 0) listed.push({ topic: topic.name, partitions });
      }
    }
    return listed;
  };
}
