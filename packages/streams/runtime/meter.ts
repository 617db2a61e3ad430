// Adds the metrics of a cluster's instances to `Cluster.metrics`.

import type { ClientMetric, Cluster, MeteredValue } from "@odradek/client";

const METRICS = {
  processed_records_total: "Input records whose processing is committed",
  dropped_records_total: "Records dropped by a window, join or table",
  restored_records_total: "Changelog records applied to local stores",
  state_mismatches_total: "Differences between state and its commit, changelog or topology",
  time_anomalies_total: "Future timestamps that stream time ignored, and skips of periodic timers",
  stream_time_seconds: "The stream time of a task, since the Unix epoch",
  time_held_seconds: "How long a task has waited without progress, and for what",
  tasks: "Assigned tasks",
  changelog_lag_records: "Changelog offsets that restoring and standby tasks have not applied",
  state_memory_bytes: "Approximate memory of stores, or of their caches",
} as const;

export interface StreamsSample extends MeteredValue {
  readonly name: keyof typeof METRICS;
}

const meters = new WeakMap<Cluster, StreamsMeter>();

export class StreamsMeter {
  /** One function per running instance. */
  readonly gauges = new Set<() => StreamsSample[]>();
  readonly #counters = new Map<string, StreamsSample>();

  static of(cluster: Cluster): StreamsMeter {
    const meter = meters.getOrInsertComputed(cluster, () => new StreamsMeter());
    cluster.meter.extensions.add(meter.#read);
    return meter;
  }

  count(name: StreamsSample["name"], labels: StreamsSample["labels"], value = 1): void {
    addSample(this.#counters, { name, labels, value });
  }

  readonly #read = (): ClientMetric[] => {
    const series = new Map(this.#counters);
    for (const read of this.gauges) for (const sample of read()) addSample(series, sample);
    const byName = Map.groupBy(series.values(), ({ name }): string => name);
    return Object.entries(METRICS).map(([name, help]) => ({
      name: `odradek_streams_${name}`,
      help,
      type: name.endsWith("_total") ? "counter" : "gauge",
      aggregator: "sum",
      values: (byName.get(name) ?? []).map(({ value, labels }) => ({ value, labels })),
    }));
  };
}

function addSample(series: Map<string, StreamsSample>, sample: StreamsSample): void {
  const id = `${sample.name} ${Object.values(sample.labels)}`;
  series.set(id, { ...sample, value: sample.value + (series.get(id)?.value ?? 0) });
}
