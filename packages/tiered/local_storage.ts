// Runs the storage service on the caller's thread, for nodes on one thread. It uses only the ports
// that it is given, so a simulation stays deterministic.

import type { Files } from "@odradek/base";
import type { PinnedFile } from "@odradek/log/disk/pinned_file";
import { BackupStorage } from "./backup/service.ts";
import { StorageClient } from "./client.ts";
import type { StorageMetrics } from "./counters.ts";
import { StorageService, type StorageServiceOptions } from "./service.ts";

export interface LocalStorageOptions
  extends Omit<StorageServiceOptions, "openSource" | "termCounter" | "warn"> {
  readonly files: Pick<Files, "open">;
  readonly logger: { warn(message: string): void };
}

export class LocalStorage {
  /** All reactors can share it. */
  readonly client: StorageClient;
  readonly #options: StorageServiceOptions;
  #service: StorageService;

  constructor({ files, logger, ...options }: LocalStorageOptions) {
    this.#options = {
      ...options,
      Backup: BackupStorage,
      termCounter: new BigInt64Array(1),
      openSource: (path) => openSource(files, path),
      warn: (_, message) => logger.warn(message),
    };
    this.client = new StorageClient(options.clock);
    this.#service = this.#start();
  }

  metrics(): StorageMetrics {
    return this.#service.metrics();
  }

  /** Has the effect of a crash and restart of the storage thread. */
  restart(): void {
    this.close();
    this.#service = this.#start();
  }

  close(): void {
    this.client.connect(undefined);
    this.#service.close();
  }

  #start(): StorageService {
    const service = new StorageService(this.#options);
    this.client.connect({
      // Cloning rejects the same requests as a message to a thread would.
      call: (name, request) => service.call(name, structuredClone(request)),
      notify: (notice) => service.notify(notice),
    });
    return service;
  }
}

async function openSource(files: Pick<Files, "open">, path: string): Promise<PinnedFile> {
  const file = await files.open(path);
  return {
    size: async () => file.size,
    read: async (target, position) => {
      const bytes = await file.read(position, target.length);
      target.set(bytes);
      return bytes.length;
    },
    close: () => file.close(),
  };
}
