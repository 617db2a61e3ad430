// The commands and queries of a group coordinator, and their replies. All are plain values, since
// they may come from another thread.

import type { Uuid } from "@odradek/base";
import type { DescribeGroupsResponse } from "@odradek/protocol/messages/describe_groups";
import type { JoinGroupResponse } from "@odradek/protocol/messages/join_group";
import type { LeaveGroupResponse } from "@odradek/protocol/messages/leave_group";
import type { ListGroupsResponse } from "@odradek/protocol/messages/list_groups";
import type { SyncGroupResponse } from "@odradek/protocol/messages/sync_group";
import type { ErrorName } from "@odradek/protocol/errors";
import type { MirrorMark } from "@odradek/protocol/schemas/group/offset_commit";
import type { LogStarts } from "./offsets/log_starts.ts";
import type { StoredOffset } from "./offsets/offset_table.ts";
import type { ProducerTransaction } from "../coordinators/fold.ts";
import type { ClassicRequestCommand, ClassicTimerCommand } from "./classic/commands.ts";
import type {
  ConsumerHeartbeatCommand,
  ConsumerReplies,
  DescribeConsumerGroupQuery,
  PatternsResolvedCommand,
} from "./consumer/commands.ts";
import type { AssignmentJob, TargetsComputedCommand } from "./epochs/commands.ts";
import type {
  ShareEffect,
  ShareInternalCommand,
  ShareQuery,
  ShareReplies,
  ShareRequestCommand,
} from "./share/commands.ts";
import type {
  DescribeStreamsGroupQuery,
  InitialDelayDueCommand,
  StreamsHeartbeatCommand,
  StreamsReplies,
} from "./streams/commands.ts";

export interface OffsetToCommit {
  readonly topic: string;
  readonly topicId: Uuid;
  readonly partition: number;
  readonly offset: bigint;
  readonly leaderEpoch: number;
  readonly metadata: string;
}

export interface CommitOffsetsCommand {
  readonly type: "commitOffsets";
  readonly groupId: string;
  readonly memberId: string;
  readonly instanceId: string | null;
  /** The generation or member epoch; -1: the client is not a member. */
  readonly generation: number;
  /** Whether the request is an OffsetCommit below version 9, which predates member epochs. */
  readonly isClassicOnly?: boolean;
  /** -1: as the broker is configured. */
  readonly retentionMs: bigint;
  /** The transaction with whose end the offsets are decided; undefined: they count at once. */
  readonly transaction?: ProducerTransaction | undefined;
  readonly offsets: readonly OffsetToCommit[];
}

/** The offsets that a mirror link writes. */
export interface CopyOffsetsCommand {
  readonly type: "copyOffsets";
  readonly groupId: string;
  readonly offsets: readonly (OffsetToCommit & {
    readonly mark: MirrorMark | undefined;
    /** The offset that must still be stored; undefined: none. */
    readonly replaced: StoredOffset | undefined;
  })[];
}

/** For each offset, in order, what became of it. */
export interface CommittedReply {
  readonly errors: readonly ErrorName[];
}

export interface PartitionsOfTopic {
  readonly topic: string;
  /** Zero: not known. */
  readonly topicId: Uuid;
  readonly partitions: readonly number[];
}

export interface FetchOffsetsCommand {
  readonly type: "fetchOffsets";
  readonly groupId: string;
  /** Undefined: all that there is. */
  readonly topics: readonly PartitionsOfTopic[] | undefined;
  /** The member that fetches. Absent: the request names none. */
  readonly member?: { readonly id: string | null; readonly epoch: number } | undefined;
  /** As a command: nothing that a transaction is about to change. */
  readonly requireStable: boolean;
}

export interface FetchedOffset {
  readonly partition: number;
  /** -1: none. */
  readonly offset: bigint;
  readonly leaderEpoch: number;
  readonly metadata: string;
  readonly error: ErrorName;
}

export interface FetchedReply {
  readonly topics: readonly {
    readonly topic: string;
    readonly topicId: Uuid;
    readonly partitions: readonly FetchedOffset[];
  }[];
}

export interface DeleteOffsetsCommand {
  readonly type: "deleteOffsets";
  readonly groupId: string;
  readonly topics: readonly Pick<PartitionsOfTopic, "topic" | "partitions">[];
}

/** For each topic, in order, what became of its partitions. */
export interface DeletedOffsetsReply {
  readonly errors: readonly ErrorName[];
}

