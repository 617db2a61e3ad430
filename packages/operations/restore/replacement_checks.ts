// Finds what would make a restore fail after it has deleted the topic that it replaces.

import { runAtMost } from "@odradek/base/async/at_most";
import { reason } from "@odradek/base";
import type { Cluster } from "@odradek/client";
import { errors } from "@odradek/protocol/errors";
import { Heartbeat } from "@odradek/protocol/messages/heartbeat";
import { type OperationContext, OperationFailed } from "../operation.ts";
import { counted } from "../texts.ts";
import { isDamage, type RestoreSource } from "./source.ts";
import type { TopicRestore } from "./topics.ts";

const READS_MAX = 4;

/** Downloads all records. Throws OperationFailed if an object is missing or damaged. */
export async function checkRecords(
  { signal, report }: OperationContext,
  source: RestoreSource,
  topics: readonly TopicRestore[],
): Promise<void> {
  const total = topics.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  let done = 0;
  const reads = topics.flatMap(({ stored: { topicId, partitions } }) =>
    partitions.map(({ startOffset, endOffset }, partition) => async () => {
      if (startOffset === endOffset) return;
      for await (const { length } of source.read({ topicId, partition }, startOffset)) {
        signal.throwIfAborted();
        done = Math.min(total, done + length);
        report({ type: "progress", unit: "bytes", done, total });
      }
    }),
  );
  report({ type: "step", message: `Checking the records of point ${source.point.summary.id}` });
  await runAtMost(READS_MAX, reads).catch((error: unknown) => {
    if (!isDamage(error)) throw error;
    const remedy = "Select another --point, or add --allow-incomplete";
    throw new OperationFailed(`${reason(error)}. Nothing was replaced. ${remedy}`);
  });
}

/** Any broker authorizes a heartbeat like a commit, and one without a member has no effect. */
export async function groupObstacles(
  cluster: Cluster,
  groups: readonly { readonly groupId: string }[],
): Promise<string[]> {
  const denied: string[] = [];
  for (const { groupId } of groups) {
    const request = { groupId, generationId: -1, memberId: "" };
    const { errorCode } = await cluster.persist(() => cluster.ask("any", Heartbeat, request));
    if (errorCode === errors.GROUP_AUTHORIZATION_FAILED.code) denied.push(groupId);
  }
  if (denied.length === 0) return [];
  const remedy = "have it granted, or omit --with-offsets";
  return [`You lack the Read permission on ${counted("group", denied)}: ${remedy}`];
}
