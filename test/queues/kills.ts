// Produces records for the workers, and kills workers and nodes while they process them.

import { type Cluster, unwrap } from "@odradek/client";
import { throwIfRefused } from "@odradek/client/internal";
import { FindCoordinator } from "@odradek/protocol/messages/find_coordinator";
import { untilInSync } from "../harness/health.ts";
import { NODES, type TestCluster } from "../harness/cluster.ts";
import { pause, until } from "../harness/wait.ts";
import { Jobs, PROGRESS_MS_MAX, TEST } from "./jobs.ts";
import type { Workers } from "./workers.ts";
import { DEAD_LETTERS, GROUP, type HistoryFile, JOBS, now, PARTITIONS } from "./workload.ts";

export interface KillRunOptions {
  readonly kafka: Cluster;
  readonly nodes: TestCluster;
  readonly history: HistoryFile;
  readonly records: number;
  readonly kills: number;
  readonly log: (line: string) => void;
}

const TARGETS = ["share coordinator", "leader", "share coordinator", "group coordinator"] as const;
const KEY_TYPES = { "group coordinator": 0, "share coordinator": 2 };
const REPLICATED = [JOBS.name, DEAD_LETTERS.name, "__consumer_offsets", "__share_group_state"];
const WORKERS_PER_KILL = 2;
/** How long after an election the former leader may still deliver records. */
const ELECTION_MS = 2000;

export class KillRun {
  readonly #options: KillRunOptions;
  readonly jobs: Jobs;

  constructor(options: KillRunOptions) {
    this.#options = options;
    this.jobs = new Jobs(options);
  }

  /** Resolves when the group's lag is 0, and the dead letters are in the history. */
  async run(workers: Workers): Promise<void> {
    const { records, kills } = this.#options;
    await until("the workers have started", () => workers.areStarted);
    for (let round = 0; round < kills; round++) await this.#round(workers, round);
    await this.jobs.produce(records);
    await this.jobs.untilDone();
    await this.jobs.readDeadLetters();
  }

  /** The first half of a round's records meets the kill, and the second the node's return. */
  async #round(workers: Workers, round: number): Promise<void> {
    const { kafka, nodes, history, records, kills, log } = this.#options;
    const count = Math.floor(records / kills / 2);
    const target = TARGETS[round % TARGETS.length] as (typeof TARGETS)[number];
    const node = await this.#nodeOf(target, round % PARTITIONS);
    const leaders = await this.#leaders();
    const led = [...leaders.keys()].filter((partition) => leaders[partition] === node);
    let producing = await this.#startLoad(workers, count);
    const since = now();
    workers.kill(WORKERS_PER_KILL);
    await nodes.kill(node);
    for (const partition of led) {
      history.add({ ...TEST, op: "unlock", since, topic: JOBS.name, partition });
    }
    await producing.done;
    await this.jobs.untilDone();
    const what = `${WORKERS_PER_KILL} workers and node ${node} (${target}; leads ${led.length})`;
    const { written } = this.jobs;
    const result = `lag 0 after ${Math.round(now() - since)} ms; ${written} records so far`;
    log(`kill ${round + 1} of ${kills}: ${what}; ${result}`);
    await nodes.start(node);
    for (const topic of REPLICATED) {
      const wanted = { topic, replicas: NODES.length, msMax: PROGRESS_MS_MAX };
      const [problem] = await untilInSync(kafka.admin, wanted);
      if (problem !== undefined) throw new Error(`${topic}: ${problem}`);
    }
    producing = await this.#startLoad(workers, count);
    await this.#electPreferredLeaders();
    await producing.done;
    await this.jobs.untilDone();
  }

  /** Resolves when the workers are busy with the new records. */
  async #startLoad(workers: Workers, count: number): Promise<{ done: Promise<void> }> {
    const goal = workers.completed + count / 4;
    const done = this.jobs.produce(this.jobs.written + count);
    const busy = until("the workers are busy", () => workers.completed >= goal);
    await Promise.race([busy, done.then(() => busy)]);
    return { done };
  }

  async #electPreferredLeaders(): Promise<void> {
    const { kafka, history } = this.#options;
    const [before, since] = [await this.#leaders(), now()];
    await kafka.admin.electLeaders("preferred", "all");
    await pause(ELECTION_MS);
    for (const [partition, leader] of (await this.#leaders()).entries()) {
      if (leader === before[partition]) continue;
      history.add({ ...TEST, op: "unlock", since, topic: JOBS.name, partition });
    }
  }

  async #leaders(): Promise<(number | undefined)[]> {
    const { admin } = this.#options.kafka;
    const { partitions } = unwrap((await admin.describeTopics([JOBS.name])).get(JOBS.name));
    return partitions.map(({ leader }) => leader);
  }

  async #nodeOf(target: (typeof TARGETS)[number], partition: number): Promise<number> {
    const { kafka } = this.#options;
    if (target === "leader") return (await this.#leaders())[partition] as number;
    const find = async (): Promise<number> => {
      const { topicId } = await kafka.topic(JOBS.name);
      const key = target === "group coordinator" ? GROUP : `${GROUP}:${topicId}:${partition}`;
      const draft = { keyType: KEY_TYPES[target], coordinatorKeys: [key] };
      const [found] = (await kafka.ask("any", FindCoordinator, draft)).coordinators;
      throwIfRefused(found?.errorCode ?? -1, found?.errorMessage);
      return found?.nodeId as number;
    };
    return await kafka.persist(find, { timeoutMs: PROGRESS_MS_MAX });
  }
}
