// Overlapping transactions of large records on a tiered topic. Every fifth is aborted.

import type { NewTopic } from "@odradek/client";
import { Batches } from "../../workloads/batches/batches.ts";
import { replicated } from "../../workloads/workload.ts";

export interface TieredSizes {
  readonly segmentBytes: number;
  /** Per partition. */
  readonly localBytes: number;
}

export const TIERED_PARTITIONS = 3;
export const TIERED_PRODUCERS = [{ transactionalId: "a" }, { transactionalId: "b" }];

export function tieredTopic({ segmentBytes, localBytes }: TieredSizes): NewTopic {
  const configs = {
    "remote.storage.enable": "true",
    "local.retention.bytes": `${localBytes}`,
    "segment.bytes": `${segmentBytes}`,
  };
  return replicated({ name: "tiered", partitions: TIERED_PARTITIONS, configs });
}

export function tieredLoad(topic: NewTopic, readMsMax: number): Batches {
  return new Batches({
    name: topic.name,
    topics: [topic],
    producers: TIERED_PRODUCERS,
    records: 8 * TIERED_PARTITIONS,
    valueBytes: 120_000,
    abortOneIn: 5,
    readMsMax,
  });
}
