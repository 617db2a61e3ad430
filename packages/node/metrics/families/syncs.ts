// Metrics of what the disks take: how long syncs last, by directory, and what the process reads and
// writes.

import { readFileSync } from "node:fs";
import { bucketEndMs, countOf, quantileMs } from "@odradek/network";
import { type Family, gauge, type Sample } from "../family.ts";
import type { Windows } from "../window.ts";
import { histogram } from "./requests.ts";

const QUANTILES = ["0.50", "0.75", "0.95", "0.98", "0.99", "0.999"] as const;

/** `syncs`: how long they took, by directory; see `durations.ts`. */
export function syncFamilies(
  syncs: ReadonlyMap<string, Float64Array>,
  windows: Windows,
  nowMs: number,
): Family[] {
  const all = [...syncs.values()].reduce(sumOf, new Float64Array(0));
  const recent = windows.recent(new Map([["syncs", all]]), nowMs).get("syncs") ?? all;
  return [
    {
      name: "odradek_fsync_duration_seconds",
      help: "Duration of file syncs, including queue time.",
      type: "histogram",
      samples: [...syncs].flatMap(([dir, buckets]) =>
        histogram({ dir }, { buckets, ms: msOf(buckets) })
      ),
    },
    {
      name: "kafka_log_logflushstats_logflushrateandtimems",
      help: "Duration of file syncs in ms, over the last one to two minutes.",
      type: "summary",
      samples: [
        ...(countOf(recent) === 0 ? [] : QUANTILES).map((quantile): Sample => ({
          labels: { quantile },
          value: quantileMs(recent, Number(quantile)),
        })),
        { value: countOf(all), suffix: "_count" },
      ],
    },
  ];
}

function sumOf(one: Float64Array, other: Float64Array): Float64Array {
  return other.map((count, i) => count + (one[i] ?? 0));
}

/** All together, as near as buckets tell. */
function msOf(buckets: Float64Array): number {
  return buckets.reduce((sum, count, i) => count === 0 ? sum : sum + count * bucketEndMs(i), 0);
}

/** The bytes that the process has read and written; empty where the system does not count them. */
export function diskFamilies(): Family[] {
  let text: string;
  try {
    // It needs no disk, whereas a hung one can occupy all threads of the pool.
    text = readFileSync("/proc/self/io", "utf8");
  } catch {
    return [];
  }
  const bytesOf = (name: string): number =>
    Number(new RegExp(`^${name}: (\\d+)$`, "m").exec(text)?.[1]);
  if (text === "") return [];
  return [
    gauge(
      "kafka_server_kafkaserver_linux_disk_read_bytes",
      "Bytes that this process has read from disks.",
      bytesOf("read_bytes"),
    ),
    gauge(
      "kafka_server_kafkaserver_linux_disk_write_bytes",
      "Bytes that this process has written to disks.",
      bytesOf("write_bytes"),
    ),
  ];
}
