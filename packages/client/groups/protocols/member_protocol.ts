// What a member of a group says to its coordinator, and what the answers mean. `Membership` decides
// when something is said. Each kind of group has an implementation of its own.

import type { TopicPartition } from "@odradek/base";
import type { BrokerRefused } from "../../refused.ts";
import type { Committer } from "../offsets.ts";
import type { SessionTiming } from "./heartbeats.ts";

export const GROUP_PROTOCOLS = ["classic", "consumer"] as const;

/** Kafka's `group.protocol`. With "consumer" (KIP-848), the broker assigns the partitions. */
export type GroupProtocol = (typeof GROUP_PROTOCOLS)[number];

/** The topics and partitions of a member when it joins. */
export interface MemberSubscription {
  readonly topics: readonly string[];
  /** The partitions that it keeps during the rebalance. */
  readonly owned: readonly TopicPartition[];
}

/** What a refusal says of the member. */
export type MemberStanding =
  /** Nothing: it is a member as before. */
  | "member"
  /** It is a member, and has to join again. */
  | "rebalancing"
  /** The group has dropped it. Others may have its partitions already. */
  | "dropped";

export interface MemberProtocol {
  /** Whether members keep their partitions while the group rebalances. */
  readonly isCooperative: boolean;
  /** As whom the member commits offsets. */
  readonly committer: Committer;
  /** Set if the coordinator determines the timing, and not the member's options. */
  readonly timing?: SessionTiming;
  /**
   * Joins, or joins again, and returns the assigned partitions. Undefined: the answer has told what
   * to join with, so the member must try again. Throws BrokerRefused and Fault "network".
   */
  join(
    subscription: MemberSubscription,
    signal?: AbortSignal,
  ): Promise<TopicPartition[] | undefined>;
  /**
   * Sends a heartbeat, also while a join is in progress. Returns whether the member should join
   * again. Throws like `join`.
   */
  beat(): Promise<boolean>;
  /** Leaves the group, so that others get its partitions at once. Throws as `join`. */
  leave(timeoutMs: number): Promise<void>;
  standingAfter(refusal: BrokerRefused): MemberStanding;
  /** Whether a commit was rejected only because a heartbeat has raised the member epoch. */
  isStaleEpoch?(refusal: BrokerRefused): boolean;
  /** The group has dropped the member, which joins as a new one. */
  dropped(): void;
}
