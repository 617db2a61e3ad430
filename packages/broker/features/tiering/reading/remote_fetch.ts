// The remote reads of one Fetch request. A partition's owner only validates the fetch offset. The
// reactor of the connection reads the records, so they go from the shared cache to the socket
// without a copy, and a slow store never keeps a partition from moving.

import { onAbort } from "@odradek/base";
import { trimmed } from "../../../partitions/serving/fetch_limit.ts";
import type { RemoteRange } from "../../../replica/reading/fetch.ts";
import { type CallOutcome, isRefused, unlessRevoked } from "../../../calls/refused.ts";
import type { FetchAnswer, FetchCall } from "../../../partitions/service.ts";
import { waitFor } from "../../../calls/waiters.ts";
import type { ParkedReads } from "./parked_reads.ts";
import { PartitionRead, type PartitionReadContext } from "./partition_read.ts";

interface RemoteFetchContext extends PartitionReadContext {
  /** `remote.fetch.max.wait.ms`. As in Kafka, it replaces the request's MaxWaitMs and MinBytes. */
  readonly waitMs: number;
  readonly parked: ParkedReads;
}

/** A partition of the request, with its owner's result. */
interface Part {
  readonly call: FetchCall | undefined;
  outcome: CallOutcome<FetchAnswer>;
}

/** A read delays the records of other partitions only for this long after it has started. */
const GRACE_MS = 50;
/** Further partitions are returned empty. Sessions and clients rotate their order. */
const READS_MAX = 32;

export class RemoteFetch {
  readonly #context: RemoteFetchContext;
  readonly #reads = new Map<string, PartitionRead>();

  constructor(context: RemoteFetchContext) {
    this.#context = context;
  }

  /** Reads the remote partitions that fit into the response. Resolves within the grace time. */
  async start(parts: readonly Part[]): Promise<void> {
    const { limits, clock, waitMs, memory } = this.#context;
    let bytesLeft = limits.bytesMax;
    let minOneBatch = true;
    for (const { call, outcome } of parts) {
      if (call === undefined || isRefused(outcome)) continue;
      const { remote, sizeBytes } = outcome;
      const bytesMax = remote === undefined ? sizeBytes : Math.min(call.bytesMax, bytesLeft);
      const mayRead = minOneBatch || (bytesMax > 0 && memory?.isShort !== true);
      if (remote !== undefined && mayRead) {
        this.#read(call, remote, { bytesMax, minOneBatch });
        if (this.#reads.size === READS_MAX) break;
      }
      bytesLeft = Math.max(0, bytesLeft - bytesMax);
      minOneBatch &&= remote === undefined && sizeBytes === 0;
    }
    const waitables = [...this.#reads.values()];
    const graceMs = Math.min(GRACE_MS, waitMs);
    const recent = waitables.filter(({ startMs }) => clock.monotonic() - startMs < graceMs);
    const isReady = (): boolean => recent.every(({ state }) => state !== "reading");
    await waitFor({ waitables, isReady, timeoutMs: graceMs, clock });
  }

  /** Whether no read has a result, and one still may. */
  get isPending(): boolean {
    const reads = [...this.#reads.values()];
    return reads.every(({ result }) => !result) && reads.some(({ state }) => state !== "done");
  }

  /** Runs the wait for local records, and aborts it when a remote read is done. */
  async wait(
    signal: AbortSignal,
    waitLocally: (timeoutMs: number, signal: AbortSignal) => Promise<void>,
  ): Promise<void> {
    const pending = [...this.#reads.values()].filter(({ state }) => state !== "done");
    const ending = new AbortController();
    const look = (): void => {
      if (signal.aborted || pending.some(({ state }) => state === "done")) ending.abort();
    };
    const watcher = { look };
    const unsubscribe = onAbort(signal, look);
    for (const { waiters } of pending) waiters.add(watcher);
    look();
    try {
      await waitLocally(this.#context.waitMs, ending.signal);
    } finally {
      unsubscribe();
      for (const { waiters } of pending) waiters.remove(watcher);
    }
  }

  /** Adds the results to the parts, and applies the size limits to both tiers together. */
  complete(all: readonly Part[]): void {
    const { limits } = this.#context;
    const parts = all.filter((part): part is Part & { call: FetchCall } => part.call !== undefined);
    const read = parts.map(({ call, outcome }) => unlessRevoked(this.#withResult(call, outcome)));
    const outcomes = trimmed(read, [parts.map(({ call }) => call), limits]);
    for (const [i, part] of parts.entries()) part.outcome = outcomes[i] as CallOutcome<FetchAnswer>;
  }

  /** Leaves the unused reads to the client's next request. */
  end(): void {
    for (const [key, read] of this.#reads) this.#context.parked.park(key, read);
    this.#reads.clear();
  }

  #read(
    call: FetchCall,
    { partition, upTo }: RemoteRange,
    size: { readonly bytesMax: number; readonly minOneBatch: boolean },
  ): void {
    const { limits, waitMs, parked } = this.#context;
    const key = this.#keyOf(call, partition.tieringId);
    let read = parked.take(key);
    if (read === undefined || (read.state === "done" && read.result === undefined)) {
      const range = { partition, offset: call.fetchOffset, upTo };
      const request = { ...range, ...size, waitMs, listsAborted: limits.isReadCommitted };
      read = new PartitionRead(call, request, this.#context);
    }
    this.#reads.set(key, read);
  }

  #withResult(call: FetchCall, outcome: CallOutcome<FetchAnswer>): CallOutcome<FetchAnswer> {
    if (isRefused(outcome) || outcome.remote === undefined) return outcome;
    const key = this.#keyOf(call, outcome.remote.partition.tieringId);
    const read = this.#reads.get(key);
    if (read?.state !== "done") return outcome;
    this.#reads.delete(key);
    const { result } = read;
    return result !== undefined && isRefused(result) ? result : { ...outcome, ...result };
  }

  /** Fetches with the same key can use the same records, because uploaded ones never change. */
  #keyOf({ topicId, partition, fetchOffset, bytesMax }: FetchCall, tieringId: string): string {
    const { limits } = this.#context;
    const options = `${Math.min(bytesMax, limits.bytesMax)} ${limits.isReadCommitted}`;
    return `${topicId} ${tieringId} ${partition} ${fetchOffset} ${options}`;
  }
}
