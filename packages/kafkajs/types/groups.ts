// Groups as coordinators describe them.

import type { KafkaJSProtocolError } from "../errors/errors.ts";

export type ConsumerGroupState =
  "Unknown" | "PreparingRebalance" | "CompletingRebalance" | "Stable" | "Dead" | "Empty";

export type MemberDescription = {
  clientHost: string;
  clientId: string;
  memberId: string;
  /** As `AssignerProtocol.MemberAssignment` encodes it. */
  memberAssignment: Buffer;
  /** As `AssignerProtocol.MemberMetadata` encodes it. */
  memberMetadata: Buffer;
};

export type GroupDescription = {
  groupId: string;
  members: MemberDescription[];
  /** The assigner that the members have agreed on; empty: there is none. */
  protocol: string;
  protocolType: string;
  state: ConsumerGroupState;
};

export type GroupDescriptions = { groups: GroupDescription[] };

export type GroupOverview = { groupId: string; protocolType: string };

export type DeleteGroupsResult = {
  groupId: string;
  errorCode?: number;
  /** Why the group could not be deleted. */
  error?: KafkaJSProtocolError;
};
