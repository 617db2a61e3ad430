// Verifies that a killed broker still has its unsynced records before an election relies on them.
//
// 1. The broker is killed, so no descriptor or mapping keeps its segments' inodes in memory.
// 2. Writeback of a segment fails, and the kernel evicts the inode with its error.
// 3. Recovery ends the log before the lost records, and no sync of that file fails.
// 4. The replica is elected as an eligible leader, and the others truncate committed records.
//
// The volume remembers the error, but only a sync of the whole volume reports it. That can take
// seconds, so a broker skips it if it fetches all replicated partitions before it may lead them.

import { type Clock, Fault, type Files, type NodeId, reason } from "@odradek/base";
import type { ClusterImage } from "@odradek/metadata";
import type { Logger } from "@odradek/network";
import type { IncarnationMarks } from "../directories/incarnation_marks.ts";
import { isOffline, type LogDirectory } from "../directories/log_directories.ts";
import { isElectable } from "../partitions/offline/outage.ts";

export interface WritebackCheckOptions {
  readonly nodeId: NodeId;
  readonly directories: readonly LogDirectory[];
  /** -1 if the controller does not trust the replicas anyway. */
  readonly previousBrokerEpoch: number;
  readonly files: Pick<Files, "syncVolume">;
  readonly marks: Pick<IncarnationMarks, "rewrite">;
  /** Keeps signals from ending the process during `work`: the kernel reports a failure once. */
  readonly uninterrupted: (work: () => Promise<void>) => Promise<void>;
  readonly clock: Clock;
  readonly logger: Pick<Logger, "info" | "warn">;
}

/**
 * The epoch of no registration. With it in the marks, the next start registers as unclean. Unlike
 * with revoked marks, it still withholds the logs that end below their checkpointed high watermark.
 */
const NO_REGISTRATION = 0;
const WARNING_INTERVAL_MS = 30_000;

export class WritebackCheck {
  readonly #options: WritebackCheckOptions;
  /** The directories that are trusted only because the machine has not rebooted. */
  #unverified: readonly LogDirectory[];
  #running: Promise<void> | undefined;
  #failure: Fault | undefined;

  constructor(options: WritebackCheckOptions) {
    this.#options = options;
    const { directories, previousBrokerEpoch, files } = options;
    const applies = previousBrokerEpoch > NO_REGISTRATION && files.syncVolume !== undefined;
    this.#unverified = applies ? directories.filter((one) => !one.wasClean && !isOffline(one)) : [];
  }

  /** Undefined unless the check has begun. It never rejects. */
  get completion(): Promise<void> | undefined {
    return this.#running;
  }

  /** Call it once, with metadata that contains this process's fenced registration. */
  begin(image: ClusterImage): void {
    const { nodeId, uninterrupted } = this.#options;
    if (this.#unverified.length === 0) return;
    if (!mayTruncateOthers(image, nodeId)) this.#unverified = [];
    // `hasPassed` throws the failure.
    else this.#running = uninterrupted(() => this.#verify()).catch(() => undefined);
  }

  /** Whether the broker may be unfenced. Throws Fault if it must not start. */
  hasPassed(): boolean {
    if (this.#failure !== undefined) throw this.#failure;
    return this.#unverified.length === 0;
  }

  /** Such a directory must not record a clean shutdown, which would exempt it from the check. */
  isUnverified(directory: LogDirectory): boolean {
    return this.#unverified.includes(directory);
  }

  async #verify(): Promise<void> {
    const { clock, logger } = this.#options;
    const paths = this.#unverified.map(({ path }) => path);
    const volumes = `the volumes of "${paths.join('", "')}"`;
    logger.info(`Syncing ${volumes}, because this broker was killed and is eligible to lead`);
    const startMs = clock.monotonic();
    const elapsedMs = (): number => Math.round(clock.monotonic() - startMs);
    const warn = (): void => {
      logger.warn(`Still syncing ${volumes} after ${elapsedMs()} ms: the broker stays fenced`);
      timer = clock.schedule(WARNING_INTERVAL_MS, warn);
    };
    let timer = clock.schedule(WARNING_INTERVAL_MS, warn);
    await Promise.all(paths.map((path) => this.#syncVolume(path)));
    timer.cancel();
    if (this.#failure !== undefined) throw this.#failure;
    this.#unverified = [];
    logger.info(`Synced ${volumes} in ${elapsedMs()} ms`);
  }

  async #syncVolume(path: string): Promise<void> {
    try {
      await this.#options.files.syncVolume?.(path);
    } catch (cause) {
      // Not before the sync: a kill would then make a replica with all records ineligible.
      await this.#options.marks.rewrite(NO_REGISTRATION);
      const message =
        `Cannot verify log directory "${path}" (${reason(cause)}). Its newest records may be ` +
        "missing, as may those of other brokers on that volume. Check the kernel's log for disk " +
        "errors, and start the broker again: other eligible replicas then lead";
      this.#failure ??= new Fault("disk", message, { cause });
    }
  }
}

/** Whether the broker can become the leader of a replicated partition without fetching it. */
function mayTruncateOthers({ topics }: ClusterImage, nodeId: NodeId): boolean {
  for (const { partitions } of topics.values()) {
    for (const image of partitions) {
      const isShared = image.replicas.length > 1 && image.replicas.includes(nodeId);
      if (isShared && isElectable(image, nodeId)) return true;
    }
  }
  return false;
}
