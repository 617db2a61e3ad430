// The commands, queries and replies of streams groups.

import type { StreamsGroupDescribeResponse } from "@odradek/protocol/messages/streams_group_describe";
import type {
  StreamsGroupHeartbeatRequest,
  StreamsGroupHeartbeatResponse,
} from "@odradek/protocol/messages/streams_group_heartbeat";
import type { StreamsTopic } from "./topology/topology.ts";

export interface StreamsHeartbeatCommand {
  readonly type: "streamsHeartbeat";
  /** The handler has validated it. */
  readonly request: StreamsGroupHeartbeatRequest;
  /** The version of the request. */
  readonly version: number;
  readonly clientId: string;
  /** `/` and the address. */
  readonly clientHost: string;
}

export interface StreamsHeartbeatReply extends StreamsGroupHeartbeatResponse {
  /** Topics that the handler is to create, since only it can act in the caller's name. */
  readonly missingTopics?: readonly StreamsTopic[] | undefined;
}

export interface InitialDelayDueCommand {
  readonly type: "initialDelayDue";
  readonly groupId: string;
}

export interface DescribeStreamsGroupQuery {
  readonly type: "describeStreamsGroup";
  readonly groupId: string;
}

export type DescribedStreamsGroup = StreamsGroupDescribeResponse["groups"][number];

export interface StreamsReplies {
  readonly streamsHeartbeat: StreamsHeartbeatReply;
  readonly describeStreamsGroup: DescribedStreamsGroup;
}
