// Resolves the topics that requests name, by name or by id (KIP-516), and authorizes them. The two
// steps are one function so that the ACL is always checked for the topic that is then served.

import type { Uuid } from "@odradek/base";
import { type TopicImage, topicNamed } from "@odradek/metadata";
import type { Operation, RequestContext } from "@odradek/network";
import { internalTopic } from "../cluster/internal_topics/definitions.ts";
import type { Services } from "./services.ts";

export type TopicServices = Pick<Services, "image" | "hooks">;

/** In place of an operation: the caller has verified a permission that covers the topic. */
export const PREAUTHORIZED = "preauthorized";

/** A topic as a request names it, and what the client wants to do with it. */
export interface TopicAccess {
  readonly operation: Operation | typeof PREAUTHORIZED;
  /** With an id: empty, or the name that a fetch session remembers for a deleted topic. */
  readonly name: string;
  /** Undefined if the request names topics by name. */
  readonly id?: Uuid | undefined;
}

export type TopicError =
  | "TOPIC_AUTHORIZATION_FAILED"
  | "UNKNOWN_TOPIC_ID"
  | "UNKNOWN_TOPIC_OR_PARTITION";

/**
 * Returns the topic only if the client may perform the operation on it. A client that lacks the
 * permission for a name gets the same error whether or not the topic exists.
 */
export function resolveTopic(
  { image, hooks }: TopicServices,
  context: RequestContext,
  { operation, name, id }: TopicAccess,
): TopicImage | TopicError {
  const topic = id === undefined ? topicNamed(image(), name) : image().topics.get(id);
  if (topic === undefined && id !== undefined && name === "") return "UNKNOWN_TOPIC_ID";
  const isAllowed =
    operation === PREAUTHORIZED ||
    hooks.authorize(context, operation, { type: "Topic", name: topic?.name ?? name });
  if (!isAllowed) return "TOPIC_AUTHORIZATION_FAILED";
  return topic ?? (id === undefined ? "UNKNOWN_TOPIC_OR_PARTITION" : "UNKNOWN_TOPIC_ID");
}

/**
 * Returns a resolved topic if it has the partition, and else the error. It does not throw, since an
 * exception for each partition would be most of the cost of a long request.
 */
export function withPartition(
  topic: TopicImage | TopicError,
  partition: number,
): TopicImage | TopicError {
  if (typeof topic === "string" || topic.partitions[partition] !== undefined) return topic;
  return "UNKNOWN_TOPIC_OR_PARTITION";
}

/** Whether only brokers write to the topic. */
export function isInternalTopic(name: string): boolean {
  return internalTopic(name) !== undefined;
}
