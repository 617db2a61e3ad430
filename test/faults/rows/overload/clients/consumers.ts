// Consumers with the fetch sizes of Java's defaults, which read the same records again and again.

import { setTimeout as sleep } from "node:timers/promises";
import { Fault } from "@odradek/base";
import { Fetch } from "@odradek/protocol/messages/fetch";
import { DEFAULT_MAX_BYTES, ShareConsumer } from "../../../../harness/wire/share_consumers.ts";
import { frameOf, VERSIONS } from "../../../../measure/bench/requests.ts";
import { type Crowd, type CrowdOptions, cyclic, type Target } from "./crowd.ts";
import { RawClient } from "./raw_client.ts";

export interface Consumers {
  /** Stalled consumers send a fetch, and never read its response. */
  readonly kind: "consumers" | "stalled consumers";
  readonly partitionsPerFetch: number;
  /** The fetches of a connection cycle through the offsets below this. */
  readonly offsets: number;
  /** Limits the time for which a consumer processes a response. Default: no limit. */
  readonly pauseMsMax?: number;
}

export interface ShareConsumers {
  readonly kind: "share consumers";
  readonly groups: readonly string[];
}

/** A node may close only connections from this address. */
export const STALLED_ADDRESS = "127.0.0.2";
/** Three nodes and their clients cannot read at full speed on two cores, and serve others too. */
const PROCESSED_BYTES_PER_SECOND = 500_000;
const STALL_MS = 10_000;
const PARTITION_BYTES_MAX = 1 << 20;
const WAIT_MS = 500;
const SHARE_RECORDS_MAX = 500;
/** Exceeds the size of a partition's entry in a response without records. */
const EMPTY_PARTITION_BYTES = 100;

export function consume(crowd: Crowd, options: Consumers & CrowdOptions): Promise<void> {
  return crowd.run(options, async (target, index) => {
    const frames = fetchFrames(options, target, index);
    using client = await RawClient.open(target.address);
    for (let round = index; !crowd.isStopping; round++) {
      const sinceMs = performance.now();
      const { sizeBytes } = await client.request(cyclic(frames, round));
      const hasRecords = sizeBytes > (options.partitionsPerFetch + 1) * EMPTY_PARTITION_BYTES;
      if (hasRecords) crowd.served(sinceMs, sizeBytes);
      const pauseMs = hasRecords ? (1000 * sizeBytes) / PROCESSED_BYTES_PER_SECOND : WAIT_MS;
      await crowd.pause(Math.min(pauseMs, options.pauseMsMax ?? Infinity));
    }
  });
}

export function stall(crowd: Crowd, options: Consumers & CrowdOptions): Promise<void> {
  return crowd.run(options, async (target, index) => {
    using client = await RawClient.open({ ...target.address, localAddress: STALLED_ADDRESS });
    client.stopReading();
    client.sendPart(cyclic(fetchFrames(options, target, index), index));
    crowd.served(performance.now(), 0);
    await crowd.pause(Math.min(STALL_MS, options.pauseMsMax ?? Infinity));
  });
}

export function consumeShared(crowd: Crowd, options: ShareConsumers & CrowdOptions): Promise<void> {
  return crowd.run(options, async (target, index) => {
    const assignment = { ...target, topicId: options.topicId };
    const consumer = await ShareConsumer.connect(assignment, cyclic(options.groups, index));
    try {
      while (!crowd.isStopping) {
        const sinceMs = performance.now();
        await consumer.fetch(SHARE_RECORDS_MAX, WAIT_MS);
        if (consumer.heldCount > 0) crowd.served(sinceMs, 0);
      }
    } catch (error) {
      if (error instanceof Fault) throw error;
      // An error code ends the share session, and a consumer then begins another.
      await sleep(WAIT_MS);
    } finally {
      consumer.close();
    }
  });
}

function fetchFrames(
  { topicId, partitionsPerFetch, offsets }: Consumers & CrowdOptions,
  target: Target,
  index: number,
): Uint8Array[] {
  return Array.from({ length: offsets }, (_, offset) => {
    const partitions = Array.from({ length: partitionsPerFetch }, (_, i) => ({
      partition: cyclic(target.partitions, index * partitionsPerFetch + i),
      fetchOffset: BigInt(offset),
      partitionMaxBytes: PARTITION_BYTES_MAX,
    }));
    const request = {
      maxWaitMs: WAIT_MS,
      minBytes: 1,
      maxBytes: DEFAULT_MAX_BYTES,
      topics: [{ topicId, partitions }],
      forgottenTopicsData: [],
    };
    return frameOf(Fetch, VERSIONS.fetch, Fetch.request.encode(request, VERSIONS.fetch));
  });
}
