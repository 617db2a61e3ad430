// The changes that a group coordinator makes at the share coordinators, and the admin requests that
// cause them. All are plain values.

import type { Uuid } from "@odradek/base";
import type { Refused } from "../../../calls/refused.ts";

export interface AlterShareOffsetsCommand {
  readonly type: "alterShareOffsets";
  readonly groupId: string;
  /** The topics that the caller is authorized for. */
  readonly topics: readonly {
    readonly topicName: string;
    readonly partitions: readonly {
      readonly partitionIndex: number;
      readonly startOffset: bigint;
    }[];
  }[];
}

export interface DeleteShareOffsetsCommand {
  readonly type: "deleteShareOffsets";
  readonly groupId: string;
  /** The topics that the caller is authorized for. */
  readonly topicNames: readonly string[];
}

export type ShareAdminCommand =
  | AlterShareOffsetsCommand
  | DeleteShareOffsetsCommand
  | { readonly type: "deleteGroup"; readonly groupId: string };

/** An admin request whose caller waits for a later decision. */
export interface ShareAdminCall {
  readonly command: ShareAdminCommand;
  readonly call: number;
  /** Wall clock ms. */
  readonly receivedMs: number;
}

export interface OperationTopic {
  readonly id: Uuid;
  readonly name: string;
  readonly partitions: readonly number[];
  /** The start offset of all partitions, or of each. A deletion ignores it. */
  readonly startOffsets: number | readonly number[];
}

export interface StateOperation {
  readonly kind: "initialize" | "delete";
  readonly groupId: string;
  /** A deletion ignores it. */
  readonly stateEpoch: number;
  readonly topics: readonly OperationTopic[];
  /** Undefined: the coordinator has started the operation by itself. */
  readonly requester: ShareAdminCall | undefined;
  /** The result of the previous round. This round changes only the partitions that it kept. */
  readonly previous?: OperationResult & { readonly round: number };
}

export interface OperationResult {
  /** The errors by topic id and partition. Topics without errors are absent. */
  readonly failures: ReadonlyMap<Uuid, ReadonlyMap<number, Refused>>;
  /** The highest stored state epoch that has fenced the operation; -1: none. */
  readonly fencedBy: number;
  /** The versions of the state that was kept, by topic id and partition. */
  readonly keptVersions: ReadonlyMap<Uuid, ReadonlyMap<number, number>>;
}

/** The part of a group that runs its operations, one at a time. Not in the log. */
export interface StateWork {
  readonly operation: StateOperation | undefined;
  /** Admin requests that wait for `operation` to end. */
  readonly queue: readonly ShareAdminCall[];
  /** The lowest state epoch that fences all earlier attempts whose outcome is unknown. */
  readonly minStateEpoch: number;
  /** The state epoch of the latest initialization; undefined: none since loading. */
  readonly lastStateEpoch: number | undefined;
  /** The number of consecutive failed operations. */
  readonly failureCount: number;
  /** Whether a `shareStateDue` is pending, before which only admin requests start operations. */
  readonly isBackingOff: boolean;
}

export const NO_STATE_WORK: StateWork = {
  operation: undefined,
  queue: [],
  minStateEpoch: 0,
  lastStateEpoch: undefined,
  failureCount: 0,
  isBackingOff: false,
};
