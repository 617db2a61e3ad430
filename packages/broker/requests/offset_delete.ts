// OffsetDelete: a group forgets where it was in some partitions.

import { type Endpoint, endpoint, type RequestContext } from "@odradek/network";
import { errors } from "@odradek/protocol/errors";
import {
  OffsetDelete,
  type OffsetDeleteRequest,
  type OffsetDeleteResponse,
} from "@odradek/protocol/messages/offset_delete";
import { authorizeGroup, checkGroupId, type GroupServices } from "./group_requests.ts";
import type { Services } from "./services.ts";
import { withPartition, resolveTopic } from "./topics.ts";

type OffsetDeleteServices = GroupServices & Pick<Services, "image">;
type Topic = OffsetDeleteRequest["topics"][number];

export function offsetDeleteEndpoint(services: OffsetDeleteServices): Endpoint {
  return endpoint(OffsetDelete, {
    handle: (request, context) => handleOffsetDelete(services, request, context),
    refuse: (_, { code }) => ({ errorCode: code, topics: [] }),
  });
}

async function handleOffsetDelete(
  services: OffsetDeleteServices,
  { groupId, topics }: OffsetDeleteRequest,
  context: RequestContext,
): Promise<OffsetDeleteResponse> {
  authorizeGroup(services, context, { operation: "Delete", groupId });
  checkGroupId(groupId);
  const judged = topics.map((topic) => judge(services, context, topic));
  const left = judged.filter(({ partitions }) => partitions.length > 0);
  const { errors: outcomes } = await services.groups.ask(groupId, {
    type: "deleteOffsets",
    groupId,
    topics: left.map(({ topic, partitions }) => ({ topic: topic.name, partitions })),
  });
  let next = 0;
  const answers = judged.map(({ topic, resolved, partitions: existing }) => {
    const outcome = existing.length === 0 ? "NONE" : (outcomes[next++] ?? "NONE");
    const partitions = topic.partitions.map(({ partitionIndex }) => {
      const found = withPartition(resolved, partitionIndex);
      const error = typeof found === "string" ? found : outcome;
      return { partitionIndex, errorCode: errors[error].code };
    });
    return { name: topic.name, partitions };
  });
  return { errorCode: errors.NONE.code, topics: answers };
}

/** Resolves a topic, and selects the requested partitions that it has. */
function judge(services: OffsetDeleteServices, context: RequestContext, topic: Topic) {
  const resolved = resolveTopic(services, context, { operation: "Read", name: topic.name });
  const partitions = topic.partitions.map(({ partitionIndex }) => partitionIndex)
    .filter((partition) => typeof withPartition(resolved, partition) !== "string");
  return { topic, resolved, partitions };
}
