// The directory of a new partition, with what Kafka's have from their beginning. Nothing waits for
// the disk: durability.ts syncs all of it before the first record counts.

import type { Files, Job, Uuid } from "@odradek/base";
import { NO_TIMESTAMP } from "@odradek/protocol/records/batch";
import { LEADER_EPOCH_FILE } from "../directories/checkpoints.ts";
import { writeFirstTopicId } from "../directories/partition_directory.ts";
import { segmentFileName } from "../segments/parts.ts";
import type { SegmentState } from "../segments/segment.ts";

export interface MakeRequest {
  /** Of the partition. */
  readonly directory: string;
  readonly topicId: Uuid;
  /** Where its log begins. */
  readonly baseOffset: number;
}

/** False: there is one, which is left as it is. Fault "disk" if it cannot be made. */
export const makeDirectory: Job<MakeRequest, boolean> = {
  module: import.meta.url,
  name: "makeDirectory",
  isBrief: true,
  run: make,
};

async function make(
  { directory, topicId, baseOffset }: MakeRequest,
  files: Files,
): Promise<boolean> {
  if (await files.list(directory) !== undefined) return false;
  await files.makeDirectory(directory);
  const nothing = new Uint8Array(0);
  const suffixes = ["log", "index", "timeindex"] as const;
  const ofSegment = suffixes.map((suffix) => segmentFileName(baseOffset, suffix));
  const names = [...ofSegment, LEADER_EPOCH_FILE];
  await Promise.all([
    writeFirstTopicId(files, directory, topicId),
    ...names.map((name) =>
      files.writeWhole(`${directory}/${name}`, nothing, { isSynced: false })
    ),
  ]);
  return true;
}

/** Of the segment that is made then. */
export function emptySegment(baseOffset: number): SegmentState {
  return {
    baseOffset,
    sizes: { log: 0, index: 0, timeindex: 0 },
    lastOffsetEntry: undefined,
    lastTimeEntry: undefined,
    abortedCount: 0,
    largest: { timestamp: NO_TIMESTAMP, offset: baseOffset },
    firstTimestamp: undefined,
    bytesSinceEntry: 0,
    hasUnsyncedIndexes: false,
  };
}
