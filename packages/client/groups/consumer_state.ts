// What a program can see of its group consumer, and where it can have it read on.

import type { TopicPartition } from "@odradek/base";
import type { StartOffset } from "../consumer/record.ts";
import { checkOptions } from "../options/check_options.ts";
import { type AnyTopic, isTopic } from "../serdes/topic.ts";
import { wrongArgument } from "../settings.ts";

/** A partition assigned to this member. Its fields are undefined until they are known. */
export interface AssignedPartition extends TopicPartition {
  /** The next offset to consume; all earlier records count as processed. */
  readonly offset: number | undefined;
  /** Consumer lag in offsets, as of the last fetch response. */
  readonly lag: number | undefined;
}

/** A seek target. An omitted `topic` or `partition` matches all assigned ones. */
export interface SeekPosition extends Partial<TopicPartition> {
  readonly offset: StartOffset;
}

/**
 * Only a target that omits a field can misspell one. One that names a partition may have any other
 * fields, as a record does.
 */
function checkTargetNames(target: Partial<TopicPartition>, of: string): void {
  if (typeof target.topic === "string" && typeof target.partition === "number") return;
  checkOptions(target, { of, known: { topic: true, partition: true } });
}

/** Throws Fault "configuration" unless the position selects partitions unambiguously. */
export function checkSeekTarget({ offset: _, ...target }: SeekPosition): void {
  checkTargetNames(target, "seek()");
  const { topic } = target;
  if (typeof (topic ?? "") !== "string") throw wrongArgument("topic", topic, "a topic name");
}

/** A whole topic, or one partition. */
export type PauseTarget =
  AnyTopic | string | { readonly topic: string; readonly partition?: number | undefined };

/** Matches the partitions of these targets. Throws Fault "configuration" for an invalid target. */
export function pauseRuleOf(
  targets: PauseTarget | readonly PauseTarget[],
): (which: TopicPartition) => boolean {
  // Undefined stands for all partitions.
  const byTopic = new Map<string, Set<number | undefined>>();
  for (const target of [targets].flat()) {
    const named = isTopic(target) ? target.name : target;
    const { topic, partition } = typeof named === "string" ? { topic: named } : { ...named };
    if (typeof topic !== "string" || (partition !== undefined && !Number.isInteger(partition))) {
      throw wrongArgument("partitions", target, "a topic, its name, or { topic, partition }");
    }
    if (typeof named !== "string") checkTargetNames(named as TopicPartition, "pause()");
    byTopic.getOrInsert(topic, new Set()).add(partition);
  }
  return ({ topic, partition }) => {
    const partitions = byTopic.get(topic);
    return partitions !== undefined && (partitions.has(undefined) || partitions.has(partition));
  };
}

export type ConsumerHealth =
  /** The application is not consuming. */
  | "idle"
  /** The consumer is waiting for its assignment. */
  | "joining"
  | "reading"
  /** Processing is taking too long. Other members own the partitions until it finishes. */
  | "late"
  /** A handler ignores its timeout, or all handlers, a serde or a dead letter keep failing. */
  | "stuck"
  /** No broker is responding. The consumer keeps retrying. */
  | "unreachable"
  /** The consumer is closed, or an error has stopped it. */
  | "ended";
