// Reads short ranges of offsets with plain Fetch requests on the client's shared connections. A
// Fetcher would open connections of its own and prefetch megabytes beyond the range.

import { safeInteger } from "@odradek/base";
import type { Cluster, ConsumerRecord, IsolationLevel } from "@odradek/client";
import { Chunk } from "@odradek/client/consumer/chunk";
import {
  type FetchedPartition,
  fetchDraft,
  fetchedIn,
  fetchVersionMax,
} from "@odradek/client/consumer/fetch_request";
import { noAnswer, throwIfRefused } from "@odradek/client/refused";
import { errors } from "@odradek/protocol/errors";
import { Fetch } from "@odradek/protocol/messages/fetch";

/** `unstable`: at or after the first open transaction, where `read_committed` consumers wait. */
export type RecordState = "committed" | "aborted" | "unstable";

export interface ReadWindow {
  readonly partition: number;
  /** The next offset to read. The window is complete when it reaches `end`. */
  offset: number;
  readonly end: number;
  readonly lastStableOffset: number;
  /** The record's bytes are valid only during the call. */
  visit(record: ConsumerRecord, state: RecordState): Promise<void>;
}

const RESPONSE_BYTES_MAX = 4 << 20;
const PARTITION_BYTES_MIN = 16 << 10;

export interface WindowRound {
  readonly windows: readonly ReadWindow[];
  /** The bytes to fetch for each window. */
  readonly bytesEach: number;
  /** Checked before each window: a small response can decompress to gigabytes. */
  readonly shouldStop: (next: ReadWindow) => boolean;
}

/** Sends one request to each leader, and advances the windows. Returns the bytes fetched. */
export async function advanceWindows(
  cluster: Cluster,
  topic: string,
  { windows, bytesEach, shouldStop }: WindowRound,
): Promise<number> {
  const leaders = await Promise.all(
    windows.map(async ({ partition }) => (await cluster.partition({ topic, partition })).leader),
  );
  // Only read_committed responses list aborted transactions, but they end at the stable offset.
  const requests = Map.groupBy(windows, (one, i) => `${leaders[i]} ${isolationOf(one)}`);
  const partitionBytesMax = Math.max(PARTITION_BYTES_MIN, Math.min(bytesEach, RESPONSE_BYTES_MAX));
  let bytes = 0;
  for (const some of requests.values()) {
    const first = some[0] as ReadWindow;
    const link = await cluster.link({ leaderOf: { topic, partition: first.partition } });
    const { view } = cluster;
    const positions = some.map(({ partition, offset }) => ({ topic, partition, offset }));
    const request = fetchDraft(positions, view, {
      maxWaitMs: 0,
      minBytes: 0,
      maxBytes: RESPONSE_BYTES_MAX,
      partitionBytesMax,
      isolationLevel: isolationOf(first),
    });
    const versionMax = fetchVersionMax(positions, view);
    const response = await link.ask(Fetch, request, { versionMax });
    throwIfRefused(response.errorCode);
    // A client over its quota gets no partitions (KIP-219).
    if (response.responses.length === 0) continue;
    const fetchedOf = fetchedIn(response, view);
    for (const window of some) {
      if (shouldStop(window)) return bytes;
      const fetched = fetchedOf({ topic, partition: window.partition });
      if (fetched === undefined) throw noAnswer();
      bytes += fetched.records?.length ?? 0;
      await advance(topic, window, fetched);
    }
  }
  return bytes;
}

function isolationOf({ offset, lastStableOffset }: ReadWindow): IsolationLevel {
  return offset < lastStableOffset ? "read_committed" : "read_uncommitted";
}

async function advance(topic: string, window: ReadWindow, fetched: FetchedPartition) {
  // Retention or a truncation has removed the records since the range was chosen.
  if (fetched.errorCode === errors.OFFSET_OUT_OF_RANGE.code) {
    const logStart = safeInteger(fetched.logStartOffset);
    window.offset = logStart > window.offset ? logStart : window.end;
    return;
  }
  throwIfRefused(fetched.errorCode);
  const highWatermark = safeInteger(fetched.highWatermark);
  const source = {
    of: { topic, partition: window.partition },
    offset: window.offset,
    bytes: fetched.records ?? new Uint8Array(0),
    highWatermark,
    readableEnd: highWatermark,
  };
  const chunk = new Chunk({ ...source, aborted: [] });
  const aborted = fetched.abortedTransactions ?? [];
  let committed: Set<number> | undefined;
  if (aborted.length > 0) {
    committed = new Set();
    for await (const { offset } of before(new Chunk({ ...source, aborted }), window.end)) {
      committed.add(offset);
    }
  }
  const isStable = isolationOf(window) === "read_committed";
  for await (const record of before(chunk, window.end)) {
    const state = committed?.has(record.offset) === false ? "aborted" : "committed";
    await window.visit(record, isStable ? state : "unstable");
  }
  window.offset = window.offset >= highWatermark ? window.end : chunk.nextOffset;
}

async function* before(chunk: Chunk, end: number): AsyncGenerator<ConsumerRecord> {
  for await (const records of chunk.records()) {
    for (const record of records) {
      if (record.offset >= end) return;
      yield record;
    }
  }
}
