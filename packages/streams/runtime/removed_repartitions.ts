// The input offsets of a repartitioned record are committed before it is processed, so a version
// without that repartition would lose it.

import { type Coordinator, fetchOffsets } from "@odradek/client/internal";
import { commitsOf } from "../group/commit_metadata.ts";
import { findTopics } from "../group/topics.ts";
import { reportInconsistency, reportMismatch } from "./consistency.ts";
import { highWatermarks, readRange } from "./log_reads.ts";
import type { InstanceContext } from "./options.ts";

type MemberContext = InstanceContext & { readonly coordinator: Coordinator };

const COUNTED_RECORDS_MAX = 100_000;

/**
 * Throws Fault "configuration" if a removed repartition has unprocessed records. The instance must
 * have joined its group: only then can the other version no longer commit.
 */
export async function checkRemovedRepartitions(context: MemberContext): Promise<void> {
  const { cluster, coordinator, plan, signal } = context;
  const retries = { signal, timeoutMs: Number.POSITIVE_INFINITY };
  const all = await coordinator.persist(() => fetchOffsets(coordinator), retries);
  // The commits of former inputs are never replaced, so they count only until there are others.
  const own = commitsOf(all.filter(({ topic }) => plan.inputs.has(topic)));
  const commits = own.length > 0 ? own : commitsOf(all);
  for (const name of new Set(commits.flatMap(({ repartitions }) => repartitions))) {
    const topic = plan.repartitionTopicOf(name);
    if (plan.inputs.has(topic)) continue;
    const count = await cluster.persist(() => countUnprocessed(context, topic), retries);
    const what = `This version lacks the repartition "${name}"`;
    if (count > 0) {
      const number = count < COUNTED_RECORDS_MAX ? count : `at least ${count}`;
      const loss = `${number} unprocessed record${count === 1 ? "" : "s"} in ${topic}`;
      const remedy = "To drain it, run a version that reads it until its lag is 0";
      reportInconsistency(context, `${what}, and would lose ${loss}. ${remedy}`);
    } else if (!plan.options.removed?.includes(name)) {
      reportMismatch(context, "other_version", `${what}, which has no unprocessed records`);
    }
  }
}

/** Reads the records, because the lag also includes transaction markers and aborted records. */
async function countUnprocessed(context: MemberContext, topic: string): Promise<number> {
  const { coordinator, signal } = context;
  const length = (await findTopics(context, [topic], [])).get(topic)?.partitions;
  if (length === undefined) return 0;
  const partitions = Array.from({ length }, (_, partition) => ({ topic, partition }));
  const offsets = await coordinator.persist(
    () => fetchOffsets(coordinator, partitions, { requireStable: true }),
    { signal, timeoutMs: Number.POSITIVE_INFINITY },
  );
  let count = 0;
  for (const [input, end] of await highWatermarks(context, partitions)) {
    const start = offsets.find(({ partition }) => partition === input.partition)?.offset ?? 0;
    for await (const _ of readRange(context, input, [start, end])) {
      if (++count === COUNTED_RECORDS_MAX) return count;
    }
  }
  return count;
}
