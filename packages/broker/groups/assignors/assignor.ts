// The interface of the server-side partition assignors of consumer groups (KIP-848).

import type { Uuid } from "@odradek/base";
import type { Steps } from "@odradek/base/steps";
import type { ClusterImage } from "@odradek/metadata";

/** Ascending partitions by topic id. No list is empty. */
export type TopicAssignment = ReadonlyMap<Uuid, readonly number[]>;

export const NO_TARGET: TopicAssignment = new Map();

export interface AssignorMember {
  readonly id: string;
  readonly instanceId: string | null;
  readonly rackId: string | null;
  /** Subscribed topic names; missing topics are ignored. Sharing a set saves work. */
  readonly topics: ReadonlySet<string>;
  /** The current target. It may contain deleted topics, and partitions of another member. */
  readonly target: TopicAssignment;
}

export interface AssignorInput {
  readonly members: readonly AssignorMember[];
  readonly image: ClusterImage;
}

/**
 * Computes the target of every member, by member id. Each partition of a subscribed topic goes to
 * exactly one subscriber. An unchanged target is returned as the same object. The result does not
 * depend on the order of the members.
 */
export type ServerAssignor = (input: AssignorInput) => Steps<Map<string, TopicAssignment>>;
