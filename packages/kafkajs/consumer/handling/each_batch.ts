// Gives a program's `eachBatch` many messages at a time. The program may say which it has
// processed.

import type { GroupOffset } from "@odradek/client/internal";
import type { EachBatchPayload } from "../../types/consumer.ts";
import type { Offsets } from "../../types/offsets.ts";
import { topicOffsets } from "../offsets/partition_progress.ts";
import { FetchedBatch } from "../records/fetched_batch.ts";
import { type FetchedMessage, MessageWalk } from "../records/message_walk.ts";
import { checkedOffsets } from "../checked_offsets.ts";
import type { Handle, HandlingParts, Work } from "./handling.ts";
import { processing } from "./handling.ts";
import { handlerFailed } from "./handler_failed.ts";

/** It need not answer with a promise, whatever its types say. */
export type BatchHandler = (payload: EachBatchPayload) => unknown;

export interface EachBatchOptions {
  readonly eachBatch: BatchHandler;
  /** Whether all of a batch counts as processed when the handler has ended well. */
  readonly eachBatchAutoResolve: boolean;
}

export function eachBatchHandling(parts: HandlingParts, options: EachBatchOptions): Handle {
  return async (work) => {
    const { records, progress, highWatermark } = work;
    const { firstOffset, nextOffset } = records;
    const messages: FetchedMessage[] = [];
    const walk = new MessageWalk(records);
    for (let message = walk.next(); message !== undefined; message = walk.next()) {
      messages.push(message);
    }
    const figures = () => ({
      ...{ progress, highWatermark, nextOffset },
      batchSize: messages.length,
      firstOffset: Number(messages[0]?.offset ?? firstOffset),
    });
    const handle = () => {
      // Markers of transactions, and what these have given up, are nothing to the program.
      if (messages.length === 0) return parts.progress.moveTo(progress, nextOffset);
      return handleBatch(parts, options, { ...work, messages });
    };
    await processing(parts, figures, handle);
  };
}

async function handleBatch(
  parts: HandlingParts,
  { eachBatch, eachBatchAutoResolve }: EachBatchOptions,
  work: Work & { readonly messages: FetchedMessage[] },
): Promise<void> {
  const { clock, logger, member, progress: all, commits } = parts;
  const { records, progress, highWatermark, messages } = work;
  const { topic, partition } = progress;
  const { firstOffset, nextOffset } = records;
  const batch = new FetchedBatch({
    ...{ topic, partition, highWatermark, firstOffset, nextOffset, messages },
  });
  const last = messages.at(-1)?.offset;
  member.active(clock.monotonic());
  try {
    await eachBatch({
      batch,
      resolveOffset: (offset) => {
        // The program cannot resolve what follows the last message and is not shown.
        const next = `${offset}` === last ? nextOffset : Number(offset) + 1;
        all.moveTo(progress, next);
      },
      heartbeat: () => member.heartbeatInPassing(),
      pause: () => parts.pause(progress),
      commitOffsetsIfNecessary: async (offsets) => {
        await (offsets ? commits.commit(offsetsIn(offsets)) : commits.ifNecessary());
      },
      uncommittedOffsets: () => ({ topics: topicOffsets(all.uncommitted()) }),
      isRunning: parts.isRunning,
      isStale: () => progress.sought !== undefined,
    });
  } catch (error) {
    throw handlerFailed(logger, "eachBatch", { topic, partition, offset: `${firstOffset}`, error });
  }
  if (eachBatchAutoResolve) all.moveTo(progress, nextOffset);
}

function offsetsIn({ topics }: Offsets): GroupOffset[] {
  return checkedOffsets(
    topics.flatMap(({ topic, partitions }) => partitions.map((one) => ({ topic, ...one }))),
  );
}
