// DeleteShareGroupOffsets: deletes the state that an empty share group has for topics.

import { ZERO_UUID } from "@odradek/base";
import { type Endpoint, endpoint, type RequestContext } from "@odradek/network";
import { errors } from "@odradek/protocol/errors";
import {
  DeleteShareGroupOffsets,
  type DeleteShareGroupOffsetsRequest,
  type DeleteShareGroupOffsetsResponse,
} from "@odradek/protocol/messages/delete_share_group_offsets";
import { errorFields } from "../groups/share/state/admin.ts";
import { authorizeGroup, checkGroupId, type GroupServices } from "./group_requests.ts";
import { checkProtocolEnabled } from "./member_requests.ts";
import type { Services } from "./services.ts";
import { resolveTopic } from "./topics.ts";

type DeleteServices = GroupServices & Pick<Services, "config" | "image">;

export function deleteShareGroupOffsetsEndpoint(services: DeleteServices): Endpoint {
  return endpoint(DeleteShareGroupOffsets, {
    handle: (request, context) => deleteOffsets(services, request, context),
    refuse: (_, { error, detail }) => ({
      ...errorFields({ refused: error, detail }),
      responses: [],
    }),
  });
}

async function deleteOffsets(
  services: DeleteServices,
  { groupId, topics }: DeleteShareGroupOffsetsRequest,
  context: RequestContext,
): Promise<DeleteShareGroupOffsetsResponse> {
  checkProtocolEnabled(services, "share");
  authorizeGroup(services, context, { operation: "Delete", groupId });
  checkGroupId(groupId);
  const rejected: DeleteShareGroupOffsetsResponse["responses"][number][] = [];
  const topicNames = topics.flatMap(({ topicName }) => {
    const topic = resolveTopic(services, context, { operation: "Read", name: topicName });
    if (typeof topic !== "string") return [topicName];
    rejected.push({ topicName, topicId: ZERO_UUID, ...errorFields({ refused: topic }) });
    return [];
  });
  const command = { type: "deleteShareOffsets", groupId, topicNames } as const;
  const reply = await services.groups.ask(groupId, command);
  if (reply.errorCode !== errors.NONE.code) return reply;
  return { ...reply, responses: [...reply.responses, ...rejected] };
}
