// ListPartitionReassignments: which replicas are on their way, on the active controller.

import type { Clock } from "@odradek/base";
import { runInSlices } from "@odradek/base/async/slices";
import { mapInSteps, type Steps } from "@odradek/base/steps";
import type { ClusterImage, PartitionImage } from "@odradek/metadata";
import { candidateTopics } from "@odradek/metadata/topic_index";
import { CLUSTER, type Endpoint, endpoint, type Hooks } from "@odradek/network";
import { errors } from "@odradek/protocol/errors";
import {
  ListPartitionReassignments,
  type ListPartitionReassignmentsRequest,
  type ListPartitionReassignmentsResponse,
} from "@odradek/protocol/messages/list_partition_reassignments";
import { Refusal } from "@odradek/protocol/refusal";
import type { Controller } from "../controller.ts";

export function listPartitionReassignmentsEndpoint(
  controller: Controller,
  hooks: Hooks,
  clock: Clock,
): Endpoint {
  return endpoint(ListPartitionReassignments, {
    handle({ topics }, context) {
      if (!hooks.authorize(context, "Describe", CLUSTER)) {
        throw new Refusal("CLUSTER_AUTHORIZATION_FAILED");
      }
      // A deposed leader would report a reassignment that its successor began as complete.
      const current = controller.replyAtOnce((image) => image);
      if (current === undefined) throw new Refusal("NOT_CONTROLLER");
      return current
        .then((image) => runInSlices(reassignments(image, topics), clock))
        .then((moving) => ({ errorCode: errors.NONE.code, errorMessage: null, topics: moving }));
    },
    // As Kafka does, it names what was asked for, and tells nothing of it.
    refuse: ({ topics }, { code, message }) => ({
      errorCode: code,
      errorMessage: message,
      topics: (topics ?? []).map(({ name, partitionIndexes }) => ({
        name,
        partitions: partitionIndexes.map((partitionIndex) => ({
          partitionIndex,
          replicas: [],
          addingReplicas: [],
          removingReplicas: [],
        })),
      })),
    }),
  });
}

function* reassignments(
  image: ClusterImage,
  filter: ListPartitionReassignmentsRequest["topics"],
): Steps<ListPartitionReassignmentsResponse["topics"]> {
  const requested = filter && Map.groupBy(filter, ({ name }) => name);
  const topics = yield* candidateTopics(image, ({ reassigning }) => reassigning > 0);
  const all = yield* mapInSteps(topics, ({ name, partitions }) => {
    const indexes = new Set(requested?.get(name)?.flatMap((one) => one.partitionIndexes));
    const moving = partitions
      .filter((one) => isMoving(one) && (requested === null || indexes.has(one.partition)))
      .map(({ partition, replicas, adding, removing }) => ({
        partitionIndex: partition,
        replicas: [...replicas],
        addingReplicas: [...adding],
        removingReplicas: [...removing],
      }));
    return { name, partitions: moving };
  });
  return all.filter(({ partitions }) => partitions.length > 0);
}

function isMoving({ adding, removing }: PartitionImage): boolean {
  return adding.length > 0 || removing.length > 0;
}
