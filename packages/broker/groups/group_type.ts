// What the operations common to all groups need from a group type: offset commits, expiration,
// listing, deletion and loading. A type's own requests and timers are decided in its folder.

import type { CommitOffsetsCommand, FetchOffsetsCommand } from "./commands.ts";
import type { DecisionDraft } from "./decision_draft.ts";
import type { EpochGroup } from "./epochs/group.ts";
import type { TargetRules } from "./epochs/targets.ts";
import type { StoredOffset } from "./offsets/offset_table.ts";

/** What ListGroups and the metrics report about a group. */
export interface GroupOverview {
  readonly protocolType: string;
  /** The state as Kafka spells it, such as `Stable`. */
  readonly state: string;
  readonly memberCount: number;
  /** The generation or group epoch, which increases with each rebalance. */
  readonly epoch: number;
}

/** The wall clock time, in ms, from which the retention of an offset is counted. */
export type RetentionStart = (offset: StoredOffset) => number;

export interface GroupType<G> {
  overview(group: G): GroupOverview;
  /** Whether the group may be deleted or, unless it is a share group, replaced. */
  isEmpty(group: G): boolean;
  /** Whether the group is deleted once it has no offsets. */
  mayExpire(group: G): boolean;
  /** Whether a member reads the topic, which protects its offsets from deletion and expiration. */
  isSubscribed(group: G, topic: string): boolean;
  /** Undefined: no offset expires in the group's current state. */
  retentionStart(group: G): RetentionStart | undefined;
  /** Throws Refusal to reject all offsets of the command. */
  validateCommit(draft: DecisionDraft, group: G, command: CommitOffsetsCommand): void;
  /** Throws Refusal. */
  validateFetch(group: G, command: FetchOffsetsCommand): void;
  /** Throws Refusal. */
  validateOffsetDelete(group: G): void;
  /** Starts the timers of a group after the coordinator has loaded it. */
  resume(draft: DecisionDraft, group: G): void;
}

/** A group type that is coordinated by epochs. */
export interface EpochGroupType<G extends EpochGroup, Member> extends GroupType<G> {
  readonly targets: TargetRules<G>;
  removeMember(draft: DecisionDraft, group: G, member: Member): void;
}
