// The group offsets that transactions commit while a point is cut. They are newer than the offsets
// that the point has read, and without them an application would repeat restored transactions.

import type { PartitionLog } from "@odradek/log";
import { readMarker } from "@odradek/log/producers/markers";
import { type Batch, readBatches } from "@odradek/protocol/records/batch";
import { readRecords } from "@odradek/protocol/records/record";
import type { BackedUpGroup } from "@odradek/protocol/schemas/backup";
import { decodeGroupRecord } from "@odradek/protocol/schemas/group/mod";
import type { Slices } from "../../calls/slices.ts";
import type { CutPosition, TransactionalOffset } from "./service.ts";

type PendingOffset = Omit<TransactionalOffset, "producerId" | "timestamp">;

const READ_BYTES = 2 ** 20;
/** It limits the response. The commits before the cut come first. */
const OFFSETS_MAX = 100_000;

/** Reads the commits whose markers are in [highWatermark, endOffset), oldest first. */
export async function readTransactionalOffsets(
  log: PartitionLog,
  { stableOffset, highWatermark, endOffset }: CutPosition & { readonly endOffset: number },
  slices: Slices,
): Promise<TransactionalOffset[]> {
  const pending = new Map<number, PendingOffset[]>();
  const committed: TransactionalOffset[] = [];
  const take = (batch: Batch): void => {
    const { producerId } = batch;
    const offsets = pending.getOrInsertComputed(producerId, () => []);
    if (!batch.isControl) {
      for (const one of offsetsOf(batch)) offsets.push(one);
      return;
    }
    pending.delete(producerId);
    const marker = readMarker(batch);
    if (marker?.isCommit !== true || marker.offset < highWatermark) return;
    for (const one of offsets) committed.push({ ...one, producerId, timestamp: marker.timestamp });
  };
  let offset = Math.max(stableOffset, log.localStartOffset);
  while (offset < endOffset && committed.length < OFFSETS_MAX) {
    const request = { offset, upTo: endOffset, bytesMax: READ_BYTES, minOneBatch: true };
    const { lease } = await log.read(request);
    if (lease === undefined) break;
    try {
      for (const batch of readBatches(lease.bytes)) {
        if (batch.nextOffset <= offset) continue;
        if (batch.isTransactional) take(batch);
        offset = batch.nextOffset;
        if (slices.isOverAfterStep) await slices.pause();
      }
    } finally {
      lease.release();
    }
  }
  return committed;
}

function* offsetsOf(batch: Batch): Generator<PendingOffset> {
  for (const { key, value } of readRecords(batch)) {
    const record = key === null ? undefined : decodeGroupRecord({ key, value });
    if (record?.type !== "OffsetCommit" || record.value === null) continue;
    const { group: groupId, topic, partition } = record.key;
    const { offset, leaderEpoch, metadata } = record.value;
    yield { groupId, topic, partition, offset: Number(offset), leaderEpoch, metadata };
  }
}

/** A commit may precede the reading of `groups`, so it never lowers an offset. */
export function withTransactionalOffsets(
  groups: readonly BackedUpGroup[],
  commits: readonly TransactionalOffset[],
): BackedUpGroup[] {
  const byId = new Map(groups.map((group) => [group.groupId, group]));
  const keyOf = (one: BackedUpGroup["offsets"][number]): string => `${one.topic} ${one.partition}`;
  for (const [groupId, own] of Map.groupBy(commits, (one) => one.groupId)) {
    const group = byId.get(groupId) ?? { groupId, type: "classic", protocolType: "", offsets: [] };
    const offsets = new Map(group.offsets.map((one) => [keyOf(one), one]));
    for (const { topic, partition, offset, leaderEpoch, metadata } of own) {
      const one = { topic, partition, offset, leaderEpoch, metadata, finished: [] };
      if (offset >= (offsets.get(keyOf(one))?.offset ?? 0)) offsets.set(keyOf(one), one);
    }
    byId.set(groupId, { ...group, offsets: [...offsets.values()] });
  }
  return [...byId.values()];
}
