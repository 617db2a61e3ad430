// The commands, queries, effects and replies of streams groups.

import type { StreamsGroupDescribeResponse } from "@odradek/protocol/messages/streams_group_describe";
import type {
  StreamsGroupHeartbeatRequest,
  StreamsGroupHeartbeatResponse,
} from "@odradek/protocol/messages/streams_group_heartbeat";
import type { TaskAssignmentJob } from "./group.ts";
import type { Tasks } from "./tasks.ts";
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

/** A member whose target differs from the one that it had when the job began. */
export interface TaskTargetChange {
  readonly memberId: string;
  readonly target: Tasks;
}

export interface TasksAssignedCommand {
  readonly type: "tasksAssigned";
  readonly groupId: string;
  readonly job: TaskAssignmentJob;
  readonly changes: readonly TaskTargetChange[];
  /** The number of changes that earlier decisions have written. */
  readonly written: number;
}

/** The commands that no client sends. */
export type StreamsInternalCommand =
  TasksAssignedCommand | { readonly type: "initialDelayDue"; readonly groupId: string };

export interface AssignTasksEffect {
  readonly type: "assignTasks";
  readonly job: TaskAssignmentJob;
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
