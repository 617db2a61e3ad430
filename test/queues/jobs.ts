// The share group's topics and configuration, the records that it processes, and its dead letters.

import {
  BrokerRefused,
  type Cluster,
  DEAD_LETTER_HEADERS,
  headerText,
  unwrap,
} from "@odradek/client";
import { pause, until } from "../harness/wait.ts";
import {
  DEAD_LETTERS,
  DELIVERY_LIMIT,
  GROUP,
  type HistoryFile,
  JOBS,
  kindOf,
  LOCK_MS,
  PARTITIONS,
} from "./workload.ts";

export interface JobsOptions {
  readonly kafka: Cluster;
  readonly history: HistoryFile;
}

export const PROGRESS_MS_MAX = 240_000;
/** The common fields of events that the driver records. */
export const TEST = { type: "ok", process: "test" } as const;
const RECORDS_PER_WRITE = 600;
const LAG_POLL_MS = 500;
const HEADERS = [
  DEAD_LETTER_HEADERS.partition,
  DEAD_LETTER_HEADERS.offset,
  DEAD_LETTER_HEADERS.deliveryCount,
];

export class Jobs {
  readonly #options: JobsOptions;
  #written = 0;

  constructor(options: JobsOptions) {
    this.#options = options;
  }

  get written(): number {
    return this.#written;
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

  /** Produces records until `end` have been written in total. */
  async produce(end: number): Promise<void> {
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

  async untilDone(): Promise<void> {
    const { admin } = this.#options.kafka;
    await until("the group's lag is 0", async () => {
      await pause(LAG_POLL_MS);
      const offsets = await admin.listShareGroupOffsets(GROUP).catch(() => []);
      return offsets.length === PARTITIONS && offsets.every(({ lag }) => lag === 0);
    });
  }

  /** The checker reports the dead letters that are still missing after the wait. */
  async readDeadLetters(): Promise<void> {
    const { kafka, history } = this.#options;
    const all = Array.from({ length: this.#written }, (_, value) => kindOf(value));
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
}
