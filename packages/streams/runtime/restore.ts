// Brings a task's stores to the state of its committed input offsets. The order matters:
//
// 1. Wait for stable offsets. No transaction of a former owner can commit after that.
// 2. Read each changelog to its high watermark: committed records can follow an open transaction.
// 3. Compare each store with the commit. If it differs, roll it back, read it again, or stop.

import { isDeepStrictEqual } from "node:util";
import { onAbort, unlessAborted } from "@odradek/base";
import { BrokerRefused, type CommittedOffset } from "@odradek/client";
import { type Coordinator, fetchOffsets } from "@odradek/client/internal";
import {
  type CommitHistory,
  checkCommitMetadata,
  commitOf,
  commitsOf,
  historyOf,
  latestOf,
  missingStateText,
  resetRequired,
  type StoreCommit,
  writtenStores,
} from "../group/commit_metadata.ts";
import type { TaskSpec } from "../group/topics.ts";
import { decodeChange, type RowChange } from "../storage/row.ts";
import type { ChangelogReader } from "./changelog_reader.ts";
import {
  acceptsState,
  checkPositions,
  hasDownstreamState,
  isCopied,
  reportInconsistency,
  reportMismatch,
} from "./consistency.ts";
import type { LocalStore } from "./local_state.ts";
import { highWatermarks, readRange } from "./log_reads.ts";
import type { InstanceContext } from "./options.ts";
import { matchesCommit, planRollback } from "./rollback.ts";

export interface RestoreContext extends InstanceContext {
  readonly spec: TaskSpec;
  readonly stores: readonly LocalStore[];
  readonly coordinator: Coordinator;
  readonly reader: ChangelogReader;
}

/** Longer than a deposed leader usually remains in the metadata. */
const SHORT_CHANGELOG_MS_MAX = 30_000;
const PROGRESS_INTERVAL_MS = 1000;

export interface RestoredTask {
  readonly offsets: readonly CommittedOffset[];
  readonly history: CommitHistory;
  /** The stores that differ from the commit, with the writes that return them to it, if any. */
  readonly repairs: ReadonlyMap<LocalStore, readonly RowChange[] | undefined>;
  /** Whether the last commit no longer describes the task. */
  readonly mustCommit: boolean;
}

export type ChangelogOffsets = ReadonlyMap<LocalStore, number>;

export function checkpointsOf(stores: readonly LocalStore[]): ChangelogOffsets {
  return new Map(stores.map((local) => [local, local.store.checkpoint.offset]));
}

/**
 * The reader must be following the stores. It can catch up before their end offsets are known, so
 * progress counts from `assignedAt`, their checkpoints when the task was assigned.
 */
export async function restoreTask(
  context: RestoreContext,
  assignedAt: ChangelogOffsets,
): Promise<RestoredTask> {
  const { stores, plan, reader, signal } = context;
  for (let isReread = false, starts = assignedAt; ; starts = checkpointsOf(stores)) {
    const offsets = await stableOffsets(context);
    // The former owner may run a newer version.
    checkCommitMetadata(plan, offsets);
    const committed = latestOf(commitsOf(offsets).flatMap((commit) => commit.stores));
    if (stores.length > 0) await readTo(starts, await changelogEnds(context, committed), context);
    const repairs = await planRepairs(context, committed);
    const unrepaired = [...repairs.keys()].filter((local) => repairs.get(local) === undefined);
    const hasState = await needsOffsets(context, offsets);
    const isSuspect = repairs.size > 0 || (hasState && committed.size === 0);
    // An instance that has lost the task without knowing it reads the commits of its successor.
    const isCurrent = !isSuspect || isDeepStrictEqual(offsets, await stableOffsets(context));
    signal.throwIfAborted();
    if (isCurrent && (unrepaired.length === 0 || isReread)) {
      checkPositions(context, offsets, hasState);
      return await conclude(context, offsets, repairs);
    }
    for (const local of stores) reader.follow(local);
    if (!isCurrent) continue;
    for (const local of unrepaired) reader.restart(local, "it does not match the last commit");
    isReread = true;
  }
}

function stableOffsets({ coordinator, spec, signal }: RestoreContext): Promise<CommittedOffset[]> {
  return coordinator.persist(
    () => fetchOffsets(coordinator, spec.inputs, { requireStable: true }),
    { signal, timeoutMs: Number.POSITIVE_INFINITY },
  );
}

async function planRepairs(
  context: RestoreContext,
  committed: ReadonlyMap<string, StoreCommit>,
): Promise<RestoredTask["repairs"]> {
  const repairs = new Map<LocalStore, RowChange[] | undefined>();
  for (const local of context.stores) {
    const commit = committed.get(local.operator.name);
    if (commit === undefined || (await matchesCommit(context, local, commit))) continue;
    if (await isInherited(context, local, commit[2])) continue;
    // The later transactions may also have written to repartition topics.
    const isReversible = !hasDownstreamState(context);
    repairs.set(local, isReversible ? await planRollback(context, local, commit) : undefined);
  }
  return repairs;
}

/** Whether the store matches a later commit of an input that an earlier topology had. */
async function isInherited(
  context: RestoreContext,
  local: LocalStore,
  after = 0,
): Promise<boolean> {
  const { cluster, plan, signal } = context;
  const offsets = await cluster.persist(() => cluster.admin.listGroupOffsets(plan.id), {
    signal,
    timeoutMs: Number.POSITIVE_INFINITY,
  });
  const others = offsets.filter(({ topic, partition }) => {
    return partition === local.partition && !context.spec.inputs.some((one) => one.topic === topic);
  });
  const commit = latestOf(writtenStores(commitsOf(others))).get(local.operator.name);
  return commit !== undefined && commit[2] > after && (await matchesCommit(context, local, commit));
}

