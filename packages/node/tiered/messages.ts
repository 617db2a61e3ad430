// The data with which the main thread starts the storage thread.

import type { MessagePort } from "node:worker_threads";
import type { LoggingOptions } from "@odradek/network";
import type { StoreOptions } from "@odradek/tiered/objects/open";
import type { Tuning } from "@odradek/tiered/tuning";

export interface StorageSettings {
  /** It contains secrets. */
  readonly store: StoreOptions & { readonly keyPrefix: string };
  /** Absent: backups use `store`. It contains secrets. */
  readonly backupStore?: StoreOptions | undefined;
  readonly clusterId: string;
  readonly takesBackups?: boolean;
  readonly tuning: Partial<Tuning>;
  readonly logging: LoggingOptions;
}

export interface StorageThreadOptions extends StorageSettings {
  /** In shared memory: see `WritersOptions.termCounter`. */
  readonly termCounter: BigInt64Array;
  /** One for each reactor, including those that have not started. */
  readonly ports: readonly MessagePort[];
}
