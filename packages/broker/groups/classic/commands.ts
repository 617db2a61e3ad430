// The commands of the classic protocol: its requests and timers.

import type { HeartbeatRequest } from "@odradek/protocol/messages/heartbeat";
import type { JoinGroupRequest } from "@odradek/protocol/messages/join_group";
import type { LeaveGroupRequest } from "@odradek/protocol/messages/leave_group";
import type { SyncGroupRequest } from "@odradek/protocol/messages/sync_group";

export interface JoinGroupCommand {
  readonly type: "joinGroup";
  /** Its protocols have no duplicates. */
  readonly request: JoinGroupRequest;
  /** The API version of the request. */
  readonly version: number;
  readonly clientId: string;
  /** `/` and the address. */
  readonly clientHost: string;
  /** The random part of a new member id. */
  readonly uuid: string;
}

export interface SyncGroupCommand {
  readonly type: "syncGroup";
  readonly request: SyncGroupRequest;
}

export interface HeartbeatCommand {
  readonly type: "heartbeat";
  readonly request: HeartbeatRequest;
}

export interface AbandonIdCommand {
  readonly type: "abandonId";
  readonly groupId: string;
  readonly memberId: string;
}

export interface LeaveGroupCommand {
  readonly type: "leaveGroup";
  readonly groupId: string;
  readonly members: LeaveGroupRequest["members"];
}

export type ClassicTimerCommand =
  | { readonly type: "sessionDue"; readonly groupId: string; readonly memberId: string }
  /** The delay before an empty group's first rebalance; `remainingMs` more may follow. */
  | {
      readonly type: "initialJoinDue";
      readonly groupId: string;
      readonly delayMs: number;
      readonly remainingMs: number;
    }
  | { readonly type: "joinDue"; readonly groupId: string }
  | { readonly type: "syncDue"; readonly groupId: string; readonly generation: number };

/** The requests that a consumer group also serves, for its classic members. */
export type ClassicMemberCommand =
  JoinGroupCommand | SyncGroupCommand | HeartbeatCommand | LeaveGroupCommand;

export type ClassicRequestCommand = ClassicMemberCommand | AbandonIdCommand;

export type ClassicCommand = ClassicRequestCommand | ClassicTimerCommand;
