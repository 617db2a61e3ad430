// The throughput and latency of a cluster during the last hour, from each broker's own samples.

import type { Cluster } from "@odradek/client";
import { readReport } from "@odradek/client/admin/report";
import {
  HISTORY_FILE,
  type HistorySample,
} from "@odradek/protocol/messages/odradek/history_report";
import { ifResponding } from "../snapshot/responding.ts";

export interface HistoryPoint {
  readonly timeMs: number;
  readonly bytesInRate: number;
  readonly bytesOutRate: number;
  readonly produceRate: number;
  /** Quantiles cannot be added, so these are the slowest broker's. Null without requests. */
  readonly produceP50Ms: number | null;
  readonly produceP99Ms: number | null;
}

/** Needs Describe and DescribeConfigs on the cluster. Brokers that are down are left out. */
export async function readHistory(cluster: Cluster): Promise<HistoryPoint[]> {
  const nodes = await cluster.persist(() => cluster.nodes());
  const all = await Promise.all(
    nodes.map(({ id }) => ifResponding(cluster, samplesOf(cluster, id))),
  );
  const byTime = Map.groupBy(
    all.flatMap((samples) => samples ?? []),
    ([timeMs]) => timeMs,
  );
  return Array.from(byTime, ([timeMs, samples]): HistoryPoint => {
    const sum = (at: 1 | 2 | 3): number => samples.reduce((total, one) => total + one[at], 0);
    const slowest = (at: 4 | 5): number | null =>
      sum(3) === 0 ? null : Math.max(...samples.map((one) => one[at]));
    return {
      timeMs,
      bytesInRate: sum(1),
      bytesOutRate: sum(2),
      produceRate: sum(3),
      produceP50Ms: slowest(4),
      produceP99Ms: slowest(5),
    };
  }).sort((a, b) => a.timeMs - b.timeMs);
}

async function samplesOf(cluster: Cluster, node: number): Promise<HistorySample[]> {
  const files = await Array.fromAsync(readReport(await cluster.link({ node }), "history"));
  const bytes = files.find(({ name }) => name === HISTORY_FILE)?.bytes;
  return bytes === undefined ? [] : JSON.parse(new TextDecoder().decode(bytes));
}
