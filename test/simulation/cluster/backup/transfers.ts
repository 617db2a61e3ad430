// Transactions that write the same records to every partition of a compacted topic. If a restore
// has whole transactions, all partitions have the same latest value for each key.

import { Producer } from "@odradek/client";
import { recordsOf } from "../../../harness/wire/partition_log.ts";
import type { RestoredLog } from "../../checkers/storage/restored_logs.ts";
import { oneOf } from "../../workload/chances.ts";
import { clusterOf, rest } from "../surroundings.ts";
import { retry, succeeds, type TieringContext } from "../tiering/context.ts";

export const TRANSFERS_TOPIC = "transfers";
const PARTITIONS = [0, 1, 2];
const ACCOUNTS = 5;
const CONFIGS = {
  "cleanup.policy": "compact",
  "internal.segment.bytes": "2000",
  "min.cleanable.dirty.ratio": "0.01",
};

export async function transfer(context: TieringContext): Promise<void> {
  const topic = { name: TRANSFERS_TOPIC, partitions: PARTITIONS.length, configs: CONFIGS };
  await retry(context, () => context.admin.createTopics([topic]));
  await Promise.all(["teller-1", "teller-2"].map((name) => runTeller(context, name)));
}

async function runTeller(context: TieringContext, transactionalId: string): Promise<void> {
  const random = context.world.chance();
  const options = { transactionalId, transactionTimeoutMs: 10_000, deliveryTimeoutMs: 20_000 };
  const pauseMsMax = oneOf(random, [400, 1500]);
  let number = 0;
  while (await rest(context, random.below(pauseMsMax))) {
    await using cluster = clusterOf(context.world, transactionalId);
    await using producer = new Producer(cluster, options);
    const commit = (): Promise<unknown> =>
      producer.transaction(({ send }) => {
        const key = `${transactionalId} ${random.below(ACCOUNTS)}`;
        const record = { topic: TRANSFERS_TOPIC, key, value: `${number++}` };
        return Promise.all(PARTITIONS.map((partition) => send({ ...record, partition })));
      });
    while (await succeeds(context, commit())) {
      if (!(await rest(context, random.below(pauseMsMax)))) return;
    }
  }
}

/** `logs` are the partitions of one restore. */
export function findPartialTransfer(logs: readonly RestoredLog[]): string | undefined {
  const text = (bytes: Uint8Array | null): string => `${Buffer.from(bytes ?? [])}`;
  const states = logs.map(({ log }) => {
    const latest = new Map(recordsOf(log, 0).map(({ key, value }) => [text(key), text(value)]));
    return Array.from(latest, (entry) => entry.join("="))
      .sort()
      .join();
  });
  if (new Set(states).size <= 1) return undefined;
  return `Partial transaction: the partitions of ${TRANSFERS_TOPIC} have ${states.join(" / ")}`;
}
