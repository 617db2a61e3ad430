// The scrapes of a cluster in a form that two clusters can share.

/** Values by `name{label=value,…}`, with sorted labels. The label `node` is added. */
export type Snapshot = Record<string, number>;

/** kafka_exporter's names. They are summed over the nodes, which exposes a duplicate. */
const CLUSTER_WIDE = /^kafka_(topic_|consumergroup_|brokers|broker_info)/;
/** Any node can win the election, so these are summed too. */
const BY_ELECTION = /^kafka_server_raft|activecontrollercount/;
/** Labels that name a thread, a port or a temporary folder. Their series are summed. */
const LOCAL_LABELS = ["networkProcessor", "address", "logDirectory"];
const COUNTER = /(_total|timems_count|requestbytes_count)$/;

export function seriesKey(name: string, labels: Readonly<Record<string, unknown>>): string {
  const pairs = Object.entries(labels).filter(([key, value]) => {
    return value !== "" && !LOCAL_LABELS.includes(key);
  });
  return `${name}{${pairs.map((pair) => pair.join("=")).sort()}}`;
}

export function nameOf(series: string): string {
  return series.slice(0, series.indexOf("{"));
}

export function isCounter(series: string): boolean {
  return COUNTER.test(nameOf(series));
}

/** `pages`: the text of each node's metrics. Of each summary, only one quantile is kept. */
export function snapshotOf(pages: ReadonlyMap<number, string>): Snapshot {
  const snapshot: Snapshot = {};
  for (const [node, page] of pages) {
    for (const [, name = "", text = "", value] of page.matchAll(/^(kafka_\w+)(\{.*\})? (\S+)$/gm)) {
      const pairs = text.matchAll(/(\w+)="((?:[^"\\]|\\.)*)"/g).map((match) => match.slice(1));
      const labels: Record<string, string> = Object.fromEntries(pairs);
      if (!Number.isFinite(Number(value)) || (labels["quantile"] ?? "0.99") !== "0.99") continue;
      const isSummed = CLUSTER_WIDE.test(name) || (BY_ELECTION.test(name) && !COUNTER.test(name));
      const key = seriesKey(name, isSummed ? labels : { ...labels, node });
      snapshot[key] = (snapshot[key] ?? 0) + Number(value);
    }
  }
  return snapshot;
}

/** Counts from `baseline` on, because the setup of a cluster takes a varying number of retries. */
export function since(baseline: Snapshot, snapshot: Snapshot): Snapshot {
  return Object.fromEntries(
    Object.entries(snapshot).map(([series, value]) => [
      series,
      isCounter(series) ? value - (baseline[series] ?? 0) : value,
    ]),
  );
}
