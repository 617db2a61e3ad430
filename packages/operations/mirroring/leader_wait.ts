// Waits until leaders have applied the change that makes their topics writable. Until then they
// reject records with POLICY_VIOLATION, which producers do not retry.

import { keyOf, reason, type TopicPartition } from "@odradek/base";
import { withTimeout } from "@odradek/base/async/deadline";
import { errorName } from "@odradek/protocol/errors";
import { OffsetForLeaderEpoch } from "@odradek/protocol/messages/offset_for_leader_epoch";
import { type OperationContext, OperationFailed, waitUntil } from "../operation.ts";
import { counted } from "../texts.ts";
import { readSwitchTopics } from "./switch/requests.ts";

interface PendingPartition extends TopicPartition {
  /** The controller's leader epoch after the change, which has incremented it. */
  readonly leaderEpoch: number;
}

type Pending = Map<string, PendingPartition>;

/** Longer than the default `broker.session.timeout.ms`, after which a dead leader is replaced. */
const TIMEOUT_MS = 15_000;
const ATTEMPT_TIMEOUT_MS = 2000;
const POLL_MS = 50;

/** The change is already committed, so a failure to confirm it is only a warning. */
export async function waitForLeaders(
  context: OperationContext,
  topics: readonly string[],
): Promise<void> {
  if (topics.length === 0) return;
  const { clock } = context.cluster;
  const ended = new AbortController();
  const own = { ...context, signal: AbortSignal.any([context.signal, ended.signal]) };
  const pending: Pending = new Map();
  const check = async (): Promise<true | undefined> => {
    await withTimeout(pollLeaders(own, pending), { clock, timeoutMs: ATTEMPT_TIMEOUT_MS });
    return pending.size === 0 || undefined;
  };
  const wait = async (): Promise<void> => {
    for (const one of await readLeaderEpochs(own, topics)) pending.set(keyOf(one), one);
    await waitUntil(own, check, { everyMs: POLL_MS });
  };
  try {
    await withTimeout(wait(), { clock, timeoutMs: TIMEOUT_MS, orElse: throwTimeout });
  } catch (error) {
    warn(context, pending.size > 0 ? topicsOf(pending.values()) : topics, reason(error));
    context.signal.throwIfAborted();
  } finally {
    ended.abort();
  }
}

/** Omits the topics that were deleted meanwhile. */
async function readLeaderEpochs(
  context: OperationContext,
  topics: readonly string[],
): Promise<PendingPartition[]> {
  const all = await readSwitchTopics(context, "");
  return [...new Set(topics)].flatMap((topic) => {
    const epochs = all.get(topic)?.leaderEpochs ?? [];
    return epochs.map((leaderEpoch, partition) => ({ topic, partition, leaderEpoch }));
  });
}

async function pollLeaders(context: OperationContext, pending: Pending): Promise<void> {
  const topics = new Map((await context.cluster.topics()).map((one) => [one.name, one.partitions]));
  context.signal.throwIfAborted();
  const byLeaderOrCause = Map.groupBy(pending.values(), ({ topic, partition }) => {
    if (!topics.has(topic)) return "Waiting for the leaders needs Describe on the topics";
    return topics.get(topic)?.[partition]?.leader ?? "A partition has no leader: start its brokers";
  });
  const polls = [...byLeaderOrCause].map(async ([key, partitions]) => {
    if (typeof key === "string") warn(context, topicsOf(partitions), key);
    const done = typeof key === "string" ? partitions : await confirmedBy(context, key, partitions);
    for (const one of done) pending.delete(keyOf(one));
  });
  await Promise.all(polls);
}

/** Returns the partitions for which the broker has the expected leader epoch, or a later one. */
async function confirmedBy(
  { cluster }: OperationContext,
  node: number,
  partitions: readonly PendingPartition[],
): Promise<TopicPartition[]> {
  const topics = [...Map.groupBy(partitions, ({ topic }) => topic)].map(([topic, own]) => ({
    topic,
    partitions: own.map(({ partition, leaderEpoch }) => {
      return { partition, leaderEpoch, currentLeaderEpoch: leaderEpoch };
    }),
  }));
  const response = await cluster.ask({ node }, OffsetForLeaderEpoch, { replicaId: -1, topics });
  return response.topics.flatMap(({ topic, partitions: results }) =>
    results
      .filter(({ errorCode }) => errorCode === 0 || errorName(errorCode) === "FENCED_LEADER_EPOCH")
      .map(({ partition }) => ({ topic, partition })),
  );
}

export function topicsOf(partitions: Iterable<TopicPartition>): string[] {
  return Array.from(partitions, ({ topic }) => topic);
}

function warn({ report }: OperationContext, topics: readonly string[], cause: string): void {
  const names = counted("topic", [...new Set(topics)]);
  report({ type: "warning", message: `Writes to ${names} may still fail. ${cause}` });
}

function throwTimeout(): never {
  throw new OperationFailed("The leaders have not confirmed the change: run odradek health");
}
