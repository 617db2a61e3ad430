// Partition assigners: they run in the member that leads a group.

import type { Cluster } from "./cluster.ts";
import type { Logger } from "./logging.ts";

/** Partitions by topic. */
export type Assignment = { [topic: string]: number[] };

export type GroupMember = { memberId: string; memberMetadata: Buffer };

export type GroupMemberAssignment = { memberId: string; memberAssignment: Buffer };

/** A group protocol that a member supports: an assigner's name and its metadata. */
export type GroupState = { name: string; metadata: Buffer };

export type Assigner = {
  /** The members of a group agree on an assigner by its name. */
  name: string;
  version: number;
  /** `topics` are those that the group leader has subscribed to. */
  assign(group: { members: GroupMember[]; topics: string[] }): Promise<GroupMemberAssignment[]>;
  protocol(subscription: { topics: string[] }): GroupState;
};

export type PartitionAssigner = (config: {
  cluster: Cluster;
  groupId: string;
  logger: Logger;
}) => Assigner;

export interface ISerializer<T> {
  encode(value: T): Buffer;
  decode(buffer: Buffer): T | null;
}

/** The subscription that a member sends to the group leader's assigner. */
export type MemberMetadata = {
  version: number;
  topics: string[];
  userData: Buffer;
};

export type MemberAssignment = {
  version: number;
  assignment: Assignment;
  userData: Buffer;
};
