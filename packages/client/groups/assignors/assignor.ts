// What an assignor is: it runs in the member that leads, and is pure.

import type { TopicPartition } from "@odradek/base";
import type { Subscription } from "../consumer_protocol.ts";
import type { LastAssignment } from "./user_data.ts";

export interface GroupMember {
  readonly memberId: string;
  /** The `group.instance.id` of a static member; null: the member is dynamic. */
  readonly instanceId: string | null;
  readonly subscription: Subscription;
}

/** The assigned partitions, by member id. */
export type Assignment = ReadonlyMap<string, readonly TopicPartition[]>;

export interface Assignor {
  /** The members of a group agree on an assignor by its name. */
  readonly name: string;
  /** Whether rebalances are cooperative: members keep the partitions that do not move. */
  readonly isCooperative: boolean;
  /** User data that a member sends to the group leader with its subscription. Default: null. */
  userData?(given: LastAssignment): Uint8Array | null;
  /** Topics that are absent from `partitionCounts` do not exist. */
  assign(
    members: readonly GroupMember[],
    partitionCounts: ReadonlyMap<string, number>,
  ): Assignment;
}

/** Static members first, so that they get the same again in whatever order they come. */
export function inOrder(members: readonly GroupMember[]): GroupMember[] {
  const rank = ({ instanceId, memberId }: GroupMember): string =>
    instanceId === null ? `1 ${memberId}` : `0 ${instanceId}`;
  return [...members].sort((a, b) => (rank(a) < rank(b) ? -1 : 1));
}

/** The partitions of all topics that members read and that exist, sorted by topic. */
export function wantedPartitions(
  members: readonly GroupMember[],
  partitionCounts: ReadonlyMap<string, number>,
): TopicPartition[] {
  const wanted = new Set(members.flatMap(({ subscription }) => subscription.topics));
  return [...wanted].sort().flatMap((topic) =>
    Array.from({ length: partitionCounts.get(topic) ?? 0 }, (_, partition) => ({
      topic,
      partition,
    }))
  );
}
