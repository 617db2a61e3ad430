// Rates of records and bytes, and their sums.

import type { TopicPartition } from "@odradek/base";
import type { ClientTraffic } from "@odradek/protocol/messages/odradek/traffic_report";

/** Per second; null if unknown. Bytes are those from producers and to consumers. */
export interface TrafficRates {
  readonly recordsInRate: number | null;
  readonly bytesInRate: number | null;
  readonly bytesOutRate: number | null;
}

export interface PartitionRates extends TopicPartition, TrafficRates {}

/** What was measured on one broker. */
export interface BrokerReading {
  readonly source: "counters" | "offsets";
  readonly partitions: readonly PartitionRates[];
  readonly clients: readonly ClientTraffic[];
  readonly sizeBytes: number | null;
  readonly connections: number | null;
}

/** Sums what is known. A sum is null if it has terms and none of them is known. */
export function sumOfRates(all: readonly TrafficRates[]): TrafficRates {
  const sum = (name: keyof TrafficRates): number | null =>
    all.length > 0 && all.every((one) => one[name] === null)
      ? null
      : all.reduce((total, one) => total + (one[name] ?? 0), 0);
  return {
    recordsInRate: sum("recordsInRate"),
    bytesInRate: sum("bytesInRate"),
    bytesOutRate: sum("bytesOutRate"),
  };
}
