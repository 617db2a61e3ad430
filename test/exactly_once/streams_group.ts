// The instances of the Kafka Streams application in `programs/`, its input and output, and its
// group as the coordinator describes it.

import { existsSync } from "node:fs";
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { reason } from "@odradek/base";
import {
  Admin,
  type Cluster,
  Producer,
  type StreamsGroupDescription,
  type StreamsTasks,
  text,
  topic,
  unwrap,
} from "@odradek/client";
import { FindCoordinator } from "@odradek/protocol/messages/find_coordinator";
import { compileJava, kafkaVersion, QUICK_JAVA } from "../harness/java/kafka.ts";
import { pause } from "../harness/wait.ts";
import { CountedWords } from "./counted_words.ts";
import { mavenClasses } from "../harness/java/maven.ts";
import { RestartedProgram } from "../harness/restarted_program.ts";

export interface StreamsApplicationOptions {
  readonly cluster: Cluster;
  readonly addresses: string;
  /** For the classes and the state directories. */
  readonly folder: string;
  readonly protocol: "classic" | "streams";
}

const SOURCE = fileURLToPath(new URL("programs/WordCounts.java", import.meta.url));
/** The `application.id` in the source. */
const GROUP_ID = "word-counts";
const PARTITIONS = 3;
/** A slow machine must not make a write fail. */
const DELIVERY_MS_MAX = 3_600_000;
const WAIT_MS_MAX = 300_000;
const POLL_MS = 500;

export class StreamsApplication implements AsyncDisposable {
  readonly words: CountedWords;
  readonly #options: StreamsApplicationOptions;
  readonly #classes: string;
  readonly #producer: Producer;
  /** The running instances. The number of each is also the port of its `application.server`. */
  readonly #instances = new Map<number, RestartedProgram>();
  /** All instances, including stopped ones. */
  readonly #programs: RestartedProgram[] = [];
  readonly #failures: string[] = [];
  readonly #closing = new AbortController();

