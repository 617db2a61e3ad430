// Clients that read the tiered topics from their first record: a consumer and a share group.

import { Fault, reason, sleep } from "@odradek/base";
import {
  type Cluster,
  Consumer,
  type ConsumerRecord,
  OFFSET_TIMES,
  topic as rawTopic,
  unwrap,
} from "@odradek/client";
import { ShareConsumer } from "@odradek/client/queue/share_consumer";
import {
  checkNotReset,
  checkStart,
  ShareDeliveries,
  textOf,
} from "../../checkers/tiering/tiered_reads.ts";
import { between, oneOf } from "../../workload/chances.ts";
import { Reader } from "../clients/consumers.ts";
import { anyRack, clusterOf, rest } from "../surroundings.ts";
import { lasting, retry, type TieringContext } from "./context.ts";

const SHARE_GROUP = "sharers";
const SHARE_CONFIGS = {
  "share.auto.offset.reset": "earliest",
  "share.isolation.level": "read_committed",
  "share.delivery.count.limit": "10",
};
/** The time in which the share group must finish its backlog after the faults. */
const DRAIN_MS = 60_000;
const POLL_MS = 500;

/** The history checks the records, as it does those of the other consumers. */
export async function readBacklogs(context: TieringContext): Promise<void> {
  const { world, tieredTopics } = context;
  const random = world.chance();
  const cluster = clusterOf(world, "backlog");
  for (let session = 1; await rest(context, between(random, 1000, 15_000)); session++) {
    const topics = context.topics.filter(({ name }) => tieredTopics.includes(name));
    if (topics.length === 0) continue;
    const { name: topic, partitions } = oneOf(random, topics);
    const partition = random.below(partitions);
    const name = `${topic}-${partition}`;
    const offset = context.firstOffset(name);
    const isolation = oneOf(random, ["read_uncommitted", "read_committed"] as const);
    const reader = new Reader(`backlog.${session}`, context, { isolation });
    const consumer = new Consumer(cluster, {
      isolationLevel: isolation,
      partitionBytesMax: oneOf(random, [500, 1 << 20]),
      rack: anyRack(random),
      maxWaitMs: 2000,
      reset: "fail",
    });
    try {
      const query = { topic, partition, timestamp: OFFSET_TIMES.earliest };
      const start = (await cluster.admin.listOffsets([query])).get(query);
      checkStart(world, name, { earliest: unwrap(start).offset, retained: offset });
      const signal = lasting(context, between(random, 2000, 15_000));
      for await (const record of consumer.consume({ topic, partition, offset, signal })) {
        reader.read(record);
      }
    } catch (error) {
      world.transcript.note("backlog", "failed", reason(error));
      checkNotReset(world, name, error);
    }
  }
  cluster.close();
}

/** Its one member is mostly absent, so the group's backlog leaves the disks. */
export class ShareReader {
  readonly #context: TieringContext;
  readonly #deliveries: ShareDeliveries;
  readonly #cluster: Cluster;

  constructor(context: TieringContext) {
    this.#context = context;
    this.#deliveries = new ShareDeliveries(context.world);
    this.#cluster = clusterOf(context.world, "sharer");
  }

  async run(): Promise<void> {
    const context = this.#context;
    const random = context.world.chance();
    const change = { type: "group", name: SHARE_GROUP, set: SHARE_CONFIGS } as const;
    await retry(context, () => context.admin.alterConfigs([change]));
    while (await rest(context, between(random, 20_000, 80_000))) {
      await this.#consume(lasting(context, between(random, 5000, 15_000))).catch((error) => {
        // A flipped bit stops the member until it is repaired. `finish` checks that none is lost.
        if (!(error instanceof Fault && error.kind === "corrupt")) throw error;
        context.world.transcript.note("sharer", "failed", reason(error));
      });
    }
  }

  /** The group must receive exactly the records that a read_committed consumer does. */
  async finish(): Promise<void> {
    if (this.#topics.length === 0) return;
    const { clock } = this.#context.world;
    const consumer = new Consumer(this.#cluster, { isolationLevel: "read_committed" });
    const all = consumer.consume({ topic: this.#topics, offset: "earliest", until: "end" });
    const committed = await Array.fromAsync(all, describe);
    const done = new AbortController();
    const consuming = this.#consume(done.signal);
    for (let ms = 0; ms < DRAIN_MS && !this.#deliveries.hasAll(committed); ms += POLL_MS) {
      await sleep(clock, POLL_MS);
    }
    this.#deliveries.check(committed);
    done.abort();
    await consuming;
  }

  get #topics(): string[] {
    const { topics, tieredTopics } = this.#context;
    return topics.map(({ name }) => name).filter((name) => tieredTopics.includes(name));
  }

  async #consume(signal: AbortSignal): Promise<void> {
    const topics = this.#topics.map((name) => rawTopic(name));
    const handle = (record: Delivered): void => {
      this.#context.coverage.count("share deliveries");
      this.#deliveries.add(describe(record));
    };
    const options = { concurrency: 64, signal };
    const consumer = new ShareConsumer(this.#cluster, SHARE_GROUP);
    if (topics.length > 0) await consumer.run(topics, handle, options);
  }
}

type Delivered = Pick<ConsumerRecord, "topic" | "partition" | "offset" | "value">;

function describe({ topic, partition, offset, value }: Delivered): string {
  return `${topic}-${partition} ${offset} (${textOf({ value })})`;
}
