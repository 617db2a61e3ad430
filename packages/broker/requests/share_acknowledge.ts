// ShareAcknowledge: counts the request in its session, and responds when the share coordinator has
// committed the acknowledgements.

import { type Endpoint, endpoint } from "@odradek/network";
import { errors } from "@odradek/protocol/errors";
import {
  ShareAcknowledge,
  type ShareAcknowledgeRequest,
  type ShareAcknowledgeResponse,
} from "@odradek/protocol/messages/share_acknowledge";
import { Refusal } from "@odradek/protocol/refusal";
import { codeOf } from "../calls/refused.ts";
import { CLOSING_EPOCH, OPENING_EPOCH } from "../features/share/share_sessions.ts";
import { countOwner } from "./belonging.ts";
import { forDataPath } from "./services.ts";
import {
  acknowledgeAll,
  type IncomingShare,
  incomingShare,
  LeaderHints,
  listedPartitions,
  lockDurationOf,
  type ShareServices,
  TopicResponses,
} from "./share_requests.ts";

type PartitionResponse = ShareAcknowledgeResponse["responses"][number]["partitions"][number];

export function shareAcknowledgeEndpoint(all: ShareServices): Endpoint {
  const services = forDataPath(all);
  return endpoint(ShareAcknowledge, {
    // There are no byte fields that could be a view of the buffer.
    readsInPlace: true,
    handle: (request, context) => acknowledge(incomingShare(services, request, context), request),
    refuse: (_, { code, detail }) => ({
      errorCode: code,
      errorMessage: detail ?? null,
      acquisitionLockTimeoutMs: 0,
      responses: [],
      nodeEndpoints: [],
    }),
  });
}

async function acknowledge(
  share: IncomingShare,
  request: ShareAcknowledgeRequest,
): Promise<ShareAcknowledgeResponse> {
  const { services, context, member } = share;
  const { shareSessionEpoch: epoch } = request;
  if (epoch === OPENING_EPOCH) {
    throw new Refusal("INVALID_SHARE_SESSION_EPOCH", "Only ShareFetch can open a share session");
  }
  const listed = listedPartitions(request);
  const session = await services.shareSessions.resume(member, epoch);
  if (services.ownerOf !== undefined) {
    countOwner(
      services,
      context,
      listed.map((call) => ({ call })),
    );
  }
  const reported = await acknowledgeAll(share, listed, request.isRenewAck);
  if (epoch === CLOSING_EPOCH) await services.shareSessions.close(session, true);
  const hints = new LeaderHints(share);
  const topics = new TopicResponses<PartitionResponse>();
  for (const one of reported) {
    const { error } = one;
    topics.add(one.topicId, {
      partitionIndex: one.partition,
      errorCode: error === undefined ? errors.NONE.code : codeOf(error),
      errorMessage: error?.detail ?? null,
      currentLeader: hints.leaderFor(one, error),
    });
  }
  return {
    errorCode: errors.NONE.code,
    acquisitionLockTimeoutMs: lockDurationOf(share),
    responses: topics.all,
    nodeEndpoints: hints.endpoints(),
  };
}
