// One reactor's reads from tiered storage. The storage thread downloads, caches, applies the fetch
// quota, and logs and counts the failures of the store.

import { assert } from "@odradek/base";
import type { ReadRequest, TimestampedOffset } from "@odradek/log";
import type { RemotePartition, RemoteSlice } from "@odradek/tiered/contract";
import type { TimestampQuery } from "../../../replica/reading/offsets.ts";
import type { RemoteReads } from "../../../replica/reading/remote_log.ts";
import type { Replica } from "../../../replica/replica.ts";
import { remotePartitionOf } from "../../../replica/tiering.ts";
import type { FetchLimits, PartitionService } from "../../../partitions/service.ts";
import { ParkedReads } from "./parked_reads.ts";
import { RecordWindows } from "./record_windows.ts";
import { RemoteFetch } from "./remote_fetch.ts";
import { type RemoteReadContext, readSlice, refusalOf } from "./slices.ts";

const LOOKUP_WAIT_MS = 10_000;
const PROBE_WAIT_MS = 200;

export class RemoteReader implements RemoteReads {
  readonly windows: RecordWindows;
  readonly #context: RemoteReadContext;
  readonly #parked: ParkedReads;

  constructor(context: RemoteReadContext) {
    this.#context = context;
    this.windows = new RecordWindows(context);
    this.#parked = new ParkedReads(context.clock);
  }

  /** The remote part of one Fetch request. `partitions` reaches those of all reactors. */
  fetch(limits: FetchLimits, partitions: PartitionService): RemoteFetch {
    const { storage, clock, config, memory } = this.#context;
    const waitMs = config().value("remote.fetch.max.wait.ms");
    const parked = this.#parked;
    return new RemoteFetch({ storage, clock, partitions, limits, waitMs, parked, memory });
  }

  async lookUp(partition: Replica, request: ReadRequest): Promise<RemoteSlice> {
    const query = { partition: keyOf(partition), waitMs: LOOKUP_WAIT_MS, isLookup: true };
    const outcome = await readSlice(this.#context.storage, { ...request, ...query });
    if (!outcome.ok) throw refusalOf(outcome);
    return outcome.value;
  }

  async search(
    partition: Replica,
    { timestamp, timeoutMs = 0 }: TimestampQuery,
    timestampMin: number,
  ): Promise<TimestampedOffset | undefined> {
    const { storage, config } = this.#context;
    const { log } = partition;
    const search = {
      partition: keyOf(partition),
      waitMs: timeoutMs > 0 ? timeoutMs : config().value("remote.list.offsets.request.timeout.ms"),
      startOffset: log.logStartOffset,
      endOffset: log.localStartOffset,
      recordBytesMax: log.config.recordBytesMax,
    };
    const outcome = await (timestamp === "largest"
      ? storage.findLargestTimestamp({ ...search, timestampMin })
      : storage.findByTimestamp({ ...search, timestamp }));
    if (!outcome.ok) throw refusalOf(outcome);
    return outcome.value;
  }

  async estimateTimestamp(partition: Replica, offset: number): Promise<number | undefined> {
    const query = { partition: keyOf(partition), offset, waitMs: PROBE_WAIT_MS };
    const outcome = await this.#context.storage.segmentAt(query);
    if (!outcome.ok) return undefined;
    const { startOffset, endOffset, firstTimestamp, maxTimestamp } = outcome.value;
    if (firstTimestamp < 0) return maxTimestamp;
    const fraction = (offset - startOffset) / Math.max(1, endOffset - 1 - startOffset);
    return Math.round(firstTimestamp + fraction * (maxTimestamp - firstTimestamp));
  }

  close(): void {
    this.#parked.close();
    this.windows.close();
  }
}

function keyOf(partition: Replica): RemotePartition {
  const key = remotePartitionOf(partition);
  assert(key !== undefined, "Only a tiered partition has remote offsets");
  return key;
}