/** Whether the task has state that only its own commit can account for. */
async function needsOffsets(
  context: RestoreContext,
  offsets: readonly CommittedOffset[],
): Promise<boolean> {
  const { plan, spec, stores } = context;
  const isRerouted =
    offsets.length === 0 && spec.inputs.every(({ topic }) => !plan.externalInputs.includes(topic));
  for (const local of stores.filter(({ store }) => store.checkpoint.checksum !== 0)) {
    if (!isRerouted || !(await isInherited(context, local))) return true;
  }
  for (const local of commitsOf(offsets).length === 0 ? stores : []) {
    for await (const record of readRange(context, local, [0, local.store.checkpoint.offset])) {
      if (decodeChange(record) !== undefined) break;
      const what = `@odradek/streams did not write ${local.topic}: use another application id`;
      throw resetRequired(plan, what);
    }
  }
  return false;
}

async function conclude(
  context: RestoreContext,
  offsets: readonly CommittedOffset[],
  repairs: RestoredTask["repairs"],
): Promise<RestoredTask> {
  const { plan, layout, spec, stores } = context;
  const cause = "as after a restore or failover";
  const isRepaired = repairs.values().every((writes) => writes !== undefined);
  const names = Array.from(repairs.keys(), (one) => `${one.topic}-${one.partition}`).join(", ");
  if (!isRepaired) {
    const what = `The state in ${names} is not that of the committed offsets, ${cause}`;
    reportInconsistency(context, `${what}, so records would count twice or not at all`);
  } else if (repairs.size > 0) {
    const what = `The state in ${names} is newer than the committed offsets, ${cause}`;
    reportMismatch(context, "rolled_back", `${what}. Rolling it back; output may repeat`);
  }
  const commits = commitsOf(offsets);
  const history = historyOf(plan, spec.definition, commits);
  if (acceptsState(context) && offsets.some((offset) => isCopied(context, offset))) {
    // These may refer to what the copy lacks, and would make every later copy look inconsistent.
    Object.assign(history, { sent: {}, seen: new Map() });
  }
  const missing = history.dormant
    .map(([name]) => name)
    .filter((name) => !plan.operators.some((operator) => operator.name === name));
  if (missing.length > 0) reportMismatch(context, "other_version", missingStateText(plan, missing));
  const committed = latestOf(commits.flatMap((commit) => commit.stores));
  const added = stores.filter(({ operator }) => !committed.has(operator.name));
  for (const local of commits.length > 0 ? added : []) {
    const { store, topic, partition } = local;
    if (store.checkpoint.checksum === 0 || (await isInherited(context, local))) continue;
    const what = `${topic}-${partition} lacks the records that a version without it has processed`;
    reportMismatch(context, "other_version", `${what}. To start empty, give the state a new name`);
  }
  const isOutdated = offsets.some((offset) => {
    const { position, origin } = commitOf(offset) ?? {};
    return position !== offset.offset || origin !== layout.topics.get(offset.topic)?.origin;
  });
  const hasInherited = stores.some(({ operator, store: { checkpoint } }) => {
    return (committed.get(operator.name)?.[3] ?? checkpoint.checksum) !== checkpoint.checksum;
  });
  const hasOtherStores = added.length > 0 || committed.size !== stores.length || hasInherited;
  const repartitions = plan.repartitions.map(({ topic }) => topic.name);
  const hasOtherRoutes = commits.some((one) => !isDeepStrictEqual(one.repartitions, repartitions));
  const start = { offset: 0, leaderEpoch: -1, metadata: "" };
  const isNew = spec.isAdded && offsets.length === 0;
  return {
    offsets: isNew ? spec.inputs.map((input) => ({ ...input, ...start })) : offsets,
    history,
    repairs,
    mustCommit: isNew || isOutdated || hasOtherStores || hasOtherRoutes || repairs.size > 0,
  };
}

/** A changelog that is too short has a deposed leader, or, if that lasts, has lost records. */
function changelogEnds(
  context: RestoreContext,
  committed: ReadonlyMap<string, StoreCommit>,
): Promise<Map<LocalStore, number>> {
  const { cluster, stores, signal } = context;
  let deadlineMs: number | undefined;
  const attempt = async (): Promise<Map<LocalStore, number>> => {
    const ends = await highWatermarks(context, stores);
    for (const [{ operator, topic, partition, store }, end] of ends) {
      const known = Math.max(store.checkpoint.offset, committed.get(operator.name)?.[2] ?? 0);
      if (end >= known) continue;
      const what = `${topic}-${partition} ends at offset ${end}, but had state up to ${known}`;
      deadlineMs ??= cluster.clock.monotonic() + SHORT_CHANGELOG_MS_MAX;
      if (cluster.clock.monotonic() > deadlineMs) {
        reportInconsistency(
          context,
          `${what}: it was recreated, or has lost records in a failover`,
        );
        continue;
      }
      const why = "its leader is outdated, or it has lost records";
      throw new BrokerRefused("NOT_LEADER_OR_FOLLOWER", `${what}: ${why}`);
    }
    return ends;
  };
  return cluster.persist(attempt, { signal, timeoutMs: Number.POSITIVE_INFINITY });
}

async function readTo(
  starts: ChangelogOffsets,
  ends: ChangelogOffsets,
  context: RestoreContext,
): Promise<void> {
  const { cluster, reader, spec, settings, signal, failed } = context;
  signal.throwIfAborted();
  const { promise, resolve } = Promise.withResolvers<void>();
  let total = 0;
  for (const [local, end] of ends) total += Math.max(0, end - (starts.get(local) ?? 0));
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
