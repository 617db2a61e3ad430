// The applications that run during a migration: the soak test's group, transactions and compacted
// topic, the workers of a share group, and a Kafka Streams application in a streams group.

import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { reason } from "@odradek/base";
import { type Cluster, unwrap } from "@odradek/client";
import { SHARE_VERSION, STREAMS_VERSION } from "@odradek/metadata/features";
import { StreamsApplication } from "../exactly_once/streams_group.ts";
import { Jobs, TEST } from "../queues/jobs.ts";
import { judge } from "../queues/judge.ts";
import { Workers } from "../queues/workers.ts";
import { HistoryFile, JOBS, now } from "../queues/workload.ts";
import { COMPACTED_TOPIC, runCompacted } from "../soak/load/compacted.ts";
import { GROUP_TOPIC, runGroup } from "../soak/load/group.ts";
import { runTransactions, TRANSACTIONS_TOPIC } from "../soak/load/transactions.ts";
import type { Soak } from "../soak/soak.ts";

export interface LoadOptions {
  readonly soak: Soak;
  readonly cluster: Cluster;
  readonly folder: string;
}

const TRANSACTION_INTERVAL_MS = 500;
const JOBS_PER_SECOND = 10;
const LINES_PER_STEP = 5;
const LINES_INTERVAL_MS = 2000;
const WORKERS = 2;
/** The share group needs dead-letter topics. */
const SHARE_LEVEL = 2;

export class MigrationLoad implements AsyncDisposable {
  /** Records that compaction has removed; known after `finish`. */
  compacted = 0;
  readonly #options: LoadOptions;
  readonly #resources = new AsyncDisposableStack();
  readonly #parts: Promise<void>[] = [];
  /** By application: a count that grows while it works. */
  readonly #counters = new Map<string, () => number>();
  #queueHistory: HistoryFile | undefined;

  constructor(options: LoadOptions) {
    this.#options = options;
  }

  async start(): Promise<void> {
    const { soak, cluster } = this.#options;
    const topics = [GROUP_TOPIC, TRANSACTIONS_TOPIC, COMPACTED_TOPIC].map((topic) => {
      return { ...topic, configs: { ...topic.configs, "segment.ms": "15000" } };
    });
    for (const outcome of (await cluster.admin.createTopics(topics)).values()) unwrap(outcome);
    const { finalizedFeatures } = await cluster.admin.apiVersions();
    if ((finalizedFeatures.get(STREAMS_VERSION) ?? 0) >= 1) await this.#startStreams();
    else soak.log(`no streams group: the cluster has no ${STREAMS_VERSION}=1`);
    if ((finalizedFeatures.get(SHARE_VERSION) ?? 0) >= SHARE_LEVEL) await this.#startQueue();
    else soak.log(`no share group: the cluster has no ${SHARE_VERSION}=${SHARE_LEVEL}`);
    this.#counters.set("writes", () => soak.timeline.acknowledgedCount);
    this.#counters.set("transactions", () => soak.totals.transactions);
    this.#run("consumer group", () => runGroup(soak));
    this.#run("transactions", () => runTransactions(soak, TRANSACTION_INTERVAL_MS));
    this.#run("compacted topic", async () => {
      this.compacted = await runCompacted(soak);
    });
  }

  counts(): Map<string, number> {
    return new Map([...this.#counters].map(([name, count]) => [name, count()]));
  }

  /** Runs an action that moves partition leaders, which releases the share group's locks. */
  async movingLeaders(action: () => Promise<void>): Promise<void> {
    const since = now();
    await action();
    this.#queueHistory?.add({ ...TEST, op: "unlock", since, topic: JOBS.name });
  }

  /** Stops the input, and waits for the final checks. Problems go to the soak. */
  async finish(): Promise<void> {
    this.#options.soak.stop();
    await Promise.all(this.#parts);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#options.soak.stop();
    await this.#resources.disposeAsync();
  }

  async #startQueue(): Promise<void> {
    const { soak, cluster: kafka } = this.#options;
    const folder = join(this.#options.folder, "queue");
    await mkdir(folder);
    const history = this.#resources.use(new HistoryFile(join(folder, "test.jsonl")));
    this.#queueHistory = history;
    const jobs = new Jobs({ kafka, history });
    await jobs.prepare();
    const workers = new Workers({ count: WORKERS, addresses: soak.addresses, folder, history });
    this.#resources.defer(() => workers.stop());
    this.#counters.set("share group records", () => workers.completed);
    this.#run("share group", async () => {
      await this.#repeat("share group", 1000, () => jobs.produce(jobs.written + JOBS_PER_SECOND));
      await jobs.untilDone();
      await jobs.readDeadLetters();
      await workers.stop();
      const problems = [...workers.failures, ...(await judge(folder, jobs.written))];
      for (const problem of problems) soak.fail(`share group: ${problem}`);
    });
  }

  async #startStreams(): Promise<void> {
    const { soak, cluster, folder } = this.#options;
    const options = { cluster, folder, addresses: soak.addresses };
    const app = await StreamsApplication.create({ ...options, protocol: "streams" });
    this.#resources.use(app).start(1);
    const { words } = app;
    this.#counters.set("streams counts", () => words.told);
    this.#run("streams group", async () => {
      await this.#repeat("streams", LINES_INTERVAL_MS, () => words.writeLines(LINES_PER_STEP));
      await app.settle();
      for (const problem of app.problems()) soak.fail(`streams group: ${problem}`);
      await app.stop(1, "SIGKILL");
    });
  }

  /** Unlike in a soak, a failed step is a problem. */
  async #repeat(name: string, intervalMs: number, step: () => Promise<void>): Promise<void> {
    const { soak } = this.#options;
    await soak.repeat(name, intervalMs, () =>
      step().catch((error: unknown) => soak.fail(`${name}: ${reason(error)}`)),
    );
  }

  #run(name: string, part: () => Promise<void>): void {
    const { soak } = this.#options;
    this.#parts.push(part().catch((error: unknown) => soak.fail(`${name}: ${reason(error)}`)));
  }
}
