// The partitions behind each member's endpoint, with which applications route interactive queries.

import { type ClusterImage, topicNamed } from "@odradek/metadata";
import type { StreamsGroupHeartbeatResponse } from "@odradek/protocol/messages/streams_group_heartbeat";
import type { StreamsGroup } from "../group.ts";
import { filterTasks, NO_TASKS, type TaskSet, taskIdsOf, withTasks } from "../tasks.ts";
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
  const running = new Map<string, Set<number>>();
  for (const [id, partitions] of members.flatMap(({ current }) => [...current.assigned.active])) {
    const all = running.get(id) ?? new Set();
    for (const partition of partitions.keys()) all.add(partition);
    running.set(id, all);
  }
  const partitionsOf = inputPartitions(group, image);
  return listed.map(({ id, userEndpoint, assigned: { active, standby, warmup } }) => {
    const target = group.targets.get(id) ?? NO_TASKS;
    const arriving = filterTasks(target.active, (one, p) => running.get(one)?.has(p) !== true);
    return {
      userEndpoint,
      activePartitions: partitionsOf(withTasks(active, arriving, 0)),
      standbyPartitions: partitionsOf(withTasks(standby, warmup, 0)),
    };
  });
}

/** Maps tasks to the partitions that they read, without those that a narrower topic lacks. */
function inputPartitions({ topology }: StreamsGroup, image: ClusterImage) {
  const inputs = new Map(
    topology?.subtopologies.map((subtopology) => [
      subtopology.subtopologyId,
      inputTopics(subtopology).flatMap((name) => topicNamed(image, name) ?? []),
    ]),
  );
  return (tasks: TaskSet): Endpoints[number]["activePartitions"] =>
    taskIdsOf(tasks).flatMap(({ subtopologyId, partitions: all }) =>
      (inputs.get(subtopologyId) ?? []).flatMap((topic) => {
        const partitions = all.filter((partition) => partition < topic.partitions.length);
        return partitions.length === 0 ? [] : [{ topic: topic.name, partitions }];
      }),
    );
}