export interface DeleteGroupCommand {
  readonly type: "deleteGroup";
  readonly groupId: string;
}

/** A member of a group that is coordinated by epochs has missed a deadline. */
export interface MemberTimeoutCommand {
  readonly type: "memberTimeout";
  /** `join` and `sync` are for members that use the classic protocol. */
  readonly kind: "session" | "rebalance" | "join" | "sync";
  readonly groupId: string;
  readonly memberId: string;
}

/** Logs the removal of a member that has missed a deadline, in a group of any type. */
export interface MemberTimeoutEffect {
  readonly type: "memberTimedOut";
  /** `newMember`: the first JoinGroup request of a classic member has waited too long. */
  readonly kind: MemberTimeoutCommand["kind"] | "newMember";
  readonly groupId: string;
  readonly member: { readonly id: string; readonly clientId: string; readonly clientHost: string };
}

/** A topic that is no longer there. */
export interface DeletedTopic {
  readonly id: Uuid;
  readonly name: string;
}

/** What is asked of each group after loading, now and then, and when topics were deleted. */
export type GroupChore =
  | { readonly type: "resume"; readonly groupId: string }
  /** `logStarts` is the result of the effect `findLogStarts`. */
  | { readonly type: "expire"; readonly groupId: string; readonly logStarts?: LogStarts }
  | {
      readonly type: "forgetTopics";
      readonly groupId: string;
      readonly topics: readonly DeletedTopic[];
    };

export type RequestCommand =
  | ClassicRequestCommand
  | ConsumerHeartbeatCommand
  | PatternsResolvedCommand
  | ShareRequestCommand
  | StreamsHeartbeatCommand
  | CommitOffsetsCommand
  | CopyOffsetsCommand
  | FetchOffsetsCommand
  | DeleteOffsetsCommand
  | DeleteGroupCommand;

export type GroupCommand =
  | RequestCommand
  | ClassicTimerCommand
  | MemberTimeoutCommand
  | TargetsComputedCommand
  | ShareInternalCommand
  | InitialDelayDueCommand
  | GroupChore;

/** Work that is too long for a decision. */
export type GroupEffect =
  | { readonly type: "computeTargets"; readonly job: AssignmentJob }
  | ShareEffect
  | MemberTimeoutEffect
  | { readonly type: "findLogStarts"; readonly groupId: string; readonly topics: readonly string[] }
  /** Audits the deletion once it is committed. */
  | {
      readonly type: "offsetsExpired";
      readonly groupId: string;
      readonly retentionMs: number;
      readonly offsets: readonly StoredOffset[];
    }
  /** Decides a command once this decision is committed, which lets other requests run. */
  | { readonly type: "decideLater"; readonly command: GroupCommand };

export type GroupQuery =
  | DescribeConsumerGroupQuery
  | DescribeStreamsGroupQuery
  | ShareQuery
  | FetchOffsetsCommand
  | { readonly type: "storedOffsets"; readonly groupId: string }
  | { readonly type: "describeGroup"; readonly groupId: string }
  | {
      readonly type: "listGroups";
      /** Lower case; empty: all. */
      readonly states: readonly string[];
      /** As `states`. */
      readonly types: readonly string[];
    };

/** A group that is missing or not a classic group has the state `Dead`. */
export type GroupDescription = DescribeGroupsResponse["groups"][number];
export type GroupListing = ListGroupsResponse["groups"][number];

/** By the type of the command or query. */
export interface GroupReplies extends ConsumerReplies, ShareReplies, StreamsReplies {
  readonly joinGroup: JoinGroupResponse;
  readonly syncGroup: SyncGroupResponse;
  readonly heartbeat: { readonly errorCode: number };
  readonly leaveGroup: LeaveGroupResponse;
  readonly abandonId: { readonly errorCode: number };
  readonly commitOffsets: CommittedReply;
  readonly copyOffsets: CommittedReply;
  readonly storedOffsets: { readonly offsets: readonly StoredOffset[] };
  readonly fetchOffsets: FetchedReply;
  readonly deleteOffsets: DeletedOffsetsReply;
  readonly deleteGroup: { readonly errorCode: number; readonly errorMessage?: string | null };
  readonly describeGroup: GroupDescription;
  readonly listGroups: { readonly groups: readonly GroupListing[] };
}
