// What the members of a group tell each other by way of the coordinator, which passes it on without
// reading it: what they can take part in, and who gets which partitions.

import type { TopicPartition } from "@odradek/base";
import type { MemberSubscription } from "./member_protocol.ts";

/** One of the ways to share partitions that a member knows. The group agrees on a common one. */
export interface OfferedAssignor {
  readonly name: string;
  /** For the assignor of the member that leads. */
  readonly metadata: Uint8Array;
}

/** A generation of the group, as the coordinator describes it to a member. */
export interface JoinedGroup {
  readonly generationId: number;
  readonly memberId: string;
  /** The id of the member that leads. */
  readonly leader: string;
  /** The assignor that the group has agreed on. */
  readonly protocolName: string | null;
  /** Only the leader gets them. */
  readonly members: readonly JoinedMember[];
}

export interface JoinedMember {
  readonly memberId: string;
  readonly groupInstanceId: string | null;
  readonly metadata: Uint8Array;
}

export interface EncodedAssignment {
  readonly memberId: string;
  readonly assignment: Uint8Array;
}

export interface EmbeddedProtocol {
  /** Whether members keep their partitions while the group rebalances. */
  readonly isCooperative: boolean;
  /** By preference. `generation`: the last one of the member; -1: none. */
  offers(subscription: MemberSubscription, generation: number): OfferedAssignor[];
  /**
   * Called when the group supports none of the offers. Returns true if the member has more to offer
   * once it has given up its partitions; `isCooperative` is then false.
   */
  fallBackToEager?(subscription: MemberSubscription): boolean;
  /** The member is in a new generation, which it may lead. */
  joined(group: JoinedGroup): void;
  /** Shares the partitions. Throws what ends the membership. */
  assign(group: JoinedGroup): Promise<EncodedAssignment[]>;
  /** The partitions of the member. */
  assigned(assignment: Uint8Array, generation: number): TopicPartition[];
  /** Whether the assignment is outdated and needs a rebalance. Throws Fault "network". */
  mustAssignAnew(): Promise<boolean>;
}
