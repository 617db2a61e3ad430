// Answers Fetch requests of consumers and followers: reads one partition after the other until the
// answer is full. `../fetch.ts` reads a single one.

import type { Clock } from "@odradek/base";
import type { Replica } from "../../replica/replica.ts";
import type { Throttle } from "../../replica/throttle.ts";
import { fetchFrom, type RemainingLimits } from "../../replica/reading/fetch.ts";
import { type CallOutcome, isReadRefused, refusedBy } from "../../calls/refused.ts";
import type { FetchAnswer, FetchCall, FetchLimits, MaybePromise, Outcomes } from "../service.ts";
import type { PartitionAccess } from "./partition_access.ts";
import type { RecordMemory } from "./record_memory.ts";

/** A fetch that has records reads no further partition after waiting so long for the disk. */
export const DISK_WAIT_MS_MAX = 500;

export interface FetchesOptions {
  readonly clock: Clock;
  /** Limits what followers fetch. */
  readonly throttle?: Throttle | undefined;
  readonly recordMemory?: RecordMemory | undefined;
}

export class Fetches {
  readonly #clock: Clock;
  readonly #access: PartitionAccess;
  readonly #throttle: Throttle | undefined;
  readonly #memory: RecordMemory | undefined;

  constructor(access: PartitionAccess, { clock, throttle, recordMemory }: FetchesOptions) {
    this.#clock = clock;
    this.#memory = recordMemory;
    this.#access = access;
    this.#throttle = throttle;
  }

  /** Returns a promise only if bytes have to be read from the disk. */
  answer(calls: readonly FetchCall[], limits: FetchLimits): MaybePromise<Outcomes<FetchAnswer>> {
    const left: RemainingLimits = {
      replicaId: limits.replicaId,
      brokerEpoch: limits.brokerEpoch ?? -1,
      isReadCommitted: limits.isReadCommitted,
      mayReadFollower: limits.mayReadFollower === true,
      rack: limits.rack ?? "",
      listener: limits.listener ?? "",
      throttle: this.#throttle,
      throttledBytes: 0,
      bytesLeft: limits.bytesMax,
      minOneBatch: true,
      memory: limits.replicaId < 0 ? this.#memory : this.#memory?.forFollowers,
    };
    return this.#answerRest(calls, left, []);
  }

  /** As `PartitionService.countSent`. */
  countSent(partition: Replica, bytes: number, isFollower: boolean): void {
    if (isFollower) {
      partition.traffic.replicationBytesOut += bytes;
      this.#throttle?.moved(partition, bytes);
    } else {
      partition.traffic.bytesOut += bytes;
      partition.bytesOut += bytes;
    }
  }

  /** Goes on with the first call that has no answer yet. */
  #answerRest(
    calls: readonly FetchCall[],
    left: RemainingLimits,
    answers: CallOutcome<FetchAnswer>[],
  ): MaybePromise<Outcomes<FetchAnswer>> {
    for (let i = answers.length; i < calls.length; i++) {
      const fetched = this.#fetch(calls[i] as FetchCall, left);
      if (fetched instanceof Promise) {
        const clock = this.#clock;
        left.diskDeadlineMs ??= clock.monotonic() + DISK_WAIT_MS_MAX;
        const deadlineMs = left.diskDeadlineMs;
        return fetched.then((answer) => {
          answers.push(answer);
          subtract(answer, left);
          if (!left.minOneBatch && clock.monotonic() >= deadlineMs) left.bytesLeft = 0;
          return this.#answerRest(calls, left, answers);
        });
      }
      answers.push(fetched);
      subtract(fetched, left);
    }
    return answers;
  }

  #fetch(call: FetchCall, left: RemainingLimits): MaybePromise<CallOutcome<FetchAnswer>> {
    let partition: Replica | undefined;
    try {
      partition = this.#access.find(call);
      const found = partition;
      found.traffic.fetchRequests++;
      const fetched = fetchFrom(found, call, left);
      if (!(fetched instanceof Promise)) return fetched;
      return this.#access.attempt(found, async () => {
        try {
          return await fetched;
        } catch (error) {
          found.traffic.countFetchError(refusedBy(error).refused);
          throw error;
        }
      });
    } catch (error) {
      if (partition === undefined) return refusedBy(error);
      const outcome = this.#access.refused(partition, error);
      partition.traffic.countFetchError(outcome.refused);
      return outcome;
    }
  }
}

function subtract(answer: CallOutcome<FetchAnswer>, left: RemainingLimits): void {
  if (isReadRefused(answer) || answer.sizeBytes <= 0) return;
  left.bytesLeft = Math.max(0, left.bytesLeft - answer.sizeBytes);
  left.minOneBatch = false;
}
