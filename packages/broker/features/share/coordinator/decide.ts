// Decides the five operations on a share partition's state. The checks are in Kafka's order.

import type { ClusterImage } from "@odradek/metadata";
import { mirrorOf } from "@odradek/metadata/extensions/mirror_mark";
import { NO_STATE_VERSION } from "@odradek/protocol/messages/odradek/share_state_version";
import { Refusal } from "@odradek/protocol/refusal";
import type { DecisionContext } from "../../../coordinators/fold.ts";
import type {
  ConditionalChange,
  ConditionalResult,
  ReadState,
  SharePartitionRef,
  StateChanged,
  StateSummary,
} from "../../../coordinators/share_state.ts";
import { furthest, normalizeBatches } from "../state_batches.ts";
import { withUpdate } from "./records.ts";
import type {
  ShareCoordinatorSettings,
  ShareEntry,
  ShareOperation,
  ShareStateRecord,
  ShareStateUpdate,
  ShareTypes,
} from "./types.ts";

type Context = DecisionContext<ShareCoordinatorSettings>;

export interface ShareDecision {
  readonly record: ShareStateRecord | undefined;
  readonly reply: ShareTypes["reply"];
}

const CHANGED: StateChanged = {};
const APPLIED: ConditionalResult = { keptVersion: NO_STATE_VERSION };
const NO_SUMMARY: StateSummary = {
  stateEpoch: 0,
  leaderEpoch: 0,
  startOffset: -1,
  deliveryCompleteCount: -1,
};

/** `entry`: the state of the operation's share partition. Throws Refusal. */
export function decideShareOperation(
  entry: ShareEntry | undefined,
  operation: ShareOperation,
  context: Context,
): ShareDecision {
  checkNotNegative("partition", operation.call.partition);
  switch (operation.type) {
    case "initialize":
      return initialize(entry, operation, context);
    case "read":
      return read(entry, operation, context);
    case "write":
      return { record: write(entry, operation, context), reply: CHANGED };
    case "delete":
      checkExists(context.image, operation.call);
      if (entry === undefined) return { record: undefined, reply: APPLIED };
      return (
        keepIfChanged(entry, operation.call) ?? {
          record: tombstoneOf(operation.key, entry),
          reply: APPLIED,
        }
      );
    case "summary": {
      checkExists(context.image, operation.call);
      const { stateEpoch, leaderEpoch, startOffset, deliveryCompleteCount } = entry ?? NO_SUMMARY;
      const reply = { stateEpoch, leaderEpoch, startOffset, deliveryCompleteCount };
      return { record: undefined, reply };
    }
  }
}

export function tombstoneOf(key: string, { ref }: ShareEntry): ShareStateRecord {
  return { type: "tombstone", key, ref };
}

/** The epoch is an int32. Only 0 in a key's first snapshot has a meaning, so it may wrap around. */
export function nextSnapshotEpoch({ snapshotEpoch }: ShareEntry): number {
  return (snapshotEpoch + 1) | 0;
}

function initialize(
  entry: ShareEntry | undefined,
  { key, call }: ShareOperation<"initialize">,
  { image, now }: Context,
): ShareDecision {
  const { groupId, topicId, partition, stateEpoch, startOffset } = call;
  checkNotNegative("state epoch", stateEpoch);
  if (entry !== undefined) checkStateEpoch(entry, stateEpoch);
  checkExists(image, call);
  // A late duplicate, as from a group coordinator that was paused, would erase acknowledgements.
  // Kafka applies it. A reset of offsets has a higher epoch.
  // A conditional call needs the same start offset: a deleted group may have left this state.
  const isRepeated =
    startOffset === entry?.initialStartOffset ||
    (startOffset === -1 && call.expectedVersion === NO_STATE_VERSION);
  if (isRepeated && stateEpoch === entry?.stateEpoch) return { record: undefined, reply: APPLIED };
  const kept = keepIfChanged(entry, call);
  if (kept !== undefined) return kept;
  const value = {
    snapshotEpoch: entry === undefined ? 0 : nextSnapshotEpoch(entry),
    stateEpoch,
    leaderEpoch: entry === undefined ? 0 : epochAfterReset(entry, image),
    startOffset,
    deliveryCompleteCount: startOffset === -1 ? -1 : 0,
    stateBatches: [],
    createTimestamp: now,
    writeTimestamp: now,
  };
  const ref = { groupId, topicId, partition };
  return { record: { type: "snapshot", key, ref, value }, reply: APPLIED };
}

