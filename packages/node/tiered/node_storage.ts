// Tiered storage as the main thread sees it: its thread and its metrics. A node loads this module
// only if the feature is enabled.

import { moduleBeside, systemClock } from "@odradek/base";
import type { NodeConfig } from "@odradek/metadata/configs/mod";
import { readBackupStore } from "@odradek/metadata/configs/node/object_store";
import type { Logger } from "@odradek/network";
import type { StorageMetrics, TieredPartitionStatus } from "@odradek/tiered";
import type { MemoryPlan } from "../memory/plan.ts";
import type { Family } from "../metrics/family.ts";
import { briefly } from "../supervision.ts";
import type { Threads } from "../threads.ts";
import { backupFamilies } from "./backup_families.ts";
import { tieredFamilies } from "./families.ts";
import type { StorageSettings } from "./messages.ts";
import { StorageSupervisor } from "./supervisor.ts";

export interface NodeStorageOptions extends Omit<StorageSettings, "tuning"> {
  readonly config: NodeConfig["config"];
  readonly threads: Pick<Threads, "reactors" | "reactorCount" | "connectStorage">;
  readonly memory: MemoryPlan;
  readonly logger: Logger;
}

export interface NodeStorage {
  families(): Promise<Family[]>;
  stop(): Promise<void>;
}

/** A configuration for Aiven's plugin may have sizes that were meant for a disk. */
function warnIfLimited({ config, memory, logger }: NodeStorageOptions): void {
  for (const [key, used] of [
    ["rsm.config.fetch.chunk.cache.size", memory.parts.tieredCache],
    ["rsm.config.storage.s3.multipart.upload.part.size", memory.uploadPartBytes],
  ] as const) {
    const bytes = config.value(key);
    if (!config.isSet(key) || bytes <= used) continue;
    logger.warn(`${key}=${bytes} is too large for the node's memory, so ${used} is used; lower it`);
  }
}

export function startNodeStorage(options: NodeStorageOptions): NodeStorage {
  const { config, threads, memory, logger, ...settings } = options;
  warnIfLimited(options);
  const tuning = {
    cacheBytes: memory.parts.tieredCache,
    partBytes: memory.uploadPartBytes,
    concurrentUploads: memory.concurrentUploads,
    readAheadBytes: config.value("rsm.config.fetch.chunk.cache.prefetch.max.size"),
    deleteDelayMs: config.value("odradek.tiered.delete.delay.ms"),
  };
  const supervisor = new StorageSupervisor({
    entry: moduleBeside(import.meta.url, "main"),
    settings: {
      ...settings,
      tuning,
      backupStore: readBackupStore(config),
      takesBackups: config.value("odradek.backup.enable"),
    },
    reactorCount: threads.reactorCount,
    connect: threads.connectStorage,
    clock: systemClock,
    logger,
  });
  // A busy reactor keeps its last report: a lag that dropped to zero would reset an alert.
  const reports: (readonly TieredPartitionStatus[])[] = [];
  let backup: StorageMetrics["backup"];
  return {
    families: async () => {
      const updates = threads.reactors.map(async (reactor, i) => {
        reports[i] = (await briefly(reactor.tieredPartitions())) ?? reports[i] ?? [];
      });
      const [storage] = await Promise.all([supervisor.metrics(), ...updates]);
      backup = storage?.backup ?? backup;
      return [
        ...tieredFamilies({ partitions: reports.flat(), storage, failures: supervisor.failures }),
        ...(backup === undefined ? [] : backupFamilies(backup, systemClock.now())),
      ];
    },
    stop: () => supervisor.stop(),
  };
}
