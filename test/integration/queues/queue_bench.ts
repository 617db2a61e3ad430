// An embedded broker with the topic `jobs`, and workers whose handlers a test finishes itself.

import {
  type Cluster,
  type Queue,
  type QueueContext,
  type QueueOptions,
  type QueueRunOptions,
  text,
  topic,
  unwrap,
  type Warning,
} from "@odradek/client";
import { type BrokerConfig, startBroker, type TestBroker } from "@odradek/testing";
import { until } from "../../harness/wait.ts";

export const JOBS = topic("jobs", { value: text });
export const GROUP = "workers";

export const SHORT_LOCKS: QueueBenchOptions = {
  group: { "share.record.lock.duration.ms": "1000" },
  config: { "group.share.min.record.lock.duration.ms": 1000 },
};

export function errorOf(running: Promise<unknown>): Promise<Error> {
  return running.then(
    () => Promise.reject(new Error("expected an error")),
    (error: Error) => error,
  );
}

export interface Call extends Omit<PromiseWithResolvers<void>, "promise"> {
  readonly offset: number;
  readonly context: QueueContext;
}

export interface Worker {
  readonly queue: Queue;
  readonly running: Promise<void>;
  readonly calls: readonly Call[];
  /** "offset type", with " failed" if the broker has not confirmed it. */
  readonly acknowledged: readonly string[];
  /** Resolves with the handler's call of that index. */
  call(index: number): Promise<Call>;
}

export interface QueueBenchOptions {
  readonly records?: number;
  readonly group?: Readonly<Record<string, string>>;
  readonly config?: BrokerConfig;
}

export class QueueBench {
  readonly broker: TestBroker;
  readonly kafka: Cluster;
  readonly warnings: Warning[] = [];
  readonly #workers: Worker[] = [];

  private constructor(broker: TestBroker) {
    this.broker = broker;
    this.kafka = broker.connect({
      onWarning: (warning) => this.warnings.push(warning),
      retryBackoff: { initialMs: 5 },
    });
    this.kafka.metrics();
  }

  static async start(options: QueueBenchOptions = {}): Promise<QueueBench> {
    const { records = 1, group = {}, config = {} } = options;
    const bench = new QueueBench(await startBroker({ topics: [JOBS], config }));
    const change = { type: "group", name: GROUP, set: group } as const;
    unwrap((await bench.kafka.admin.alterConfigs([change])).get(change));
    await bench.send(records);
    return bench;
  }

  async send(count: number): Promise<void> {
    await using producer = this.kafka.producer();
    const records = Array.from({ length: count }, () => ({ key: "k", value: "job" }));
    await producer.sendAll(JOBS, records);
  }

  worker(options: QueueRunOptions = {}, queueOptions: QueueOptions = {}): Worker {
    const calls: Call[] = [];
    const acknowledged: string[] = [];
    const queue = this.kafka.queue(GROUP, {
      ...queueOptions,
      onAcknowledgement: ({ offset, type, error }) =>
        acknowledged.push(`${offset} ${type}${error === undefined ? "" : " failed"}`),
    });
    const running = queue.run(
      JOBS,
      ({ offset }, context) =>
        new Promise<void>((resolve, reject) => calls.push({ offset, context, resolve, reject })),
      { ...options, retry: { maxMs: 1, ...options.retry } },
    );
    // A test that expects an error awaits `running`.
    running.catch(() => undefined);
    const call = (index: number): Promise<Call> => until(() => calls[index]);
    const worker = { queue, running, calls, acknowledged, call };
    this.#workers.push(worker);
    return worker;
  }

  /** Until then a worker keeps a job with a short backoff, instead of writing it to a topic. */
  async untilScheduling(): Promise<void> {
    // Only the scheduler sends Fetch requests.
    await until(() => this.counted("requests", "Fetch") > 0);
  }

  /** The sum of a client metric, optionally for one API. */
  counted(name: string, api?: string): number {
    const metric = this.kafka.metrics().find((one) => one.name === `odradek_client_${name}_total`);
    const values = metric?.values.filter(({ labels }) => labels["api"] === api) ?? [];
    return values.reduce((sum, { value }) => sum + value, 0);
  }

  messages(code: Warning["code"]): string[] {
    return this.warnings.filter((one) => one.code === code).map(({ message }) => message);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#workers.map(({ queue }) => queue.close({ drainTimeoutMs: 0 })));
    await this.kafka.close();
    await this.broker.close();
  }
}
