// StreamsGroupHeartbeat: authorizes and validates the request for the group's coordinator, and
// creates the internal topics that the coordinator finds missing.

import { type Endpoint, endpoint, type RequestContext } from "@odradek/network";
import {
  StreamsGroupHeartbeat,
  type StreamsGroupHeartbeatRequest,
  type StreamsGroupHeartbeatResponse,
} from "@odradek/protocol/messages/streams_group_heartbeat";
import { Refusal } from "@odradek/protocol/refusal";
import { JOIN_EPOCH, STATIC_LEAVE_EPOCH } from "../groups/epochs/group.ts";
import type { StreamsHeartbeatReply } from "../groups/streams/commands.ts";
import { emptyStreamsResponse } from "../groups/streams/decide/response.ts";
import { isStatus } from "../groups/streams/status.ts";
import { TASKS_MAX } from "../groups/streams/topology/plan.ts";
import {
  checkedTopicNames,
  checkTopologyStructure,
} from "../groups/streams/topology/validation.ts";
import { countCoordinator } from "./belonging.ts";
import { authorizeGroup } from "./group_requests.ts";
import { checkHeartbeatIds, checkProtocolEnabled, invalidRequest } from "./member_requests.ts";
import type { Services } from "./services.ts";
import { StreamsTopicCreation, type StreamsTopicServices } from "./streams_topic_creation.ts";

type HeartbeatServices = StreamsTopicServices &
  Pick<Services, "bounds" | "config" | "groups" | "image" | "ownerOf">;

/** The coordinator keeps these fields of each member in memory. */
const CLIENT_TAGS_MAX = 100;
const FIELD_LENGTH_MAX = 1024;
const SUBTOPOLOGY_ID_CHARACTERS_MAX = 1_000_000;
/** A failed creation is reported for this many heartbeat intervals before the next attempt. */
const BACKOFF_INTERVALS = 2;

export function streamsGroupHeartbeatEndpoint(services: HeartbeatServices): Endpoint {
  const creation = new StreamsTopicCreation(services);
  return endpoint(StreamsGroupHeartbeat, {
    handle: async (request, context): Promise<StreamsGroupHeartbeatResponse> => {
      authorize(services, request, context);
      checkStreamsHeartbeat(request);
      const { missingTopics = [], ...response } = await heartbeat(services, request, context);
      if (missingTopics.length === 0) return response;
      const backoffMs = BACKOFF_INTERVALS * response.heartbeatIntervalMs;
      const obstacle = creation.create(missingTopics, context, backoffMs);
      const status = (response.status ?? []).map((one) =>
        obstacle !== undefined && isStatus(one, "MISSING_INTERNAL_TOPICS")
          ? { ...one, statusDetail: `${one.statusDetail}; ${obstacle}` }
          : one,
      );
      return { ...response, status };
    },
    refuse: (_, { code, detail }) => ({
      ...emptyStreamsResponse(),
      errorCode: code,
      errorMessage: detail ?? null,
    }),
  });
}

function authorize(
  services: HeartbeatServices,
  { groupId, topology }: StreamsGroupHeartbeatRequest,
  context: RequestContext,
): void {
  checkProtocolEnabled(services, "streams");
  authorizeGroup(services, context, { operation: "Read", groupId });
  for (const name of topology === null ? [] : checkedTopicNames(topology)) {
    if (services.hooks.authorize(context, "Describe", { type: "Topic", name })) continue;
    const detail = `Topic ${name} is in the topology, which requires Describe on it`;
    throw new Refusal("TOPIC_AUTHORIZATION_FAILED", detail);
  }
}

/** Throws Refusal for a request that no group could accept. */
export function checkStreamsHeartbeat(request: StreamsGroupHeartbeatRequest): void {
  const { memberEpoch, topology } = request;
  if (topology?.subtopologies.some(({ sourceTopicRegex }) => sourceTopicRegex.length > 0)) {
    throw invalidRequest(
      "Streams groups have no source patterns: list the topics, or use group.protocol=classic",
    );
  }
  checkHeartbeatIds(request);
  checkSizes(request);
  const lists = [request.activeTasks, request.standbyTasks, request.warmupTasks];
  if (memberEpoch === JOIN_EPOCH) {
    if (request.rebalanceTimeoutMs === -1)
      throw invalidRequest("A join requires RebalanceTimeoutMs");
    if (lists.some((list) => list?.length !== 0)) {
      throw invalidRequest("A join requires empty lists of active, standby and warm-up tasks");
    }
    if (topology === null) throw invalidRequest("A join requires a Topology");
    return checkTopologyStructure(topology);
  }
  if (memberEpoch < STATIC_LEAVE_EPOCH) throw invalidRequest(`Invalid MemberEpoch ${memberEpoch}`);
  if (memberEpoch === STATIC_LEAVE_EPOCH && request.instanceId === null) {
    throw invalidRequest("MemberEpoch -2 requires an InstanceId");
  }
  if (lists.includes(null) && lists.some((list) => list !== null)) {
    throw invalidRequest("Send all of ActiveTasks, StandbyTasks and WarmupTasks, or none");
  }
  if (topology !== null) throw invalidRequest("Only a join may have a Topology");
}

function checkSizes(request: StreamsGroupHeartbeatRequest): void {
  const checkSize = (field: string, size: number, max: number): void => {
    if (size > max) throw invalidRequest(`${field} has size ${size}; the limit is ${max}`);
  };
  checkSize("ProcessId", request.processId?.length ?? 0, FIELD_LENGTH_MAX);
  checkSize("UserEndpoint", request.userEndpoint?.host.length ?? 0, FIELD_LENGTH_MAX);
  const tags = request.clientTags ?? [];
  checkSize("ClientTags", tags.length, CLIENT_TAGS_MAX);
  for (const { key, value } of tags) {
    checkSize("A client tag", key.length + value.length, FIELD_LENGTH_MAX);
  }
  if (new Set(tags.map(({ key }) => key)).size < tags.length) {
    throw invalidRequest("ClientTags has a key twice");
  }
  for (const list of [request.activeTasks, request.standbyTasks, request.warmupTasks]) {
    const count = list?.reduce((sum, { partitions }) => sum + Math.max(partitions.length, 1), 0);
    checkSize("A task list", count ?? 0, TASKS_MAX);
  }
  for (const list of [request.taskOffsets ?? [], request.taskEndOffsets ?? []]) {
    checkSize("A list of task offsets", list.length, TASKS_MAX);
    const characters = list.reduce((sum, { subtopologyId }) => sum + subtopologyId.length, 0);
    checkSize("The text in task offsets", characters, SUBTOPOLOGY_ID_CHARACTERS_MAX);
  }
}

async function heartbeat(
  services: HeartbeatServices,
  request: StreamsGroupHeartbeatRequest,
  context: RequestContext,
): Promise<StreamsHeartbeatReply> {
  const { groupId } = request;
  countCoordinator(services, context, groupId);
  try {
    return await services.groups.ask(groupId, {
      type: "streamsHeartbeat",
      request,
      version: context.version,
      clientId: context.clientId ?? "",
      clientHost: `/${context.connection.clientAddress}`,
    });
  } catch (error) {
    if (error instanceof Refusal && error.error === "GROUP_MAX_SIZE_REACHED") {
      const text = `Rejected a member: ${error.message}`;
      services.bounds.met("group.streams.max.size", text, { group: groupId });
    }
    throw error;
  }
}
