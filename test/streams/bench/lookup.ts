// The throughput of one partition whose handler waits for a lookup.

import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { seededRandom } from "@odradek/base";
import { type Cluster, json, topic } from "@odradek/client";
import { store, streams, topology } from "@odradek/streams";
import { ensureTopics } from "../../harness/topics.ts";

const LOOKUP_MS = 20;
const KEYS = 1000;

/** Returns committed records per second. Throws unless each is counted once, in its key's order. */
export async function lookupRate(
  kafka: Cluster,
  order: "partition" | "key",
  records: number,
): Promise<number> {
  const value = json<number>();
  const [input, output] = [topic(`${order}-in`, { value }), topic(`${order}-out`, { value })];
  await ensureTopics(
    kafka.admin,
    [input, output].map(({ name }) => ({ name, partitions: 1 })),
  );
  const { below } = seededRandom(1);
  const counts = new Map<string, number>();
  const expected = Array.from({ length: records }, () => {
    const key = `${below(KEYS)}`;
    counts.set(key, (counts.get(key) ?? 0) + 1);
    return { key, value: counts.get(key) ?? 0 };
  });
  await using producer = kafka.producer();
  await producer.sendAll(input, expected);
  let startMs = 0;
  const count = store("count", { value });
  const looking = topology(`lookup-${order}`).on(
    input,
    { count },
    async ({ key }, { state, send }) => {
      startMs ||= performance.now();
      const total = await sleep(LOOKUP_MS, (state.count.get() ?? 0) + 1);
      state.count.set(total);
      send(output, { key, value: total });
    },
  );
  await using instance = streams(kafka, looking);
  void instance.run({ concurrency: 100, order });
  const actual: unknown[] = [];
  for await (const batch of kafka.read(output, { isolationLevel: "read_committed" })) {
    for (const one of batch) actual.push({ key: one.key, value: one.value });
    if (actual.length >= records) break;
  }
  const seconds = (performance.now() - startMs) / 1000;
  assert.deepEqual(actual, expected);
  return records / seconds;
}
