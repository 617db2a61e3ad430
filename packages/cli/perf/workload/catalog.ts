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

export const WORKLOADS: readonly Workload[] = [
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
