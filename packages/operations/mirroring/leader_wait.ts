// Waits until leaders have applied the change that makes their topics writable. Until then they
// reject records with POLICY_VIOLATION, which producers do not retry.

import { keyOf, reason, type TopicPartition } from "@odradek/base";
import { withTimeout } from "@odradek/base/async/deadline";
import { BrokerRefused } from "@odradek/client";
import { errorName } from "@odradek/protocol/errors";
import { OffsetForLeaderEpoch } from "@odradek/protocol/messages/offset_for_leader_epoch";
import { type OperationContext, waitUntil } from "../operation.ts";
import { counted, placeName } from "../texts.ts";

export interface ChangedPartition extends TopicPartition {
  /** The leader epoch before the change, which increments it. */
  readonly leaderEpoch: number;
}

type Cluster = OperationContext["cluster"];
type Pending = Map<string, ChangedPartition>;

/** Longer than the default `broker.session.timeout.ms`, after which a dead leader is replaced. */
const TIMEOUT_MS = 15_000;
const ATTEMPT_TIMEOUT_MS = 2000;
const POLL_MS = 50;

/** The change is already committed, so a failure to confirm it is only a warning. */
export async function waitForLeaders(
  context: OperationContext,
  partitions: readonly ChangedPartition[],
): Promise<void> {
  if (partitions.length === 0) return;
  const { cluster, signal, report } = context;
  const pending: Pending = new Map(partitions.map((one) => [keyOf(one), one]));
  const check = async (): Promise<true | undefined> => {
    const limit = { clock: cluster.clock, timeoutMs: ATTEMPT_TIMEOUT_MS };
    await withTimeout(pollLeaders(cluster, pending), limit);
    return pending.size === 0 || undefined;
  };
  try {
    const timeoutMessage = "the leaders have not confirmed the change. Run odradek health";
    await waitUntil(context, check, { timeoutMs: TIMEOUT_MS, everyMs: POLL_MS, timeoutMessage });
  } catch (error) {
    signal.throwIfAborted();
    const names = counted("partition", [...pending.values()].map(placeName));
    report({ type: "warning", message: `Writes to ${names} may still fail: ${reason(error)}` });
  }
}

async function pollLeaders(cluster: Cluster, pending: Pending): Promise<void> {
  const topics = new Map((await cluster.topics()).map((one) => [one.name, one.partitions]));
  const byLeader = Map.groupBy(
    pending.values(),
    ({ topic, partition }) => topics.get(topic)?.[partition]?.leader,
  );
  const leaderless = byLeader.get(undefined) ?? [];
  if (leaderless.some(({ topic }) => !topics.has(topic))) {
    const message = "waiting for the leaders needs Describe on the topics";
    throw new BrokerRefused("TOPIC_AUTHORIZATION_FAILED", message);
  }
  // A leader that is elected later applies the change first.
  for (const one of leaderless) pending.delete(keyOf(one));
  const polls = [...byLeader].map(async ([node, partitions]) => {
    if (node === undefined) return;
    for (const one of await confirmedBy(cluster, node, partitions)) pending.delete(keyOf(one));
  });
  await Promise.all(polls);
}

/** A replica has applied the change if it rejects the earlier leader epoch. */
async function confirmedBy(
  cluster: Cluster,
  node: number,
  partitions: readonly ChangedPartition[],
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
      .filter(({ errorCode }) => errorName(errorCode) === "FENCED_LEADER_EPOCH")
      .map(({ partition }) => ({ topic, partition })),
  );
}
