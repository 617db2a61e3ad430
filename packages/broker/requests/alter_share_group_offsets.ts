// AlterShareGroupOffsets: sets the start offsets of an empty share group, which it may create.

import { ZERO_UUID } from "@odradek/base";
import { type Endpoint, endpoint, type RequestContext } from "@odradek/network";
import { errors } from "@odradek/protocol/errors";
import {
  AlterShareGroupOffsets,
  type AlterShareGroupOffsetsRequest,
  type AlterShareGroupOffsetsResponse,
} from "@odradek/protocol/messages/alter_share_group_offsets";
import { errorFields } from "../groups/share/state/admin.ts";
import { authorizeGroup, checkGroupId, type GroupServices } from "./group_requests.ts";
import { checkProtocolEnabled } from "./member_requests.ts";
import type { Services } from "./services.ts";
import { resolveTopic } from "./topics.ts";

type AlterServices = GroupServices & Pick<Services, "config" | "image">;

export function alterShareGroupOffsetsEndpoint(services: AlterServices): Endpoint {
  return endpoint(AlterShareGroupOffsets, {
    handle: (request, context) => alter(services, request, context),
    refuse: (_, { error, detail }) => ({
      ...errorFields({ refused: error, detail }),
      responses: [],
    }),
  });
}

async function alter(
  services: AlterServices,
  request: AlterShareGroupOffsetsRequest,
  context: RequestContext,
): Promise<AlterShareGroupOffsetsResponse> {
  const { groupId } = request;
  checkProtocolEnabled(services, "share");
  authorizeGroup(services, context, { operation: "Read", groupId });
  checkGroupId(groupId);
  const rejected: AlterShareGroupOffsetsResponse["responses"][number][] = [];
  const topics = request.topics.filter(({ topicName, partitions }) => {
    const topic = resolveTopic(services, context, { operation: "Read", name: topicName });
    if (typeof topic !== "string") return true;
    const error = errorFields({ refused: topic });
    rejected.push({
      topicName,
      // Kafka returns the id of a denied topic, which reveals that it exists.
      topicId: ZERO_UUID,
      partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, ...error })),
    });
    return false;
  });
  const reply = await services.groups.ask(groupId, { type: "alterShareOffsets", groupId, topics });
  if (reply.errorCode !== errors.NONE.code) return reply;
  return { ...reply, responses: [...rejected, ...reply.responses] };
}
