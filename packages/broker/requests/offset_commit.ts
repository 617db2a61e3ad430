// OffsetCommit: how far a group has read.

import { type Endpoint, endpoint, type RequestContext } from "@odradek/network";
import {
  OffsetCommit,
  type OffsetCommitRequest,
  type OffsetCommitResponse,
} from "@odradek/protocol/messages/offset_commit";
import type { OffsetToCommit } from "../groups/commands.ts";
import { countCoordinator } from "./belonging.ts";
import { authorizeGroup, type GroupServices } from "./group_requests.ts";
import { commitAnswers, commitOffsets } from "./offsets_to_commit.ts";
import type { Services } from "./services.ts";

type OffsetCommitServices = GroupServices & Pick<Services, "image" | "ownerOf">;

/** The first version that members of consumer and streams groups may use. */
const MEMBER_EPOCH_SINCE = 9;
/** From here on a request names topics by id (KIP-516). */
const BY_ID_SINCE = 10;

export function offsetCommitEndpoint(services: OffsetCommitServices): Endpoint {
  return endpoint(OffsetCommit, {
    handle: (request, context) => handleOffsetCommit(services, request, context),
    refuse: ({ topics }, { error }) => ({ topics: commitAnswers(topics, () => error) }),
  });
}

async function handleOffsetCommit(
  services: OffsetCommitServices,
  request: OffsetCommitRequest,
  context: RequestContext,
): Promise<OffsetCommitResponse> {
  const { groupId, memberId, groupInstanceId, generationIdOrMemberEpoch } = request;
  authorizeGroup(services, context, { operation: "Read", groupId });
  countCoordinator(services, context, groupId);
  const keep = (offsets: readonly OffsetToCommit[]) =>
    services.groups.ask(groupId, {
      type: "commitOffsets",
      groupId,
      memberId,
      instanceId: groupInstanceId,
      generation: generationIdOrMemberEpoch,
      isClassicOnly: context.version < MEMBER_EPOCH_SINCE,
      retentionMs: request.retentionTimeMs,
      offsets,
    });
  const asked = { topics: request.topics, isById: context.version >= BY_ID_SINCE, keep };
  return { topics: await commitOffsets(services, context, asked) };
}
