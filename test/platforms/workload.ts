// The records that a platform must write and read back: all codecs, transactions and compaction.

import { deepStrictEqual } from "node:assert";
import { type connect, text, topic } from "@odradek/client";
import { eventually } from "../harness/wait.ts";

type Kafka = ReturnType<typeof connect>;

const CODECS = ["none", "gzip", "snappy", "lz4", "zstd"] as const;
/** Long inputs take other paths through the checksum and the codecs. */
const REPETITIONS = [1, 100, 20_000];
const WAIT_MS = 120_000;

/** The node configuration that `compact` needs. */
export const FAST_CLEANER: readonly string[] = ["log.cleaner.backoff.ms=200"];

const valuesOf = (codec: string): string[] => REPETITIONS.map((n) => `${codec} é `.repeat(n));

/** Writes each codec to its own partition, in an aborted and in a committed transaction. */
export async function write(kafka: Kafka, name: string): Promise<void> {
  await kafka.admin.createTopics([{ name, partitions: CODECS.length }]);
  const target = topic(name, { value: text });
  const abort = new Error("Planned abort");
  for (const [partition, compression] of CODECS.entries()) {
    await using producer = kafka.producer({ compression, transactionalId: name });
    const aborted = producer.transaction(async ({ send }) => {
      await send(target, { partition, value: "aborted" });
      throw abort;
    });
    deepStrictEqual(await aborted.catch((error: unknown) => error), abort);
    await producer.transaction(async ({ send }) => {
      for (const value of valuesOf(compression)) await send(target, { partition, value });
    });
  }
}

/** Throws unless a consumer group reads exactly what `write` has committed, in order. */
export async function verify(kafka: Kafka, name: string): Promise<void> {
  await using consumer = kafka.consumer(crypto.randomUUID(), { isolationLevel: "read_committed" });
  const expected = CODECS.map(valuesOf);
  const found = CODECS.map((): unknown[] => []);
  const signal = AbortSignal.timeout(WAIT_MS);
  for await (const batch of consumer.batches(topic(name, { value: text }), { signal })) {
    for (const { partition, value } of batch) found[partition]?.push(value);
    if (found.flat().length >= expected.flat().length) break;
  }
  deepStrictEqual(found, expected);
}

/** Makes the cleaner remove one record from a batch of each codec, and compress the rest again. */
export async function compact(kafka: Kafka, name: string): Promise<void> {
  const configs = {
    "cleanup.policy": "compact",
    "segment.ms": "100",
    "min.cleanable.dirty.ratio": "0",
  };
  await kafka.admin.createTopics([{ name, partitions: 1, configs }]);
  const target = topic(name, { value: text });
  for (const compression of CODECS) {
    await using producer = kafka.producer({ compression, lingerMs: 100 });
    const records = ["old", compression.repeat(200)].map((value) => ({ key: compression, value }));
    await Promise.all(records.map((record) => producer.send(target, record)));
  }
  await using roller = kafka.producer();
  await eventually(async () => {
    await roller.send(target, { key: "roll", value: "" });
    const kept: unknown[] = [];
    for await (const batch of kafka.read(target, { until: "end" })) {
      for (const { key, value } of batch) if (key !== "roll") kept.push(value);
    }
    deepStrictEqual(
      kept,
      CODECS.map((codec) => codec.repeat(200)),
    );
  }, WAIT_MS);
}
