// The records of `__share_group_state` in Kafka's format, and how each changes the state.

import { int64Of, safeInteger } from "@odradek/base";
import { PersistentMap } from "@odradek/metadata";
import type { KeyValue } from "@odradek/protocol/schemas/key_value";
import { decodeShareRecord, ShareSnapshot, ShareUpdate } from "@odradek/protocol/schemas/share/mod";
import { Slab, Writer } from "@odradek/protocol/wire/writer";
import type { Place } from "../../../coordinators/fold.ts";
import { shareKeyOf } from "../key.ts";
import { fromWireBatch, mergeBatches, normalizeBatches, toWireBatch } from "../state_batches.ts";
import type {
  ShareCoordinatorState,
  ShareEntry,
  ShareStateRecord,
  ShareStateSnapshot,
  ShareStateUpdate,
} from "./types.ts";

export const NO_SHARE_STATE: ShareCoordinatorState = {
  entries: PersistentMap.empty(),
  endOffset: 0,
};

const VERSION = 0;
/** In an update: the start offset or the leader epoch stays as it is. */
const UNCHANGED = -1;

/** There is a record per acknowledgement, and a buffer of its own costs more than encoding it. */
const slab = new Slab();

export function encodeShareStateRecord(record: ShareStateRecord): KeyValue {
  const schema = record.type === "update" ? ShareUpdate : ShareSnapshot;
  const keyWriter = new Writer(slab);
  keyWriter.int16(schema.type);
  schema.key.codec(VERSION).write(keyWriter, record.ref);
  const key = keyWriter.finishWhole();
  if (record.type === "tombstone") return { key, value: null };
  const writer = new Writer(slab);
  writer.int16(VERSION);
  const { snapshotEpoch, leaderEpoch, deliveryCompleteCount } = record.value;
  const startOffset = int64Of(record.value.startOffset);
  const stateBatches = record.value.stateBatches.map(toWireBatch);
  const update = { snapshotEpoch, leaderEpoch, startOffset, deliveryCompleteCount, stateBatches };
  if (record.type === "update") {
    ShareUpdate.value.codec(VERSION).write(writer, update);
  } else {
    ShareSnapshot.value.codec(VERSION).write(writer, {
      ...update,
      stateEpoch: record.value.stateEpoch,
      createTimestamp: int64Of(Math.trunc(record.value.createTimestamp)),
      writeTimestamp: int64Of(Math.trunc(record.value.writeTimestamp)),
    });
  }
  return { key, value: writer.finishWhole() };
}

/** Undefined: the record has no effect. Throws Malformed. */
export function decodeShareStateRecord(stored: KeyValue): ShareStateRecord | undefined {
  const record = decodeShareRecord(stored);
  if (record === undefined) return undefined;
  const ref = record.key;
  const key = shareKeyOf(ref);
  if (record.value === null) {
    return record.type === "ShareSnapshot" ? { type: "tombstone", key, ref } : undefined;
  }
  const { snapshotEpoch, leaderEpoch, deliveryCompleteCount } = record.value;
  const startOffset = safeInteger(record.value.startOffset);
  const stateBatches = normalizeBatches(record.value.stateBatches.map(fromWireBatch), startOffset);
  const update = { snapshotEpoch, leaderEpoch, startOffset, deliveryCompleteCount, stateBatches };
  if (record.type === "ShareUpdate") return { type: "update", key, ref, value: update };
  const value = {
    ...update,
    stateEpoch: record.value.stateEpoch,
    createTimestamp: safeInteger(record.value.createTimestamp),
    writeTimestamp: safeInteger(record.value.writeTimestamp),
  };
  return { type: "snapshot", key, ref, value };
}

export function applyShareStateRecord(
  { entries }: ShareCoordinatorState,
  record: ShareStateRecord,
  { offset, edit }: Pick<Place, "offset" | "edit">,
): ShareCoordinatorState {
  const { key } = record;
  const endOffset = offset + 1;
  if (record.type === "tombstone") return { entries: entries.without(key), endOffset };
  const known = entries.get(key);
  let entry: ShareEntry;
  if (record.type === "snapshot") {
    entry = fromSnapshot(record, offset, known);
  } else if (known === undefined) {
    // Pruning has removed the snapshot that this update belongs to. A newer one follows.
    const value = { ...record.value, stateEpoch: 0, createTimestamp: 0, writeTimestamp: 0 };
    entry = { ...fromSnapshot({ ref: record.ref, value }, offset, undefined), createdOffset: -1 };
  } else {
    entry = withUpdate(known, record.value, endOffset);
  }
  return { entries: entries.with(key, entry, edit), endOffset };
}

function fromSnapshot(
  { ref, value }: Pick<ShareEntry, "ref"> & { readonly value: ShareStateSnapshot },
  snapshotOffset: number,
  known: ShareEntry | undefined,
): ShareEntry {
  return {
    ref,
    snapshotEpoch: value.snapshotEpoch,
    stateEpoch: value.stateEpoch,
    leaderEpoch: value.leaderEpoch,
    startOffset: value.startOffset,
    deliveryCompleteCount: value.deliveryCompleteCount,
    stateBatches: value.stateBatches,
    createTimestamp: value.createTimestamp,
    writeTimestamp: value.writeTimestamp,
    fencingLeaderEpoch: Math.max(value.leaderEpoch, known?.fencingLeaderEpoch ?? 0),
    initialStartOffset: mayBeInitial(value, known) ? value.startOffset : known?.initialStartOffset,
    createdOffset: known?.createdOffset ?? (value.snapshotEpoch === 0 ? snapshotOffset : -1),
    snapshotOffset,
    version: snapshotOffset + 1,
    updates: 0,
  };
}

/** The format does not mark the snapshot that initializes a share partition. */
function mayBeInitial(snapshot: ShareStateSnapshot, known: ShareEntry | undefined): boolean {
  const { leaderEpoch, stateBatches, createTimestamp, writeTimestamp } = snapshot;
  const isNew = leaderEpoch === 0 || (known?.stateEpoch || Infinity) < snapshot.stateEpoch;
  return isNew && stateBatches.length === 0 && createTimestamp === writeTimestamp;
}

export function withUpdate(
  entry: ShareEntry,
  update: ShareStateUpdate,
  version: number,
): ShareEntry {
  const startOffset = update.startOffset === UNCHANGED ? entry.startOffset : update.startOffset;
  return {
    ref: entry.ref,
    snapshotEpoch: entry.snapshotEpoch,
    stateEpoch: entry.stateEpoch,
    leaderEpoch: update.leaderEpoch === UNCHANGED ? entry.leaderEpoch : update.leaderEpoch,
    startOffset,
    deliveryCompleteCount: update.deliveryCompleteCount,
    stateBatches: mergeBatches(entry.stateBatches, update.stateBatches, startOffset),
    createTimestamp: entry.createTimestamp,
    writeTimestamp: entry.writeTimestamp,
    fencingLeaderEpoch: Math.max(update.leaderEpoch, entry.fencingLeaderEpoch),
    initialStartOffset: entry.initialStartOffset,
    createdOffset: entry.createdOffset,
    snapshotOffset: entry.snapshotOffset,
    version,
    updates: entry.updates + 1,
  };
}
