// The frames of a subscription to the end of another reactor's partition.

import type { PartitionRef } from "@odradek/base";
import type { TailUpdate } from "../../replica/reading/tail_feed.ts";
import { type FlatReader, TOPIC_BYTES } from "../ring/flat_fields.ts";
import { FRAME, type FrameOutput } from "../ring/frames.ts";

export interface SubscribedPartition extends PartitionRef {
  readonly leaderEpoch: number;
}

export function writeSubscribed(output: FrameOutput, id: number, to: SubscribedPartition): void {
  const fields = output.begin(1 + 8 + TOPIC_BYTES + 4 + 4);
  fields.byte(FRAME.subscribed);
  fields.number(id);
  fields.known(to.topicId);
  fields.int(to.partition);
  fields.int(to.leaderEpoch);
  output.end();
}

/** Reads the fields after the id. */
export function readSubscribed(from: FlatReader): SubscribedPartition {
  return { topicId: from.topicId(), partition: from.int(), leaderEpoch: from.int() };
}

export function writeTailUpdate(output: FrameOutput, id: number, update: TailUpdate): void {
  const fields = output.begin(1 + 6 * 8 + 4 + update.batches.length);
  fields.byte(FRAME.tailUpdate);
  fields.number(id);
  fields.number(update.highWatermark);
  fields.number(update.lastStableOffset);
  fields.number(update.logStartOffset);
  fields.number(update.activeOffset);
  fields.number(update.abortsEndOffset);
  fields.bytes(update.batches);
  output.end();
}

/** Reads the fields after the id. */
export function readTailUpdate(from: FlatReader): TailUpdate {
  return {
    highWatermark: from.number(),
    lastStableOffset: from.number(),
    logStartOffset: from.number(),
    activeOffset: from.number(),
    abortsEndOffset: from.number(),
    batches: from.bytes(),
  };
}
