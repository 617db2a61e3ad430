// Encodes what the members of a consumer group tell each other: subscriptions and assignments. The
// coordinator passes these bytes on without reading them.

import type { TopicPartition } from "@odradek/base";
import {
  ConsumerProtocolAssignment,
  ConsumerProtocolSubscription,
} from "@odradek/protocol/schemas/group/mod";
import { decodeVersionedOrNewer, encodeVersioned } from "@odradek/protocol/schemas/versioned";

/** The protocol type of consumer groups. */
export const PROTOCOL_TYPE = "consumer";

const VERSION = 3;

export interface Subscription {
  readonly topics: readonly string[];
  /** The partitions that the member keeps from the last generation. */
  readonly owned: readonly TopicPartition[];
  /** The generation that assigned them; -1 if unknown. */
  readonly generation: number;
  /** Data for the assignor; null: none. */
  readonly userData: Uint8Array | null;
}

export function encodeSubscription(subscription: Subscription): Uint8Array {
  const { topics, owned, generation, userData } = subscription;
  const ownedPartitions = byTopic(owned);
  const draft = { topics: [...topics], userData, ownedPartitions, generationId: generation };
  return encodeVersioned(ConsumerProtocolSubscription, draft, VERSION);
}

/** Throws Malformed if the bytes are no subscription. */
export function decodeSubscription(bytes: Uint8Array): Subscription {
  const { message } = decodeVersionedOrNewer(ConsumerProtocolSubscription, bytes);
  return {
    topics: message.topics,
    owned: flat(message.ownedPartitions),
    generation: message.generationId,
    userData: message.userData,
  };
}

export function encodeAssignment(
  partitions: readonly TopicPartition[],
  userData: Uint8Array | null = null,
): Uint8Array {
  const draft = { assignedPartitions: byTopic(partitions), userData };
  return encodeVersioned(ConsumerProtocolAssignment, draft, VERSION);
}

/** Empty bytes are an empty assignment. Throws Malformed if the bytes are none. */
export function decodeAssignment(bytes: Uint8Array): TopicPartition[] {
  if (bytes.length === 0) return [];
  return flat(decodeVersionedOrNewer(ConsumerProtocolAssignment, bytes).message.assignedPartitions);
}

/** The assignor's own data in an assignment. Throws like `decodeAssignment`. */
export function decodeAssignmentUserData(bytes: Uint8Array): Uint8Array | null {
  if (bytes.length === 0) return null;
  return decodeVersionedOrNewer(ConsumerProtocolAssignment, bytes).message.userData;
}

interface PartitionsOfTopic {
  readonly topic: string;
  readonly partitions: readonly number[];
}

function byTopic(partitions: readonly TopicPartition[]): PartitionsOfTopic[] {
  return [...Map.groupBy(partitions, ({ topic }) => topic)].map(([topic, some]) => ({
    topic,
    partitions: some.map(({ partition }) => partition).sort((a, b) => a - b),
  }));
}

function flat(topics: readonly PartitionsOfTopic[]): TopicPartition[] {
  return topics.flatMap(({ topic, partitions }) =>
    partitions.map((partition) => ({ topic, partition }))
  );
}