/** In a mirror, the leader epoch shows its link that the group has moved here, so it is kept. */
function epochAfterReset({ ref, leaderEpoch }: ShareEntry, image: ClusterImage): number {
  const mirror = mirrorOf(image, image.topics.get(ref.topicId)?.name ?? "");
  return mirror !== undefined && leaderEpoch >= mirror.firstEpoch ? leaderEpoch : 0;
}

function read(
  known: ShareEntry | undefined,
  { key, call }: ShareOperation<"read">,
  context: Context,
): ShareDecision {
  const { leaderEpoch } = call;
  checkNotNegative("leader epoch", leaderEpoch);
  const entry = entryForLeader(known, call);
  checkExists(context.image, call);
  const { snapshotEpoch, stateEpoch, startOffset, deliveryCompleteCount, stateBatches } = entry;
  const hasVersion = (call.loadedVersion ?? NO_STATE_VERSION) !== NO_STATE_VERSION;
  const version = hasVersion && { version: entry.version };
  const reply = { stateEpoch, startOffset, stateBatches, ...version };
  if (leaderEpoch === entry.fencingLeaderEpoch) return { record: undefined, reply };
  const update = {
    snapshotEpoch,
    leaderEpoch,
    startOffset,
    deliveryCompleteCount,
    stateBatches: [],
  };
  return { record: recordOf({ key, entry, update }, context), reply };
}

function write(
  known: ShareEntry | undefined,
  { key, call }: ShareOperation<"write">,
  context: Context,
): ShareStateRecord {
  checkNotNegative("leader epoch", call.leaderEpoch);
  checkNotNegative("state epoch", call.stateEpoch);
  const entry = entryForLeader(known, call);
  checkStateEpoch(entry, call.stateEpoch);
  checkExists(context.image, call);
  const { snapshotEpoch, leaderEpoch } = entry;
  const { startOffset, deliveryCompleteCount } = furthest(entry, call);
  const stateBatches = normalizeBatches(call.stateBatches, startOffset);
  const update = { snapshotEpoch, leaderEpoch, startOffset, deliveryCompleteCount, stateBatches };
  return recordOf({ key, entry, update }, context);
}

/** Decides to keep state that has an unexpected version. Absent state has version 0. */
function keepIfChanged(
  entry: ShareEntry | undefined,
  { expectedVersion }: ConditionalChange,
): ShareDecision | undefined {
  const keptVersion = entry?.version ?? 0;
  if (expectedVersion === NO_STATE_VERSION || expectedVersion === keptVersion) return undefined;
  return { record: undefined, reply: { keptVersion } };
}

interface Change {
  readonly key: string;
  readonly entry: ShareEntry;
  readonly update: ShareStateUpdate;
}

/** The update itself, or a snapshot that includes it if one is due. */
function recordOf({ key, entry, update }: Change, { settings, now }: Context): ShareStateRecord {
  const { ref } = entry;
  if (entry.updates < settings.updatesPerSnapshot)
    return { type: "update", key, ref, value: update };
  const value = {
    ...withUpdate(entry, update, entry.version),
    snapshotEpoch: nextSnapshotEpoch(entry),
    createTimestamp: now,
    writeTimestamp: now,
  };
  return { type: "snapshot", key, ref, value };
}

function entryForLeader(entry: ShareEntry | undefined, call: ReadState): ShareEntry {
  if (entry === undefined) {
    const what = `Partition ${call.partition} of topic ${call.topicId}`;
    throw new Refusal("INVALID_REQUEST", `${what} is not initialized for group ${call.groupId}`);
  }
  if (call.leaderEpoch < entry.fencingLeaderEpoch) throw new Refusal("FENCED_LEADER_EPOCH");
  const { loadedVersion = NO_STATE_VERSION } = call;
  if (loadedVersion > 0 && entry.createdOffset >= loadedVersion) {
    throw new Refusal("FENCED_STATE_EPOCH", "The group's offsets were deleted and created again");
  }
  return entry;
}

function checkStateEpoch(entry: ShareEntry, stateEpoch: number): void {
  if (stateEpoch < entry.stateEpoch) throw new Refusal("FENCED_STATE_EPOCH");
}

function checkNotNegative(name: string, value: number): void {
  if (value < 0)
    throw new Refusal("INVALID_REQUEST", `Invalid ${name} ${value}: expected 0 or more`);
}

function checkExists(image: ClusterImage, ref: SharePartitionRef): void {
  if (!hasPartition(image, ref)) throw new Refusal("UNKNOWN_TOPIC_OR_PARTITION");
}

export function hasPartition(
  image: ClusterImage,
  { topicId, partition }: SharePartitionRef,
): boolean {
  return image.topics.get(topicId)?.partitions[partition] !== undefined;
}
