// The entry point of the storage thread. It serves the reactors' calls to tiered storage.

import { type MessagePort, parentPort, workerData } from "node:worker_threads";
import { assert, systemClock as clock } from "@odradek/base";
import { openPinned } from "@odradek/log/disk/pinned_file";
import { runInBackground, yieldToRequests } from "@odradek/native/process/background";
import { createLogger, portCalls, RareLines } from "@odradek/network";
import type { Notice } from "@odradek/tiered/calls";
import { openObjects } from "@odradek/tiered/objects/open";
import { StorageService } from "@odradek/tiered/service";
import type { StorageThreadOptions } from "./messages.ts";

async function host(main: MessagePort, options: StorageThreadOptions): Promise<void> {
  const { store, backupStore, clusterId, tuning, termCounter } = options;
  // Checksums and signatures must not delay a reactor that shares the core.
  yieldToRequests();
  runInBackground();
  const lines = new RareLines(clock, createLogger(options.logging));
  const backup = options.takesBackups ? await import("@odradek/tiered/backup/service") : undefined;
  const service = new StorageService({
    objects: await openObjects(store),
    ...(backupStore && { backupObjects: await openObjects(backupStore) }),
    keyPrefix: store.keyPrefix,
    clusterId,
    tuning,
    termCounter,
    clock,
    openSource: openPinned,
    Backup: backup?.BackupStorage,
    warn: (kind, text) => lines.write(kind, { level: "warn", fields: {}, text }),
  });
  for (const port of options.ports) {
    portCalls(port, { call: (args: Parameters<typeof service.call>) => service.call(...args) });
    port.on("message", ({ notice }: { notice?: Notice }) => notice && service.notify(notice));
  }
  portCalls(main, { ping: () => undefined, storageMetrics: () => service.metrics() });
  await service.probe(options.logging.node);
}

assert(parentPort !== null, "Tiered storage runs on its own thread");
void host(parentPort, workerData);
