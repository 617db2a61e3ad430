// A compacted topic whose keys are deleted, and whose tombstones expire between two backups.

import { Producer } from "@odradek/client";
import { readBatches } from "@odradek/protocol/records/batch";
import { Malformed } from "@odradek/protocol/wire/malformed";
import { recordsOf } from "../../../harness/wire/partition_log.ts";
import type { RestoredLog } from "../../checkers/storage/restored_logs.ts";
import { type Backup, backUp } from "../outages/backups.ts";
import { clusterOf, rest } from "../surroundings.ts";
import { create, succeeds, type TieringContext } from "../tiering/context.ts";

export const ERASED_TOPIC = "erased";
const CONFIGS = {
  "cleanup.policy": "compact",
  "internal.segment.bytes": "600",
  "min.cleanable.dirty.ratio": "0.01",
  "delete.retention.ms": "2000",
};

export class ErasedKeys {
  readonly #context: TieringContext;
  /** The offsets of each key's only value and only tombstone. NaN: the write has failed. */
  readonly #keys = new Map<string, { written: number; deleted: number }>();

  constructor(context: TieringContext) {
    this.#context = context;
  }

  async run(): Promise<void> {
    const context = this.#context;
    const random = context.world.chance();
    for (const machine of context.machines) this.#watchStarts(machine);
    await create(context, ERASED_TOPIC, CONFIGS);
    await using cluster = clusterOf(context.world, ERASED_TOPIC);
    await using producer = new Producer(cluster, { deliveryTimeoutMs: 20_000 });
    const send = async (key: string, value: string | null): Promise<number> => {
      const sending = producer.send({ topic: ERASED_TOPIC, partition: 0, key, value });
      return (await succeeds(context, sending)) ? (await sending).offset : Number.NaN;
    };
    for (let key = 0; await rest(context, random.below(1500)); key++) {
      this.#keys.set(`${key}`, { written: await send(`${key}`, "value"), deleted: Infinity });
      const old = `${random.below(key + 1)}`;
      const offsets = this.#keys.get(old);
      if (offsets?.deleted !== Infinity) continue;
      offsets.deleted = await send(old, null);
    }
  }

  findDifference({ log, endOffset }: RestoredLog): string | undefined {
    const latest = new Map(recordsOf(log, 0).map((one) => [`${Buffer.from(one.key ?? [])}`, one]));
    for (const [key, { written, deleted }] of this.#keys) {
      if (Number.isNaN(written + deleted) || written >= endOffset) continue;
      const found = latest.get(key);
      if (deleted < endOffset && found?.value)
        return `Resurrected key ${key}, deleted at ${deleted}`;
      if (deleted >= endOffset && found?.offset !== written) return `Missing key ${key}`;
    }
    return undefined;
  }

  /** A replica that starts from an old copy can miss a tombstone that it once had. */
  #watchStarts({ watchers, disk }: TieringContext["machines"][number]): void {
    let isStarting = false;
    const operation = (_: string, path: string): void => {
      if (!isStarting || !path.endsWith(`/${ERASED_TOPIC}-0`)) return;
      isStarting = false;
      const endOffset = endOffsetOf(backUp(disk, path));
      for (const offsets of this.#keys.values()) {
        const isLost = offsets.written < endOffset && endOffset <= offsets.deleted;
        if (isLost && offsets.deleted !== Infinity) offsets.deleted = Number.NaN;
      }
    };
    watchers.push({ ended: () => void (isStarting = true), operation });
  }
}

function endOffsetOf(replica: Backup): number {
  let end = 0;
  for (const { path, file } of replica) {
    if (file === undefined || !path.endsWith(".log")) continue;
    end = Math.max(end, Number.parseInt(path.slice(1), 10));
    try {
      for (const batch of readBatches(file.content)) {
        if (!batch.isCrcValid()) break;
        end = Math.max(end, batch.nextOffset);
      }
    } catch (error) {
      // A crash can leave a torn batch.
      if (!(error instanceof Malformed)) throw error;
    }
  }
  return end;
}
