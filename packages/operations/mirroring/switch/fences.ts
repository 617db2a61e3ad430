// Fences the producers of topics, waits until their logs are final, and lifts fences.

import { unlessAborted } from "@odradek/base";
import type { SwitchTopic } from "@odradek/protocol/messages/odradek/switches";
import { judgeConsequences, type OverrideOptions } from "../../assessment/change.ts";
import { type OperationContext, type OperationPlan, waitUntil } from "../../operation.ts";
import { listExtensionState } from "../../snapshot/extension_state.ts";
import { counted } from "../../texts.ts";
import { forEachTopic } from "../each_topic.ts";
import { waitForLeaders } from "../leader_wait.ts";
import { compareTopic, failureOf, NO_SOURCE, readSwitchTopics, sendStep } from "./requests.ts";

export interface UnfencePlan extends OperationPlan {
  readonly topics: readonly SwitchTopic[];
}

/** A transaction that has written all its records gets this long to commit. */
export const COMMIT_GRACE_MS = 10_000;
/** Longer than the default `transaction.timeout.ms` and the check for hanging ones. */
const SETTLE_TIMEOUT_MS = 120_000;

export function topicNames(topics: readonly { readonly name: string }[]): string {
  return counted(
    "topic",
    topics.map(({ name }) => name),
  );
}

/** Uses the first broker that responds, and needs no controller. Kafka lists none. */
export async function readFencedNames(cluster: OperationContext["cluster"]): Promise<string[]> {
  const nodes = await cluster.persist(() => cluster.nodes());
  const listed = await Promise.race(
    nodes.map(({ id }) => listExtensionState(cluster, [id], "fences")),
  );
  return listed?.map(({ resourceName }) => resourceName) ?? [];
}

export async function fenceTopics(
  context: OperationContext,
  topics: readonly SwitchTopic[],
): Promise<void> {
  const open = topics.filter(({ fenceId }) => fenceId === null);
  await forEachTopic(open, (topic) => sendStep(context, { action: "fence" }, topic));
  if (open.length > 0) context.report({ type: "step", message: `Fenced ${topicNames(open)}` });
}

export async function unfenceTopics(
  context: OperationContext,
  topics: readonly SwitchTopic[],
): Promise<void> {
  await forEachTopic(topics, (topic) => sendStep(context, { action: "unfence" }, topic));
  if (topics.length > 0)
    context.report({ type: "step", message: `Lifted the fence of ${topicNames(topics)}` });
}

export async function unfence(
  context: OperationContext,
  { topics }: Pick<UnfencePlan, "topics">,
): Promise<void> {
  await unfenceTopics(context, topics);
  await waitForLeaders(
    context,
    topics.map(({ name }) => name),
  );
}

/** Waits until the fenced topics have committed all records, and ends their open transactions. */
export async function settleTopics(
  context: OperationContext,
  topics: readonly SwitchTopic[],
  timeoutMs: number = SETTLE_TIMEOUT_MS,
): Promise<void> {
  const { clock } = context.cluster;
  const pending = new Set(topics);
  let abortAtMs = clock.monotonic() + COMMIT_GRACE_MS;
  const check = async (): Promise<true | undefined> => {
    await forEachTopic(pending, async (topic) => {
      const logs = await compareTopic(context, topic, NO_SOURCE);
      if (logs.every(({ isSettled }) => isSettled)) pending.delete(topic);
    });
    if (pending.size === 0) return true;
    if (clock.monotonic() < abortAtMs) return undefined;
    abortAtMs = clock.monotonic() + 3 * COMMIT_GRACE_MS;
    await abortTransactions(context, [...pending]).catch((error: unknown) => {
      const message = `Waiting for open transactions to time out: ${failureOf(context, error)}`;
      context.report({ type: "warning", message });
    });
    return undefined;
  };
  const timeoutMessage = (): string =>
    `The logs of ${topicNames([...pending])} are not final: ` +
    "start their replicas, and end their open transactions";
  await waitUntil(context, check, { timeoutMs, timeoutMessage });
}

async function abortTransactions(
  { cluster: { admin }, signal, report }: OperationContext,
  topics: readonly SwitchTopic[],
): Promise<void> {
  const names = new Set(topics.map(({ name }) => name));
  const open = await admin.listTransactions({ states: ["Ongoing"] });
  for (const [id, one] of await admin.describeTransactions(
    open.map((one) => one.transactionalId),
  )) {
    if (one instanceof Error || !one.partitions.some(({ topic }) => names.has(topic))) continue;
    signal.throwIfAborted();
    await unlessAborted(admin.terminateTransaction(id), signal);
    report({ type: "warning", message: `Aborted the open transaction of ${id}` });
  }
}

/** It needs only the fenced cluster, and so cannot know whether the other one accepts writes. */
export async function planUnfence(
  context: OperationContext,
  { topic: names, ...overrides }: OverrideOptions & { readonly topic?: readonly string[] } = {},
): Promise<UnfencePlan> {
  const all = await readSwitchTopics(context, "");
  const topics = [...all.values()].filter(
    ({ name, fenceId }) => fenceId !== null && (names?.includes(name) ?? true),
  );
  const message =
    "If the other cluster has promoted a topic, or is about to, both then accept writes, and " +
    "their logs diverge. Truncated records do not return. While that cluster is available, use " +
    "odradek mirror reverse --abort";
  const risk = { kind: "data-loss", needsOverride: true, message } as const;
  const { warnings, obstacles } = judgeConsequences(topics.length > 0 ? [risk] : [], overrides);
  const missing = (names ?? []).filter((name) => !all.has(name));
  return {
    clusterId: context.cluster.view.clusterId,
    topics,
    steps: topics.length > 0 ? [`Make ${topicNames(topics)} writable again`] : [],
    warnings,
    obstacles: [...missing.map((name) => `Topic ${name} does not exist`), ...obstacles],
  };
}
