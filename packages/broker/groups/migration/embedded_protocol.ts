// Converts between the coordinator's assignments and the consumer protocol that classic members
// embed in JoinGroup and SyncGroup.

import type { Uuid } from "@odradek/base";
import { type ClusterImage, topicNamed } from "@odradek/metadata";
import { embeddedReader } from "@odradek/protocol/request_limits";
import {
  ConsumerProtocolAssignment,
  ConsumerProtocolSubscription,
} from "@odradek/protocol/schemas/group/mod";
import {
  type Decodes,
  decodeVersionedOrNewer,
  encodeVersioned,
} from "@odradek/protocol/schemas/versioned";
import { Malformed } from "@odradek/protocol/wire/malformed";

export const CONSUMER_PROTOCOL_TYPE = "consumer";

/** Undefined: the bytes are malformed. */
export function readSubscription(bytes: Uint8Array): ConsumerProtocolSubscription | undefined {
  return read(ConsumerProtocolSubscription, bytes);
}

/** Undefined: the bytes are malformed. */
export function readAssignment(bytes: Uint8Array): ConsumerProtocolAssignment | undefined {
  return read(ConsumerProtocolAssignment, bytes);
}

function read<Message>(schema: Decodes<Message>, bytes: Uint8Array): Message | undefined {
  try {
    return decodeVersionedOrNewer(schema, embeddedReader(schema.name, bytes)).message;
  } catch (error) {
    if (error instanceof Malformed) return undefined;
    throw error;
  }
}

/** Encodes an assignment in the version of the member's subscription. Omits deleted topics. */
export function encodeAssignment(
  byTopic: Iterable<readonly [Uuid, Iterable<number>]>,
  subscription: Uint8Array,
  image: ClusterImage,
): Uint8Array {
  const assignedPartitions = [...byTopic].flatMap(([topicId, partitions]) => {
    const topic = image.topics.get(topicId)?.name;
    return topic === undefined ? [] : [{ topic, partitions: [...partitions] }];
  });
  const [high = 0, low = 0] = subscription;
  const version = Math.min((high << 8) | low, ConsumerProtocolAssignment.versions[1]);
  return encodeVersioned(ConsumerProtocolAssignment, { assignedPartitions }, version);
}

/** Replaces topic names with ids. Omits deleted topics. */
export function byTopicId(
  named: readonly { readonly topic: string; readonly partitions: readonly number[] }[],
  image: ClusterImage,
): { readonly topicId: Uuid; readonly partitions: readonly number[] }[] {
  return named.flatMap(({ topic, partitions }) => {
    const topicId = topicNamed(image, topic)?.id;
    return topicId === undefined ? [] : [{ topicId, partitions }];
  });
}