  private constructor(options: StreamsApplicationOptions, classes: string) {
    [this.#options, this.#classes] = [options, classes];
    this.#producer = new Producer(options.cluster, { deliveryTimeoutMs: DELIVERY_MS_MAX });
    this.words = new CountedWords(this.#producer);
  }

  /** Compiles the application, creates its topics and starts to read its output. */
  static async create(options: StreamsApplicationOptions): Promise<StreamsApplication> {
    const { cluster, folder } = options;
    const app = new StreamsApplication(options, await compile(join(folder, "streams")));
    const topics = ["lines", "kinds", "counts"].map((name) => ({ name, partitions: PARTITIONS }));
    for (const outcome of (await new Admin(cluster).createTopics(topics)).values()) unwrap(outcome);
    await app.words.writeKinds();
    void app.#readCounts().catch((error: unknown) => app.#failures.push(reason(error)));
    return app;
  }

  start(instance: number, addresses: string = this.#options.addresses): void {
    const { protocol } = this.#options;
    const java = ["java", ...QUICK_JAVA, "-cp", this.#classes, "WordCounts"];
    const args = [addresses, this.#stateDir(instance), protocol, `127.0.0.1:${instance}`];
    const command = [...java, ...args];
    const program = new RestartedProgram({ name: `instance ${instance}`, command });
    this.#instances.set(instance, program);
    this.#programs.push(program);
  }

  async stop(instance: number, signal: "SIGTERM" | "SIGKILL"): Promise<void> {
    await this.#instances.get(instance)?.stop(signal);
    this.#instances.delete(instance);
  }

  /** Waits until this many counts are reported. Default: those of all lines written so far. */
  async settle(count: number = this.words.expected): Promise<void> {
    await this.words.settle(count, this.#programs);
  }

  problems(): string[] {
    const exits = this.#programs.flatMap(({ failures }) => failures);
    return [...exits, ...this.#failures, ...this.words.problems()];
  }

  async describe(): Promise<StreamsGroupDescription> {
    const described = await new Admin(this.#options.cluster).describeStreamsGroups([GROUP_ID]);
    return unwrap(described.get(GROUP_ID));
  }

  /**
   * Waits until the running instances share all tasks and, if there are several, each stateful task
   * has a standby with local state on another instance. Returns a summary.
   */
  async waitForTasks(): Promise<string> {
    const deadline = Date.now() + WAIT_MS_MAX;
    for (;;) {
      // Requests fail while a node is down or a coordinator loads.
      const group = await this.describe().catch(String);
      const summary = typeof group === "string" ? group : summaryOf(group);
      if (typeof group !== "string" && this.#hasAllTasks(group)) return summary;
      if (Date.now() > deadline) {
        const logs = this.#programs.map(({ name, remarks }) => `${name}:\n${remarks}`).join("\n");
        throw new Error(`The group did not become stable with all tasks: ${summary}\n${logs}`);
      }
      await pause(POLL_MS);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closing.abort();
    await Promise.all(this.#programs.map((program) => program.stop("SIGKILL")));
    await this.#producer.close();
  }

  /** Reads without a group, because a rebalance would make the reader itself repeat records. */
  async #readCounts(): Promise<void> {
    const counts = topic("counts", { key: text, value: text });
    const options = { isolationLevel: "read_committed", signal: this.#closing.signal } as const;
    for await (const batch of this.#options.cluster.read(counts, options)) {
      for (const { key, value } of batch) this.words.take(key ?? "", Number(value));
    }
  }

  #hasAllTasks({ state, subtopologies, members }: StreamsGroupDescription): boolean {
    if (state !== "Stable" || subtopologies === null) return false;
    const partitions = Array.from({ length: PARTITIONS }, (_, i) => i);
    const stateful = subtopologies.filter(({ changelogTopics }) => changelogTopics.length > 0);
    const tasksOf = (some: typeof subtopologies): string =>
      namesOf(some.map(({ subtopologyId }) => ({ subtopologyId, partitions }))).join();
    const all = (kind: "activeTasks" | "standbyTasks"): string =>
      namesOf(members.flatMap(({ assignment }) => assignment[kind])).join();
    const isWorking = ({ endpoint, assignment }: (typeof members)[number]): boolean => {
      const instance = endpoint?.port ?? 0;
      const active = namesOf(assignment.activeTasks);
      const isStandby = (task: string): boolean =>
        !active.includes(task) && existsSync(join(this.#stateDir(instance), GROUP_ID, task));
      const hasStandbys = namesOf(assignment.standbyTasks).every(isStandby);
      return this.#instances.has(instance) && active.length > 0 && hasStandbys;
    };
    return (
      members.length === this.#instances.size &&
      members.every(isWorking) &&
      all("activeTasks") === tasksOf(subtopologies) &&
      all("standbyTasks") === (members.length > 1 ? tasksOf(stateful) : "")
    );
  }

  #stateDir(instance: number): string {
    return join(this.#options.folder, `state-${instance}`);
  }
}

export async function coordinatorOf(cluster: Cluster): Promise<number> {
  const request = { keyType: 0, coordinatorKeys: [GROUP_ID] };
  const [found] = (await cluster.ask("any", FindCoordinator, request)).coordinators;
  if (found?.errorCode === 0) return found.nodeId;
  throw new Error(`FindCoordinator for ${GROUP_ID} failed with error ${found?.errorCode}`);
}

/** Sorted task ids, as Kafka Streams names their state directories. */
function namesOf(tasks: readonly StreamsTasks[]): string[] {
  const names = tasks.flatMap(({ subtopologyId, partitions }) =>
    partitions.map((partition) => `${subtopologyId}_${partition}`),
  );
  return names.sort();
}

function summaryOf({ state, groupEpoch, members }: StreamsGroupDescription): string {
  const tasks = members.map(({ endpoint, assignment: { activeTasks, standbyTasks } }) => {
    const [active, standby] = [activeTasks, standbyTasks].map((some) => namesOf(some).length);
    return `instance ${endpoint?.port} has ${active} active and ${standby} standby tasks`;
  });
  return `${state} at epoch ${groupEpoch}: ${tasks.sort().join("; ")}`;
}

async function compile(folder: string): Promise<string> {
  const version = await kafkaVersion();
  const libraries = await mavenClasses([
    `org.apache.kafka:kafka-streams:${version}`,
    "org.slf4j:slf4j-simple:1.7.36",
  ]);
  const classes = join(folder, "classes");
  await mkdir(classes, { recursive: true });
  await compileJava([SOURCE], libraries, classes);
  return `${classes}:${libraries}`;
}
