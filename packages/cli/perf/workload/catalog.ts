// The standard workloads. BENCHMARKS.md describes them.

import type { CodecName } from "@odradek/client";

export interface Workload {
  readonly name: string;
  readonly topics: number;
  /** Partitions per topic. */
  readonly partitions: number;
  /** Producers in total, spread evenly over the topics. */
  readonly producers: number;
  /** Consumer groups per topic. */
  readonly groups: number;
  /** Members per group. */
  readonly members: number;
  readonly recordBytes: number;
  /** Records per second of all producers together; Infinity for no limit. */
  readonly rate: number;
  readonly lingerMs: number;
  readonly compression: CodecName;
  /** Another consumer reads old records, and the measurement lasts until it has finished. */
  readonly hasBacklog: boolean;
  /** Producers write in transactions of this length, and consumers use read_committed. */
  readonly transactionMs?: number;
  /** Consumers commit their offsets after every batch. */
  readonly commitsEachBatch?: boolean;
  readonly topicConfigs?: Readonly<Record<string, string>>;
}

const BASE = {
  topics: 1,
  partitions: 6,
  producers: 2,
  groups: 1,
  members: 2,
  recordBytes: 500,
  lingerMs: 5,
  compression: "none",
  hasBacklog: false,
} as const;
const STREAM = { ...BASE, partitions: 100, producers: 4, members: 4, recordBytes: 1024 };
const SMALL = { ...BASE, producers: 4 };
const BATCHED = { ...BASE, lingerMs: 20 };

/** What `--workload all` selects. More would need other permissions and limits of its users. */
export const BASIC_WORKLOADS: readonly Workload[] = [
  { ...STREAM, name: "stream", rate: 5000 },
  { ...BASE, name: "services", rate: 1500, topics: 30, producers: 120, recordBytes: 300 },
  { ...BASE, name: "fan-out", rate: 2000, groups: 10, members: 1 },
  { ...BASE, name: "lz4", rate: 40_000, lingerMs: 20, compression: "lz4" },
  { ...BASE, name: "zstd", rate: 20_000, lingerMs: 20, compression: "zstd" },
  { ...SMALL, name: "zstd-small", rate: 10_000, partitions: 30, compression: "zstd" },
  { ...SMALL, name: "gzip-small", rate: 4000, partitions: 12, lingerMs: 10, compression: "gzip" },
  { ...BASE, name: "backlog", rate: 2000, recordBytes: 1024, lingerMs: 1, hasBacklog: true },
  { ...BASE, name: "flood", rate: Number.POSITIVE_INFINITY, partitions: 12, recordBytes: 4096 },
];

export const WORKLOADS: readonly Workload[] = [
  ...BASIC_WORKLOADS,
  { ...BASE, name: "transactions", rate: 4000, partitions: 12, producers: 16, transactionMs: 100 },
  {
    ...BASE,
    name: "commits",
    rate: 1000,
    topics: 10,
    producers: 10,
    recordBytes: 300,
    lingerMs: 1,
    commitsEachBatch: true,
  },
  {
    ...BATCHED,
    name: "compacted",
    rate: 40_000,
    partitions: 4,
    recordBytes: 200,
    compression: "lz4",
    topicConfigs: {
      "cleanup.policy": "compact",
      "segment.bytes": "8000000",
      "min.compaction.lag.ms": "5000",
      "min.cleanable.dirty.ratio": "0.2",
    },
  },
  { ...BATCHED, name: "recompress", rate: 20_000, topicConfigs: { "compression.type": "zstd" } },
  { ...BATCHED, name: "tiny", rate: 200_000, recordBytes: 40, compression: "snappy" },
  { ...BASE, name: "large", rate: 80, groups: 3, members: 1, recordBytes: 500_000, lingerMs: 1 },
  { ...SMALL, name: "wide", rate: 3000, partitions: 3000, members: 4, lingerMs: 10 },
  { ...STREAM, name: "flushed", rate: 1500, topicConfigs: { "flush.messages": "1" } },
];
