// The remote read of one partition for a Fetch request. It can outlive that request.

import { type Clock, sleep } from "@odradek/base";
import type { StorageFailure, RemoteReadRequest, TieredStorage } from "@odradek/tiered/contract";
import { type CallOutcome, isRefused, type Refused, refusedBy } from "../../../calls/refused.ts";
import type {
  FetchAnswer,
  FetchCall,
  FetchLimits,
  PartitionService,
} from "../../../partitions/service.ts";
import { type Waitable, Waiters } from "../../../calls/waiters.ts";
import { ReactorStopped } from "../../../calls/reactor_stopped.ts";
import { damageOf, readSlice } from "./slices.ts";

export interface PartitionReadContext {
  readonly storage: TieredStorage;
  readonly clock: Clock;
  readonly partitions: PartitionService;
  readonly limits: FetchLimits;
}

type ReadResult = CallOutcome<Pick<FetchAnswer, "lease" | "sizeBytes" | "aborted">>;

export class PartitionRead implements Waitable {
  readonly request: RemoteReadRequest;
  /** Monotonic. */
  readonly startMs: number;
  /** Woken when the state changes. */
  readonly waiters = new Waiters();
  /** A failed read backs off until its `waitMs` is over, because clients fetch again at once. */
  state: "reading" | "backoff" | "done" = "reading";
  /** Records or an error. Undefined: the partition is returned empty. */
  result: ReadResult | undefined;
  readonly #context: PartitionReadContext;
  #isDiscarded = false;

  constructor(call: FetchCall, request: RemoteReadRequest, context: PartitionReadContext) {
    this.request = request;
    this.startMs = context.clock.monotonic();
    this.#context = context;
    void this.#run(call);
  }

  /** Releases the records, now or when they arrive. */
  discard(): void {
    this.#isDiscarded = true;
    if (this.result !== undefined && !isRefused(this.result)) this.result.lease?.release();
    this.result = undefined;
  }

  async #run(call: FetchCall): Promise<void> {
    try {
      this.result = await this.#read(call);
    } catch (error) {
      if (!(error instanceof ReactorStopped)) throw error;
    }
    if (this.#isDiscarded) this.discard();
    this.state = "done";
    this.waiters.wake();
  }

  async #read(call: FetchCall): Promise<ReadResult | undefined> {
    const { storage, partitions, limits } = this.#context;
    const { upTo, bytesMax } = this.request;
    const outcome = await readSlice(storage, this.request);
    if (!outcome.ok) return await this.#backOff(errorOf(outcome));
    const { lease, sizeBytes, aborted, nextOffset } = outcome.value;
    if (lease !== undefined) {
      // While sockets hold most of the cache, the storage thread returns copies.
      lease.isBuffered = !(lease.bytes.buffer instanceof SharedArrayBuffer);
      return { lease, sizeBytes, aborted };
    }
    if (nextOffset < upTo) return undefined;
    // Compaction has left no record up to the local log (KAFKA-15388).
    const next = { ...call, fetchOffset: upTo, lastFetchedEpoch: -1, bytesMax };
    const [local] = await partitions.fetch([next], limits);
    const hasRecords = local !== undefined && !isRefused(local) && local.lease !== undefined;
    return hasRecords ? local : await this.#backOff(undefined);
  }

  async #backOff(result: Refused | undefined): Promise<Refused | undefined> {
    const { clock } = this.#context;
    this.state = "backoff";
    this.waiters.wake();
    await sleep(clock, Math.max(0, this.startMs + this.request.waitMs - clock.monotonic()));
    return result;
  }
}

function errorOf(failure: StorageFailure): Refused | undefined {
  const damage = damageOf(failure);
  return damage && refusedBy(damage);
}
