// Sends jobs, and kills workers and nodes while they run.

import type { Cluster } from "@odradek/client";
import { throwIfRefused } from "@odradek/client/internal";
import { FindCoordinator } from "@odradek/protocol/messages/find_coordinator";
import { NODES, type TestCluster } from "../harness/cluster.ts";
import { untilInSync } from "../harness/health.ts";
import { until } from "../harness/wait.ts";
import { type Jobs, PROGRESS_MS_MAX } from "./jobs.ts";
import type { JobHistory } from "./judge.ts";
import type { Workers } from "./workers.ts";
import { GROUP, JOBS, NAMES } from "./workload.ts";

export interface KillRunOptions {
  readonly kafka: Cluster;
  readonly nodes: TestCluster;
  readonly jobs: Jobs;
  readonly workers: Workers;
  readonly records: number;
  readonly kills: number;
}

const TARGETS = [
  "share coordinator",
  "job topic's leader",
  "scheduler's coordinator",
  "due topic's leader",
  "group coordinator",
] as const;
const REPLICATED = [
  ...[JOBS.name, NAMES.delayed, NAMES.due, NAMES.deadLetters],
  ...["__consumer_offsets", "__share_group_state"],
];
const WORKERS_PER_KILL = 2;

export class KillRun {
  readonly #options: KillRunOptions;

  constructor(options: KillRunOptions) {
    this.#options = options;
  }

  async run(): Promise<JobHistory> {
    const { jobs, workers, records, kills } = this.#options;
    for (let round = 0; round < kills; round++) await this.#round(round);
    await jobs.produce(records);
    return await jobs.finish(workers.events, kills > 0);
  }

  /** The first half of a round's jobs meets the kill, and the second a planned leader change. */
  async #round(round: number): Promise<void> {
    const { kafka, nodes, workers, records, kills } = this.#options;
    const count = Math.floor(records / kills / 2);
    const target = TARGETS[round % TARGETS.length] as (typeof TARGETS)[number];
    let producing = await this.#startLoad(count);
    const node = await kafka.persist(() => this.#nodeOf(target), { timeoutMs: PROGRESS_MS_MAX });
    workers.kill(WORKERS_PER_KILL);
    await nodes.kill(node);
    console.log(`kill ${round + 1} of ${kills}: two workers and node ${node}, the ${target}`);
    await producing.done;
    await nodes.start(node);
    for (const topic of REPLICATED) {
      const wanted = { topic, replicas: NODES.length, msMax: PROGRESS_MS_MAX };
      const [problem] = await untilInSync(kafka.admin, wanted);
      if (problem !== undefined) throw new Error(`${topic}: ${problem}`);
    }
    producing = await this.#startLoad(count);
    await kafka.admin.electLeaders("preferred", "all");
    await producing.done;
  }

  /** Resolves when the workers are busy with the new jobs. */
  async #startLoad(count: number): Promise<{ done: Promise<void> }> {
    const { jobs, workers } = this.#options;
    const { events } = workers;
    const goal = events.length + count / 2;
    const done = jobs.produce(jobs.written + count);
    const busy = until("the workers are busy", () => events.length >= goal);
    await Promise.race([busy, done.then(() => busy)]);
    return { done };
  }

  async #nodeOf(target: (typeof TARGETS)[number]): Promise<number> {
    const { kafka } = this.#options;
    await kafka.refresh();
    const { topicId, partitions } = await kafka.topic(
      target === "due topic's leader" ? NAMES.due : JOBS.name,
    );
    if (target.endsWith("leader")) return partitions[0]?.leader ?? 1;
    const group = target === "group coordinator" ? GROUP : NAMES.scheduler;
    const draft =
      target === "share coordinator"
        ? { keyType: 2, coordinatorKeys: [`${GROUP}:${topicId}:0`] }
        : { keyType: 0, coordinatorKeys: [group] };
    const [found] = (await kafka.ask("any", FindCoordinator, draft)).coordinators;
    throwIfRefused(found?.errorCode ?? -1, found?.errorMessage);
    return found?.nodeId as number;
  }
}
