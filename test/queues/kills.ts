// Produces records for the workers, and kills workers and nodes while they process them.

import {
  BrokerRefused,
  type Cluster,
  DEAD_LETTER_HEADERS,
  headerText,
  unwrap,
} from "@odradek/client";
import { throwIfRefused } from "@odradek/client/internal";
import { FindCoordinator } from "@odradek/protocol/messages/find_coordinator";
import { pause, untilInSync } from "../chaos/settled.ts";
import type { KillableNodes } from "../exactly_once/nodes.ts";
import { NODES } from "../integration/three_nodes.ts";
import type { Workers } from "./workers.ts";
import {
  DEAD_LETTERS,
  DELIVERY_LIMIT,
  GROUP,
  type HistoryFile,
  JOBS,
  kindOf,
  LOCK_MS,
  now,
  PARTITIONS,
} from "./workload.ts";

export interface KillRunOptions {
  readonly kafka: Cluster;
  readonly nodes: KillableNodes;
  readonly history: HistoryFile;
  readonly records: number;
  readonly kills: number;
  readonly log: (line: string) => void;
}

const TARGETS = ["share coordinator", "leader", "share coordinator", "group coordinator"] as const;
const KEY_TYPES = { "group coordinator": 0, "share coordinator": 2 };
const REPLICATED = [JOBS.name, DEAD_LETTERS.name, "__consumer_offsets", "__share_group_state"];
const RECORDS_PER_WRITE = 600;
const WORKERS_PER_KILL = 2;
const PROGRESS_MS_MAX = 240_000;
const POLL_MS = 50;
const LAG_POLL_MS = 500;
/** How long after an election the former leader may still deliver records. */
const ELECTION_MS = 2000;
const TEST = { type: "ok", process: "test" } as const;

export class KillRun {
  readonly #options: KillRunOptions;
  #written = 0;

  constructor(options: KillRunOptions) {
    this.#options = options;
  }

  /** Creates the topics, and configures the group. */
  async prepare(): Promise<void> {
    const { kafka, history } = this.#options;
    const configs = { "errors.deadletterqueue.group.enable": "true" };
    const topics = [
      { name: JOBS.name, partitions: PARTITIONS },
      { name: DEAD_LETTERS.name, configs },
    ];
    for (const one of (await kafka.admin.createTopics(topics)).values()) {
      // A request that timed out on a slow machine has been retried.
      if (one instanceof BrokerRefused && one.error !== "TOPIC_ALREADY_EXISTS") throw one;
    }
    const set = {
      "share.auto.offset.reset": "earliest",
      "share.delivery.count.limit": `${DELIVERY_LIMIT}`,
      "share.record.lock.duration.ms": `${LOCK_MS}`,
      "errors.deadletterqueue.topic.name": DEAD_LETTERS.name,
    };
    const change = { type: "group", name: GROUP, set } as const;
    unwrap((await kafka.admin.alterConfigs([change])).get(change));
    const subscription = { group: GROUP, topic: JOBS.name, deliveryLimit: DELIVERY_LIMIT };
    history.add({ ...TEST, op: "subscribe", ...subscription, deadLetters: true });
  }

  /** Resolves when the group's lag is 0, and the dead letters are in the history. */
  async run(workers: Workers): Promise<void> {
    const { records, kills } = this.#options;
    await this.#until("the workers have started", () => workers.areStarted);
    for (let round = 0; round < kills; round++) await this.#round(workers, round);
    await this.#produce(records);
    await this.#untilDone();
    await this.#readDeadLetters();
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
    await this.#untilDone();
    const what = `${WORKERS_PER_KILL} workers and node ${node} (${target}; leads ${led.length})`;
    const result = `lag 0 after ${Math.round(now() - since)} ms; ${this.#written} records so far`;
    log(`kill ${round + 1} of ${kills}: ${what}; ${result}`);
    await nodes.restart(node);
    for (const topic of REPLICATED) {
      const wanted = { topic, replicas: NODES.length, msMax: PROGRESS_MS_MAX };
      const [problem] = await untilInSync(kafka.admin, wanted);
      if (problem !== undefined) throw new Error(`${topic}: ${problem}`);
    }
    producing = await this.#startLoad(workers, count);
    await this.#electPreferredLeaders();
    await producing.done;
    await this.#untilDone();
  }

  /** Resolves when the workers are busy with the new records. */
  async #startLoad(workers: Workers, count: number): Promise<{ done: Promise<void> }> {
    const goal = workers.completed + count / 4;
    const done = this.#produce(this.#written + count);
    const busy = this.#until("the workers are busy", () => workers.completed >= goal);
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

  async #produce(end: number): Promise<void> {
    const { kafka, history } = this.#options;
    await using producer = kafka.producer({
      deliveryTimeoutMs: PROGRESS_MS_MAX,
      batchBytesMax: 4096,
    });
    const send = async (number: number): Promise<void> => {
      const event = { process: "producer", op: "produce", topic: JOBS.name } as const;
      const record = { value: `${number}`, partition: number % PARTITIONS };
      history.add({ ...event, type: "invoke", value: record.value });
      const { offset } = await producer.send(JOBS, record);
      history.add({ ...event, type: "ok", ...record, offset });
    };
    while (this.#written < end) {
      const length = Math.min(RECORDS_PER_WRITE, end - this.#written);
      await Promise.all(Array.from({ length }, (_, i) => send(this.#written + i)));
      this.#written += length;
    }
  }

  async #untilDone(): Promise<void> {
    const { admin } = this.#options.kafka;
    await this.#until("the group's lag is 0", async () => {
      await pause(LAG_POLL_MS);
      const offsets = await admin.listShareGroupOffsets(GROUP).catch(() => []);
      return offsets.length === PARTITIONS && offsets.every(({ lag }) => lag === 0);
    });
  }

  /** The checker reports the dead letters that are still missing after the wait. */
  async #readDeadLetters(): Promise<void> {
    const { kafka, history, records } = this.#options;
    const all = Array.from({ length: records }, (_, value) => kindOf(value));
    const expected = all.filter((kind) => kind === "poison" || kind === "invalid").length;
    const seen = new Set<string>();
    const read = async (options: object, isEnough: () => boolean): Promise<void> => {
      for await (const batch of kafka.read(DEAD_LETTERS, options)) {
        for (const letter of batch) {
          const [partition = -1, offset = -1, deliveryCount = -1] = HEADERS.map((name) =>
            Number(headerText(letter, name)),
          );
          const place = { group: GROUP, topic: JOBS.name, partition, offset };
          history.add({ ...TEST, op: "archive", ...place, deliveryCount, deadLetter: true });
          seen.add(`${partition} ${offset}`);
        }
        if (isEnough()) return;
      }
    };
    await read({ until: "end" }, () => false);
    if (seen.size >= expected) return;
    await read({ signal: AbortSignal.timeout(4 * LOCK_MS) }, () => seen.size >= expected);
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

  async #until(what: string, isMet: () => boolean | Promise<boolean>): Promise<void> {
    const deadline = now() + PROGRESS_MS_MAX;
    while (!(await isMet())) {
      if (now() > deadline) throw new Error(`Timed out waiting until ${what}`);
      await pause(POLL_MS);
    }
  }
}

const HEADERS = [
  DEAD_LETTER_HEADERS.partition,
  DEAD_LETTER_HEADERS.offset,
  DEAD_LETTER_HEADERS.deliveryCount,
];
