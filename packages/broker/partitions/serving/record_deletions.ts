// Serves DeleteRecords requests, which delete the records below an offset. The response waits until
// all live or electable replicas have the new log start offset on disk, and for a tiered topic
// until the manifest has it.

import { type Clock, Fault } from "@odradek/base";
import { Refusal } from "@odradek/protocol/refusal";
import { lowWatermark } from "../../replica/isr/followers.ts";
import type { Replica } from "../../replica/replica.ts";
import { uploadedEndOf } from "../../replica/tiering.ts";
import { deleteRecordsBefore } from "../../replica/writing/removal.ts";
import type { DeleteAnswer, DeleteCall, DeleteTerms, Outcomes } from "../service.ts";
import { waitFor } from "../../calls/waiters.ts";
import type { PartitionAccess } from "./partition_access.ts";

export class RecordDeletions {
  readonly #access: PartitionAccess;
  readonly #clock: Clock;
  /** How many deletions wait for followers. */
  waiting = 0;

  constructor(access: PartitionAccess, clock: Clock) {
    this.#access = access;
    this.#clock = clock;
  }

  async answer(calls: readonly DeleteCall[], terms: DeleteTerms): Promise<Outcomes<DeleteAnswer>> {
    return await Promise.all(
      calls.map((call) =>
        this.#access.answer(call, (partition) => {
          partition.check("write");
          return this.deleteBefore(partition, call.offset, terms);
        }),
      ),
    );
  }

  async deleteBefore(
    partition: Replica,
    offset: number,
    { timeoutMs }: DeleteTerms,
  ): Promise<DeleteAnswer> {
    const { leaderEpoch, tiering } = partition;
    const startOffset = deleteRecordsBefore(partition, offset);
    const withdraw = tiering?.requestStart(startOffset);
    // The client must also retry if tiering is turned on or off meanwhile.
    const isLed = (): boolean => partition.isLeaderIn(leaderEpoch) && partition.tiering === tiering;
    // Until then, the manifest may still lower the log start offset.
    const isConfirmed = (): boolean => !tiering || uploadedEndOf(partition) !== undefined;
    this.waiting++;
    const end = await waitFor({
      waitables: [partition],
      isReady: () => !isLed() || (isConfirmed() && lowWatermark(partition) >= startOffset),
      timeoutMs,
      clock: this.#clock,
    });
    this.waiting--;
    withdraw?.();
    if (isLed()) await partition.log.checkpointStart().catch(rejectIfFull);
    if (!isLed()) throw this.#access.notLed(partition.topicId);
    return { lowWatermark: lowWatermark(partition), isLate: end !== "ready" };
  }
}

/** The replica stays in service, so that retention frees the space for the client's retry. */
function rejectIfFull(error: unknown): never {
  const isFull = error instanceof Fault && error.kind === "disk full";
  throw isFull ? new Refusal("KAFKA_STORAGE_ERROR", error.message) : error;
}
