// The share coordinator as a state machine over a partition of `__share_group_state`.
//
// That topic is not compacted. A share partition's state is its last snapshot and the updates after
// it, so the log is pruned up to the oldest of the last snapshots.

import type { Delta } from "@odradek/metadata";
import { deletedTopics } from "../../../coordinators/deleted_topics.ts";
import type { Decision, DecisionContext, Fold } from "../../../coordinators/fold.ts";
import { decideShareOperation, hasPartition, nextSnapshotEpoch, tombstoneOf } from "./decide.ts";
import {
  applyShareStateRecord,
  decodeShareStateRecord,
  encodeShareStateRecord,
  NO_SHARE_STATE,
} from "./records.ts";
import type {
  ShareCoordinatorSettings,
  ShareCoordinatorState,
  ShareMaintenance,
  ShareStateRecord,
  ShareTypes,
} from "./types.ts";

type Context = DecisionContext<ShareCoordinatorSettings>;

const NONE: readonly never[] = [];

export const shareFold: Fold<ShareTypes> = {
  empty: NO_SHARE_STATE,
  decide,
  mustBeCurrent: () => true,
  answer: (_, query) => query,
  encode: encodeShareStateRecord,
  decode: decodeShareStateRecord,
  apply: applyShareStateRecord,
  // This topic has no transactional writes.
  applyEnd: (state) => state,
  resume: () => [{ type: "schedulePruning" }],
  chores,
  changed,
};

function decide(
  state: ShareCoordinatorState,
  command: ShareTypes["command"],
  context: Context,
): Decision<ShareTypes> {
  let record: ShareStateRecord | undefined;
  let replies: Decision<ShareTypes>["replies"] = NONE;
  if (command.type === "schedulePruning" || command.type === "prune") {
    return decidePruning(state, command.type === "prune", context);
  }
  if (command.type === "dropIfDeleted" || command.type === "snapshotIfCold") {
    record = maintain(state, command, context);
  } else {
    const decision = decideShareOperation(state.entries.get(command.key), command, context);
    record = decision.record;
    replies = [{ call: context.call, body: decision.reply }];
  }
  return {
    state: record ? applyShareStateRecord(state, record, { offset: context.nextOffset }) : state,
    records: record ? [record] : NONE,
    replies,
    effects: NONE,
    timers: NONE,
    mayBeSplit: false,
  };
}

/** An effect begins when all earlier records are committed, the snapshots among them. */
function decidePruning(
  state: ShareCoordinatorState,
  isDue: boolean,
  { settings }: Context,
): Decision<ShareTypes> {
  return {
    state,
    records: NONE,
    replies: NONE,
    effects: isDue ? [{ offset: firstNeededOffset(state) }] : NONE,
    // A running effect has no timer: its result schedules the next round.
    timers: isDue
      ? NONE
      : [{ key: "prune", due: { afterMs: settings.pruneMs, command: { type: "prune" } } }],
    mayBeSplit: false,
  };
}

function maintain(
  { entries }: ShareCoordinatorState,
  { type, key }: Extract<ShareMaintenance, { key: string }>,
  { image, now, settings }: Context,
): ShareStateRecord | undefined {
  const entry = entries.get(key);
  if (entry === undefined) return undefined;
  if (!hasPartition(image, entry.ref)) return tombstoneOf(key, entry);
  // A timestamp far in the future, from a wrong clock, must not prevent pruning until then.
  const isCold = Math.abs(now - entry.writeTimestamp) >= settings.coldSnapshotMs;
  if (type !== "snapshotIfCold" || !isCold) return undefined;
  const value = { ...entry, snapshotEpoch: nextSnapshotEpoch(entry), writeTimestamp: now };
  return { type: "snapshot", key, ref: entry.ref, value };
}

function firstNeededOffset({ entries, endOffset }: ShareCoordinatorState): number {
  let offset = endOffset;
  for (const { snapshotOffset } of entries.values()) offset = Math.min(offset, snapshotOffset);
  return offset;
}

/**
 * Writes cold snapshots only if they free as many records as they add, so an idle coordinator
 * writes nothing. Also finds the topics that were deleted while no coordinator was loaded.
 */
function* chores(state: ShareCoordinatorState): Generator<ShareMaintenance> {
  const isWorthwhile = state.endOffset - firstNeededOffset(state) >= 2 * state.entries.size;
  const type = isWorthwhile ? "snapshotIfCold" : "dropIfDeleted";
  for (const [key] of state.entries) yield { type, key };
}

function* changed({ entries }: ShareCoordinatorState, delta: Delta): Generator<ShareMaintenance> {
  if (entries.size === 0) return;
  const deleted = new Set(deletedTopics(delta).map(({ id }) => id));
  if (deleted.size === 0) return;
  for (const [key, { ref }] of entries) {
    if (deleted.has(ref.topicId)) yield { type: "dropIfDeleted", key };
  }
}
