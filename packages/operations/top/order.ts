// The order of the rows of a sample. Pure.

import type { GroupRow } from "../groups/lag_meter.ts";
import type { TrafficRates } from "../traffic/rates.ts";
import type { TopSample } from "./sample.ts";

export const SORT_KEYS = ["rate", "in", "out", "name"] as const;
export type SortKey = (typeof SORT_KEYS)[number];

const byName = new Intl.Collator("en", { numeric: true }).compare;

/**
 * The busiest rows first; equal ones by name. With "rate", groups are sorted by their lag in
 * seconds, since a stuck group has the lowest rate of all.
 */
export function sortedSample(sample: TopSample, key: SortKey): TopSample {
  const sorted = <Row>(
    rows: readonly Row[],
    weightsOf: (row: Row) => readonly (number | null)[],
    nameOf: (row: Row) => string,
  ): Row[] =>
    rows
      .map((row) => ({ row, weights: key === "name" ? [] : weightsOf(row), name: nameOf(row) }))
      .sort((a, b) => heavierFirst(a.weights, b.weights) || byName(a.name, b.name))
      .map(({ row }) => row);
  const traffic = ({ bytesInRate, bytesOutRate, recordsInRate = 0 }: Partial<TrafficRates>) => [
    (key === "out" ? 0 : (bytesInRate ?? 0)) + (key === "in" ? 0 : (bytesOutRate ?? 0)),
    recordsInRate,
  ];
  const lag = ({ lagSeconds, lag, consumeRate }: GroupRow) =>
    key === "out" ? [consumeRate] : [lagSeconds, lag, consumeRate];
  return {
    ...sample,
    brokers: sorted(sample.brokers, traffic, ({ id }) => `${id}`),
    topics: sorted(sample.topics, traffic, ({ topic }) => topic),
    partitions: sorted(sample.partitions, traffic, (one) => `${one.topic}-${one.partition}`),
    groups: sample.groups && sorted(sample.groups, lag, ({ groupId }) => groupId),
    clients: sorted(sample.clients, traffic, ({ clientId }) => clientId),
  };
}

/** Unknown weights are above 0, so that a partition without a leader precedes idle ones. */
function heavierFirst(a: readonly (number | null)[], b: readonly (number | null)[]): number {
  for (const [i, weight] of a.entries()) {
    const difference = (b[i] ?? Number.MIN_VALUE) - (weight ?? Number.MIN_VALUE);
    if (difference !== 0) return difference;
  }
  return 0;
}
