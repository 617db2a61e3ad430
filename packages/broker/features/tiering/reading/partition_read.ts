// The remote read of one partition for a Fetch request. It can outlive that request.

import { type Clock, type Lease, sleep } from "@odradek/base";
import type {
  RemoteReadRequest,
  RemoteSlice,
  StorageFailure,
  StorageOutcome,
  TieredStorage,
} from "@odradek/tiered/contract";
import { type CallOutcome, isRefused, type Refused, refusedBy } from "../../../calls/refused.ts";
import type {
  FetchAnswer,
  FetchCall,
  FetchLimits,
  PartitionService,
} from "../../../partitions/service.ts";
import type { RecordMemory } from "../../../partitions/serving/record_memory.ts";
import { type Waitable, Waiters } from "../../../calls/waiters.ts";
import { ReactorStopped } from "../../../calls/reactor_stopped.ts";
import { damageOf, readSlice } from "./slices.ts";

export interface PartitionReadContext {
  readonly storage: TieredStorage;
  readonly clock: Clock;
  readonly partitions: PartitionService;
  readonly limits: FetchLimits;
  readonly memory?: RecordMemory | undefined;
}

/** The size of a read while memory is short: a batch of the default maximum size. */
const SHORT_READ_BYTES = 1024 * 1024;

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
    const { partitions, limits } = this.#context;
    const { upTo, bytesMax } = this.request;
    const outcome = await this.#readReserved();
    if (outcome === undefined) return await this.#backOff(undefined);
    if (!outcome.ok) return await this.#backOff(errorOf(outcome));
    const { lease, sizeBytes, aborted, nextOffset } = outcome.value;
    if (lease !== undefined) return { lease: this.#counted(lease), sizeBytes, aborted };
    if (nextOffset < upTo) return undefined;
    // Compaction has left no record up to the local log (KAFKA-15388).
    const next = { ...call, fetchOffset: upTo, lastFetchedEpoch: -1, bytesMax };
    const [local] = await partitions.fetch([next], limits);
    const hasRecords = local !== undefined && !isRefused(local) && local.lease !== undefined;
    return hasRecords ? local : await this.#backOff(undefined);
  }

  /**
   * While sockets hold most of its cache, the storage thread returns copies, so every read reserves
   * its size. Without memory it reads less, and returns undefined once the pool is overdrawn.
   */
  async #readReserved(): Promise<StorageOutcome<RemoteSlice> | undefined> {
    const { storage, memory } = this.#context;
    const { request } = this;
    if (memory === undefined) return await readSlice(storage, request);
    const isReserved = memory.tryReserve(request.bytesMax);
    if (!isReserved && (!request.minOneBatch || memory.isOverdrawn)) return undefined;
    const bytesMax = isReserved ? request.bytesMax : Math.min(request.bytesMax, SHORT_READ_BYTES);
    if (!isReserved) memory.charge(bytesMax);
    try {
      return await readSlice(storage, { ...request, bytesMax });
    } finally {
      memory.release(bytesMax);
    }
  }

  #counted(lease: Lease): Lease {
    const { memory } = this.#context;
    const { bytes } = lease;
    lease.isBuffered = !(bytes.buffer instanceof SharedArrayBuffer);
    if (!lease.isBuffered || memory === undefined) return lease;
    memory.charge(bytes.length);
    let isReleased = false;
    const release = (): void => {
      if (!isReleased) memory.release(bytes.length);
      isReleased = true;
      lease.release();
    };
    return { bytes, isBuffered: true, isReserved: true, release };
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
