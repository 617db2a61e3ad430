// The commands, queries, effects and replies of share groups.

import type { Uuid } from "@odradek/base";
import type { AlterShareGroupOffsetsResponse } from "@odradek/protocol/messages/alter_share_group_offsets";
import type { DeleteShareGroupOffsetsResponse } from "@odradek/protocol/messages/delete_share_group_offsets";
import type { ShareGroupDescribeResponse } from "@odradek/protocol/messages/share_group_describe";
import type {
  ShareGroupHeartbeatRequest,
  ShareGroupHeartbeatResponse,
} from "@odradek/protocol/messages/share_group_heartbeat";
import type {
  AlterShareOffsetsCommand,
  DeleteShareOffsetsCommand,
  OperationResult,
  StateOperation,
} from "./state/operation.ts";

export interface ShareHeartbeatCommand {
  readonly type: "shareHeartbeat";
  /** The handler has validated it. */
  readonly request: ShareGroupHeartbeatRequest;
  readonly clientId: string;
  /** `/` and the address. */
  readonly clientHost: string;
}

export type ShareRequestCommand =
  ShareHeartbeatCommand | AlterShareOffsetsCommand | DeleteShareOffsetsCommand;

export interface ShareStateChangedCommand {
  readonly type: "shareStateChanged";
  readonly groupId: string;
  readonly operation: StateOperation;
  readonly result: OperationResult;
}

export type ShareInternalCommand =
  | ShareStateChangedCommand
  /** The backoff has ended, or a heartbeat has deferred the search for missing state. */
  | { readonly type: "shareStateDue"; readonly groupId: string };

export interface ShareEffect {
  readonly type: "changeShareState";
  readonly operation: StateOperation;
}

export type ShareQuery =
  | { readonly type: "describeShareGroup"; readonly groupId: string }
  | { readonly type: "initializedSharePartitions"; readonly groupId: string };

export type DescribedShareGroup = ShareGroupDescribeResponse["groups"][number];

export interface ShareReplies {
  readonly shareHeartbeat: ShareGroupHeartbeatResponse;
  readonly alterShareOffsets: AlterShareGroupOffsetsResponse;
  readonly deleteShareOffsets: DeleteShareGroupOffsetsResponse;
  /** Topic names are empty: a query has no metadata. */
  readonly describeShareGroup: DescribedShareGroup;
  /** Empty if the id is unknown or belongs to a group of another type. */
  readonly initializedSharePartitions: {
    readonly topics: readonly { readonly topicId: Uuid; readonly partitions: readonly number[] }[];
  };
}
