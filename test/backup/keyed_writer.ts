// Writes, overwrites and deletes keys of a compacted topic, and remembers every record.

import { type Cluster, type Producer, topic } from "@odradek/client";
import { pause, until } from "../harness/wait.ts";

interface KeyedRecord {
  readonly offset: number;
  readonly key: string | null;
  readonly value: unknown;
}

export const KEYED_TOPIC = {
  name: "keyed",
  partitions: 1,
  configs: {
    "cleanup.policy": "compact",
    "segment.ms": "500",
    "delete.retention.ms": "500",
    "min.cleanable.dirty.ratio": "0.01",
  },
};

export class KeyedWriter {
  /** By offset. */
  readonly written: KeyedRecord[] = [];
  readonly #cluster: Cluster;
  readonly #producer: Producer;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.#producer = cluster.producer();
  }

  async run(signal: AbortSignal): Promise<void> {
    for (let n = 0; !signal.aborted; n++) {
      await Promise.all([this.send(`hot-${n % 7}`, `${n}`), this.send(`key-${n}`, `${n}`)]);
      await pause(100);
    }
  }

  async send(key: string, value: string | null): Promise<void> {
    const { offset } = await this.#producer.send({ topic: KEYED_TOPIC.name, key, value });
    this.written[offset] = { offset, key, value };
  }

  /** Deletes a key, and waits until compaction has also removed its tombstone. */
  async erase(key: string): Promise<void> {
    await this.send(key, null);
    await until(async () => (await read(this.#cluster)).every((one) => one.key !== key));
  }

  /** The restored table must be the original one at some offset from `endOffsetMin` on. */
  async differences(restored: Cluster, endOffsetMin: number): Promise<string[]> {
    const records = await read(restored);
    const endOffset = Math.max(endOffsetMin, (records.at(-1)?.offset ?? -1) + 1);
    const [found, expected] = [tableOf(records), tableOf(this.written.slice(0, endOffset))];
    return [
      ...[...expected.difference(found)].map((row) => `missing: ${row}`),
      ...[...found.difference(expected)].map((row) => `resurrected: ${row}`),
    ];
  }
}

async function read(cluster: Cluster): Promise<KeyedRecord[]> {
  const records: KeyedRecord[] = [];
  for await (const batch of cluster.read(topic(KEYED_TOPIC.name), { from: 0, until: "end" })) {
    for (const { offset, key, value } of batch) {
      records.push({ offset, key, value: value && Buffer.from(value).toString() });
    }
  }
  return records;
}

function tableOf(records: readonly KeyedRecord[]): Set<string> {
  const latest = new Map(records.map((record) => [record.key, record])).values();
  const live = latest.filter(({ value }) => value !== null);
  return new Set(live.map(({ offset, key, value }) => `${key}=${value} at ${offset}`));
}
