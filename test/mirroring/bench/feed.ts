// Writes lz4 batches of JSON records to the source. They are built once, to save CPU time.

import { randomUUID } from "node:crypto";
import { type Cluster, unwrap } from "@odradek/client";
import { throwIfRefused } from "@odradek/client/refused";
import { textBatch } from "@odradek/log/testing/batches";
import { Produce } from "@odradek/protocol/messages/produce";
import { pause } from "../../harness/wait.ts";

export const TOPIC = "events";
export const PARTITIONS = Array.from({ length: 12 }, (_, i) => i);
const LZ4 = 3;

export class BatchFeed {
  records = 0;
  bytes = 0;
  readonly #source: Cluster;
  readonly #batchRecords: number;
  readonly #batches: readonly Uint8Array[];

  constructor(source: Cluster, batchRecords = 64) {
    this.#source = source;
    this.#batchRecords = batchRecords;
    this.#batches = Array.from({ length: 101 }, () => {
      const values = Array.from({ length: batchRecords }, order);
      return textBatch(values, { codec: LZ4, timestamp: Date.now() }).bytes;
    });
  }

  /** Sizes are compressed ones. Each request has a batch for every partition. */
  async write(bytes: number, durationMs = 0): Promise<void> {
    const { topicId } = unwrap((await this.#source.admin.describeTopics([TOPIC])).get(TOPIC));
    const startMs = performance.now();
    for (let written = 0; written < bytes;) {
      const partitionData = PARTITIONS.map((index) => {
        const records = this.#batches[this.records % this.#batches.length] as Uint8Array;
        this.records += this.#batchRecords;
        this.bytes += records.length;
        written += records.length;
        return { index, records };
      });
      const request = {
        acks: 1,
        timeoutMs: 30_000,
        topicData: [{ name: TOPIC, topicId, partitionData }],
      };
      const { responses } = await this.#source.ask({ node: 1 }, Produce, request);
      for (const one of responses[0]?.partitionResponses ?? [])
        throwIfRefused(one.errorCode, one.errorMessage);
      if (durationMs > 0) await pause(startMs + (durationMs * written) / bytes - performance.now());
    }
  }
}

export async function countRecords({ admin }: Cluster): Promise<number> {
  const ends = await admin.listOffsets(
    PARTITIONS.map((partition) => ({ topic: TOPIC, partition, timestamp: -1 })),
  );
  return [...ends.values()].reduce((sum, end) => sum + unwrap(end).offset, 0);
}

/** About 1 kB, which lz4 halves. */
function order(): string {
  const items = Array.from({ length: 10 }, (_, quantity) => {
    return { product: randomUUID(), quantity, currency: "EUR", status: "reserved" };
  });
  return JSON.stringify({ id: randomUUID(), items });
}
