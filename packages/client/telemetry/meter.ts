// Counts what the clients of a cluster do, once metrics are requested. The figures are plain data
// in the form in which prom-client exchanges them, so that the client need not know it.

/** A metric in the format of prom-client's `getMetricsAsJSON`. */
export interface ClientMetric {
  readonly name: string;
  readonly help: string;
  readonly type: "counter" | "gauge";
  readonly aggregator: "sum";
  readonly values: readonly MeteredValue[];
}

export interface MeteredValue {
  readonly value: number;
  readonly labels: Readonly<Record<string, string>>;
}

/** A partition that a group consumer or a table reads. */
export interface ReadPartition {
  readonly topic: string;
  readonly partition: number;
  readonly lag: number | undefined;
}

interface MeteredMember {
  readonly group: string;
  readonly assigned: () => readonly ReadPartition[];
}

/** A counter for each value of one label. */
class Count {
  readonly #values = new Map<string, number>();

  add(label: string, by: number): void {
    this.#values.set(label, (this.#values.get(label) ?? 0) + by);
  }

  values(label: string): MeteredValue[] {
    return [...this.#values].map(([name, value]) => ({ value, labels: { [label]: name } }));
  }
}

/** The counters of events that an operator should know of, by name and help text. */
const CONSUMER_COUNTERS = {
  retried: ["retried_records", "Failed attempts to process a record that were retried"],
  deadLettered: ["dead_letters", "Records written to a dead letter topic"],
  skipped: ["skipped_records", "Records skipped because they could not be deserialized"],
  reset: ["offset_resets", "Positions reset because the log no longer contained them"],
  rejected: ["rejected_records", "Records that a queue has rejected"],
  lastDelivery: ["last_deliveries", "Records that a queue has received for the last time"],
  discarded: ["discarded_records", "Records whose last delivery to a queue has failed"],
  lockLost: ["lost_locks", "Records whose lock a queue lost before their acknowledgement"],
} as const;

export type ConsumerEvent = keyof typeof CONSUMER_COUNTERS;

export class Meter {
  /** Nothing is counted before the first look. */
  isOn = false;
  /** The metrics of packages that build on the client. */
  readonly extensions = new Set<() => ClientMetric[]>();
  readonly #requests = new Count();
  readonly #requestSeconds = new Count();
  readonly #failedRequests = new Count();
  readonly #sentRecords = new Count();
  readonly #sentBytes = new Count();
  readonly #givenUpRecords = new Count();
  readonly #fetchedBytes = new Count();
  readonly #consumerEvents = new Map<string, Count>();
  readonly #transactions = { committed: new Count(), failed: new Count() };
  readonly #members = new Set<MeteredMember>();
  readonly #tables = new Set<MeteredMember["assigned"]>();

  /** Counts a request to a broker that has ended. */
  asked(api: string, ms: number, hasFailed: boolean): void {
    this.#requests.add(api, 1);
    this.#requestSeconds.add(api, ms / 1000);
    if (hasFailed) this.#failedRequests.add(api, 1);
  }

  /** Counts a batch that is in the log, or was sent with acks=0. */
  sent({ topic, recordCount, sentBytes }: MeteredBatch): void {
    if (!this.isOn) return;
    this.#sentRecords.add(topic, recordCount);
    this.#sentBytes.add(topic, sentBytes);
  }

  gaveUp({ topic, recordCount }: MeteredBatch): void {
    if (this.isOn) this.#givenUpRecords.add(topic, recordCount);
  }

  fetched(topic: string, bytes: number): void {
    if (this.isOn) this.#fetchedBytes.add(topic, bytes);
  }

  /** These events are rare, so they are counted even before the first `read`. */
  consumerEvent(event: ConsumerEvent, topic: string): void {
    this.#consumerEvents.getOrInsertComputed(event, () => new Count()).add(topic, 1);
  }

  /** Counts a processor's transaction, even before the first `read`. */
  transactionEnded(group: string, result: "committed" | "failed"): void {
    this.#transactions[result].add(group, 1);
  }

  /** Shows the partitions of a group consumer until the result is disposed. */
  watch(group: string, assigned: MeteredMember["assigned"]): Disposable {
    const member = { group, assigned };
    this.#members.add(member);
    return { [Symbol.dispose]: () => void this.#members.delete(member) };
  }

  /** Shows the partitions of a table until the result is disposed. */
  watchTable(partitions: MeteredMember["assigned"]): Disposable {
    this.#tables.add(partitions);
    return { [Symbol.dispose]: () => void this.#tables.delete(partitions) };
  }

  /** `connections`: those that are open. */
  read(connections: number): ClientMetric[] {
    this.isOn = true;
    const counter = (name: string, help: string, values: MeteredValue[]): ClientMetric =>
      figure("counter", { name: `${name}_total`, help, values });
    const gauge = (name: string, help: string, values: MeteredValue[]): ClientMetric =>
      figure("gauge", { name, help, values });
    return [
      counter("requests", "Requests completed or failed", this.#requests.values("api")),
      counter("request_seconds", "Total request latency", this.#requestSeconds.values("api")),
      counter("failed_requests", "Requests with no response", this.#failedRequests.values("api")),
      gauge("connections", "Open connections to brokers", [{ value: connections, labels: {} }]),
      counter("sent_records", "Records sent successfully", this.#sentRecords.values("topic")),
      counter("sent_bytes", "Bytes in acknowledged batches", this.#sentBytes.values("topic")),
      counter(
        "given_up_records",
        "Records that could not be written",
        this.#givenUpRecords.values("topic"),
      ),
      counter("fetched_bytes", "Bytes in fetched batches", this.#fetchedBytes.values("topic")),
      gauge("lag_records", "Consumer lag in offsets", this.#lags()),
      gauge("table_lag_records", "Offsets that a table has not applied", this.#tableLags()),
      ...Object.entries(CONSUMER_COUNTERS).map(([event, [name, help]]) =>
        counter(name, help, this.#consumerEvents.get(event)?.values("topic") ?? []),
      ),
      counter("processor_transactions", "Transactions of processors", this.#transactionCounts()),
      ...[...this.extensions].flatMap((read) => read()),
    ];
  }

  #transactionCounts(): MeteredValue[] {
    return Object.entries(this.#transactions).flatMap(([result, count]) =>
      count.values("group").map(({ value, labels }) => ({ value, labels: { ...labels, result } })),
    );
  }

  /** Tables of the same topic share a series, which has the highest lag. */
  #tableLags(): MeteredValue[] {
    const lags = new Map<string, MeteredValue>();
    for (const { topic, partition, lag } of [...this.#tables].flatMap((table) => table())) {
      const key = `${topic}-${partition}`;
      if (lag === undefined || lag < (lags.get(key)?.value ?? 0)) continue;
      lags.set(key, { value: lag, labels: { topic, partition: `${partition}` } });
    }
    return [...lags.values()];
  }

  #lags(): MeteredValue[] {
    return [...this.#members].flatMap(({ group, assigned }) =>
      assigned().flatMap(({ topic, partition, lag }) =>
        lag === undefined
          ? []
          : [{ value: lag, labels: { group, topic, partition: `${partition}` } }],
      ),
    );
  }
}

export interface MeteredBatch {
  readonly topic: string;
  readonly recordCount: number;
  readonly sentBytes: number;
}

function figure(
  type: ClientMetric["type"],
  { name, ...rest }: Pick<ClientMetric, "name" | "help" | "values">,
): ClientMetric {
  return { name: `odradek_client_${name}`, type, aggregator: "sum", ...rest };
}
