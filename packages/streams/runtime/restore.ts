// Brings a task's stores to the state of its committed input offsets. The order matters:
//
// 1. Wait for stable offsets. No transaction of a former owner can commit after that.
// 2. Read each changelog to its high watermark: committed records can follow an open transaction.

import { onAbort, unlessAborted } from "@odradek/base";
import { BrokerRefused, type CommittedOffset, type TopicPartition, unwrap } from "@odradek/client";
import { askOffsets, type Coordinator, fetchOffsets, OFFSET_TIMES } from "@odradek/client/internal";
import {
  checkCommitMetadata,
  decodeCommitMetadata,
  resetRequired,
} from "../group/commit_metadata.ts";
import type { TaskSpec } from "../group/topics.ts";
import type { ChangelogReader } from "./changelog_reader.ts";
import type { LocalStore } from "./local_state.ts";
import type { InstanceContext } from "./options.ts";

export interface RestoreContext extends InstanceContext {
  readonly spec: TaskSpec;
  readonly stores: readonly LocalStore[];
  readonly coordinator: Coordinator;
  readonly reader: ChangelogReader;
}

/** Longer than a deposed leader usually remains in the metadata. */
const SHORT_CHANGELOG_MS_MAX = 30_000;
const PROGRESS_INTERVAL_MS = 1000;

/** Returns the committed offsets. The reader must be following the stores. */
export async function restoreTask(context: RestoreContext): Promise<CommittedOffset[]> {
  const { coordinator, spec, stores, plan, signal } = context;
  const offsets = await coordinator.persist(
    () => fetchOffsets(coordinator, spec.inputs, { requireStable: true }),
    { signal, timeoutMs: Number.POSITIVE_INFINITY },
  );
  // The former owner may run a newer version.
  checkCommitMetadata(plan, offsets);
  if (stores.length === 0) return offsets;
  await readTo(await changelogEnds(context, offsets), context);
  signal.throwIfAborted();
  const { inputs } = decodeCommitMetadata(offsets);
  const lost = spec.inputs
    .filter(({ topic }) => offsets.length === 0 || inputs.includes(topic))
    .find(({ topic }) => !offsets.some((offset) => offset.topic === topic));
  if (lost !== undefined && stores.some(({ store }) => !store.isEmpty)) {
    const what = `Task ${spec.id} has state but no offset of "${lost.topic}"`;
    const why = "it has expired, or the topic or group was deleted";
    throw resetRequired(plan, `${what}: ${why}. To keep the state, set the group's offsets`);
  }
  return offsets;
}

/** One attempt. Throws BrokerRefused and Fault "network". */
export async function highWatermarks<P extends TopicPartition>(
  { cluster }: InstanceContext,
  partitions: readonly P[],
): Promise<Map<P, number>> {
  const queries = partitions.map((of) => {
    return { topic: of.topic, partition: of.partition, timestamp: OFFSET_TIMES.latest, of };
  });
  const found = await askOffsets(cluster, queries);
  return new Map(queries.map((query) => [query.of, unwrap(found.get(query)).offset]));
}

/** A changelog that is too short has a deposed leader, or, if that lasts, has lost records. */
function changelogEnds(
  context: RestoreContext,
  offsets: readonly CommittedOffset[],
): Promise<Map<LocalStore, number>> {
  const { cluster, stores, plan, signal } = context;
  const committed = decodeCommitMetadata(offsets).stores;
  let deadlineMs: number | undefined;
  const attempt = async (): Promise<Map<LocalStore, number>> => {
    const ends = await highWatermarks(context, stores);
    for (const [{ operator, topic, partition, store }, end] of ends) {
      const own = committed.filter(([name]) => name === operator.name);
      const known = Math.max(store.checkpoint.offset, ...own.map(([, , offset]) => offset));
      if (end >= known) continue;
      const what = `${topic}-${partition} ends at offset ${end}, but had state up to ${known}`;
      deadlineMs ??= cluster.clock.monotonic() + SHORT_CHANGELOG_MS_MAX;
      if (cluster.clock.monotonic() > deadlineMs) throw resetRequired(plan, what);
      const why = "its leader is outdated, or it was recreated and the application needs a reset";
      throw new BrokerRefused("NOT_LEADER_OR_FOLLOWER", `${what}: ${why}`);
    }
    return ends;
  };
  return cluster.persist(attempt, { signal, timeoutMs: Number.POSITIVE_INFINITY });
}

async function readTo(
  ends: ReadonlyMap<LocalStore, number>,
  context: RestoreContext,
): Promise<void> {
  const { cluster, reader, spec, settings, signal, failed } = context;
  signal.throwIfAborted();
  const { promise, resolve } = Promise.withResolvers<void>();
  let total = 0;
  let reportAtMs = 0;
  const check = (): void => {
    let remaining = 0;
    for (const [{ store }, end] of ends) remaining += Math.max(0, end - store.checkpoint.offset);
    total = Math.max(total, remaining);
    if (remaining === 0) {
      if (!ends.keys().every((local) => reader.confirm(local))) return;
      reader.listeners.delete(check);
      for (const local of ends.keys()) reader.unfollow(local);
      resolve();
    }
    if (total === 0 || (remaining > 0 && cluster.clock.monotonic() < reportAtMs)) return;
    reportAtMs = cluster.clock.monotonic() + PROGRESS_INTERVAL_MS;
    const progress = { task: spec.id, restored: total - remaining, total };
    Promise.resolve(settings.onRestore?.(progress)).catch(failed);
  };
  reader.listeners.add(check);
  const unsubscribe = onAbort(signal, () => reader.listeners.delete(check));
  check();
  await unlessAborted(promise, signal).finally(unsubscribe);
}
