// What the handlers of a consumer work with.

import type { Clock } from "@odradek/base";
import type { RawRecords } from "@odradek/client/internal";
import type { Events } from "../../events/events.ts";
import { CONSUMER_EVENTS } from "../../events/names.ts";
import type { IBatchProcessEvent } from "../../types/consumer_events.ts";
import type { Logger } from "../../types/logging.ts";
import type { ConsumerMember } from "../membership/consumer_member.ts";
import type { OffsetCommits } from "../offsets/commits.ts";
import type { AssignedProgress, PartitionProgress } from "../offsets/partition_progress.ts";
import type { PausedPartitions } from "../paused_partitions.ts";

export interface HandlingParts {
  readonly clock: Clock;
  readonly events: Events;
  readonly logger: Logger;
  readonly member: ConsumerMember;
  readonly progress: AssignedProgress;
  readonly commits: OffsetCommits;
  readonly paused: PausedPartitions;
  /** Pauses a partition. Returns what resumes it. */
  readonly pause: (which: PartitionProgress) => () => void;
  /** Whether the program has not stopped the consumer. */
  readonly isRunning: () => boolean;
  /** Whether handlers get no more for now: the consumer stops, joins again, or has failed. */
  readonly isEnding: () => boolean;
}

/** Records of one partition, for the handler of the program. */
export interface Work {
  readonly records: RawRecords;
  readonly progress: PartitionProgress;
  /** The leader's high watermark when it answered. */
  readonly highWatermark: number;
}

/** Handles records. What it throws comes from the program, or is a rebalance. */
export type Handle = (work: Work) => Promise<void>;

/** What `processing` tells of a batch. */
export interface BatchFigures extends Pick<Work, "progress" | "highWatermark"> {
  readonly batchSize: number;
  readonly firstOffset: number;
  readonly nextOffset: number;
}

/** Runs what handles a batch between the events of its begin and end. */
export async function processing(
  { events, clock }: HandlingParts,
  figures: () => BatchFigures,
  handle: () => void | Promise<void>,
): Promise<void> {
  const { START_BATCH_PROCESS, END_BATCH_PROCESS } = CONSUMER_EVENTS;
  const isHeard =
    events.hasListeners(START_BATCH_PROCESS) || events.hasListeners(END_BATCH_PROCESS);
  if (!isHeard) return await handle();
  const beganMs = clock.monotonic();
  const payload = payloadOf(figures());
  events.emit(START_BATCH_PROCESS, payload);
  await handle();
  const duration = Math.round(clock.monotonic() - beganMs);
  events.emit(END_BATCH_PROCESS, { ...payload, duration });
}

function payloadOf(figures: BatchFigures): IBatchProcessEvent {
  const { progress, highWatermark, batchSize, firstOffset, nextOffset } = figures;
  return {
    topic: progress.topic,
    partition: progress.partition,
    highWatermark: `${highWatermark}`,
    offsetLag: `${highWatermark - nextOffset}`,
    offsetLagLow: `${highWatermark - 1 - firstOffset}`,
    batchSize,
    firstOffset: `${firstOffset}`,
    lastOffset: `${nextOffset - 1}`,
  };
}
