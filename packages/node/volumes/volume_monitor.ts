// Measures the free space below one directory at intervals, publishes it for the reactors, and
// keeps the directory's ballast file. Each directory has its own monitor, so that a hung volume
// delays no other. `reserve.ts` has the rules.

import { type Clock, type DiskSpace, Fault, type Files, type Timer } from "@odradek/base";
import {
  isOffline,
  type LogDirectory,
  publishSpace,
  scratchBytesOf,
  UNLIMITED_BUDGET_BYTES,
} from "@odradek/broker";
import type { Logger } from "@odradek/network";
import type { NodeParts } from "../parts.ts";
import { ballastSize, deleteBallast, writeBallast } from "./ballast_file.ts";
import {
  ballastBytes,
  defaultReserveBytes,
  freeBytesWith,
  isStillFilling,
  nextState,
  resumeBytes,
  type VolumeState,
} from "./reserve.ts";

export interface VolumeMonitorOptions {
  readonly path: string;
  /** Undefined if the directory has only the metadata log. */
  readonly directory: LogDirectory | undefined;
  /** Null selects the default for the size of the volume. */
  readonly reserveBytes: number | null;
  readonly files: Files;
  readonly clock: Clock;
  readonly logger: Pick<Logger, "info" | "warn" | "error">;
}

const INTERVAL_MS = 1000;
/** The interval while the budget is unlimited. */
const RELAXED_INTERVAL_MS = 5000;
/** With more than `AMPLE_BYTES` free, the ballast waits this long, so that it slows no start. */
const BALLAST_DELAY_MS = 60_000;
const AMPLE_BYTES = 2 ** 30;

/** Returns a monitor for each directory of a node. */
export function volumeMonitors({ node, prepared, ports, logger }: NodeParts): VolumeMonitor[] {
  const { logs, metadata } = prepared.opened;
  const { files, clock } = ports;
  const reserveBytes = node.config.value("odradek.disk.reserve.bytes");
  const paths = new Set([...logs.map(({ path }) => path), metadata.directory.path]);
  return [...paths].map((path) => {
    const directory = logs.find((one) => one.path === path);
    return new VolumeMonitor({ path, directory, reserveBytes, files, clock, logger });
  });
}

export class VolumeMonitor {
  readonly #options: VolumeMonitorOptions;
  #state: VolumeState = "available";
  #hadBallast = false;
  #previousUsableBytes = 0;
  #ballastDueMs = 0;
  #hasLoggedFailure = false;
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(options: VolumeMonitorOptions) {
    this.#options = options;
  }

  start(): void {
    this.#ballastDueMs = this.#options.clock.monotonic() + BALLAST_DELAY_MS;
    void this.#run();
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  async #run(): Promise<void> {
    const { path, directory, clock, logger } = this.#options;
    if (directory !== undefined && isOffline(directory)) return;
    let intervalMs = RELAXED_INTERVAL_MS;
    try {
      if ((await this.#measure()) < UNLIMITED_BUDGET_BYTES) intervalMs = INTERVAL_MS;
      this.#hasLoggedFailure = false;
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      const message = `Cannot maintain the disk reserve of "${path}": ${error.message}`;
      if (!this.#hasLoggedFailure && !this.#isStopped) logger.warn({ err: error }, message);
      this.#hasLoggedFailure = true;
    }
    if (!this.#isStopped) this.#timer = clock.schedule(intervalMs, () => void this.#run());
  }

  /** Returns the budget. */
  async #measure(): Promise<number> {
    const { path, directory, files } = this.#options;
    const ballast = await ballastSize(files, path);
    const scratchBytes = (): number => (directory === undefined ? 0 : scratchBytesOf(directory));
    const scratchBefore = scratchBytes();
    const { totalBytes, usableBytes } = await files.space(path);
    // Some network and FUSE file systems report no size.
    const configured = totalBytes === 0 ? 0 : this.#options.reserveBytes;
    const reserveBytes = configured ?? defaultReserveBytes(totalBytes);
    // The quorum thread deletes the ballast when a write has found no space.
    const before = this.#hadBallast && ballast === 0 ? "exhausted" : this.#state;
    const scratch = Math.max(scratchBefore, scratchBytes());
    const freeBytes = freeBytesWith(scratch, usableBytes, reserveBytes);
    const state = nextState(before, freeBytes, reserveBytes);
    const spareBytes = reserveBytes === 0 ? UNLIMITED_BUDGET_BYTES : freeBytes - reserveBytes;
    const budgetBytes = state === "available" ? spareBytes : 0;
    const isExhausted = state === "exhausted";
    if (directory) publishSpace(directory, { budgetBytes, reserveBytes, isExhausted });
    if (state !== this.#state) this.#log(state, { totalBytes, usableBytes }, reserveBytes);
    this.#state = state;
    this.#hadBallast = ballast > 0 && !isExhausted;
    if (!this.#isStopped) await this.#keepBallast(ballast, usableBytes, reserveBytes);
    return budgetBytes;
  }

  async #keepBallast(size: number, usableBytes: number, reserveBytes: number): Promise<void> {
    const { path, files, clock } = this.#options;
    const isFilling = isStillFilling(this.#previousUsableBytes, usableBytes, size);
    this.#previousUsableBytes = usableBytes;
    if (this.#state === "exhausted" && isFilling) return;
    const wanted = this.#state === "exhausted" ? 0 : ballastBytes(reserveBytes);
    if (wanted === 0) return size === 0 ? undefined : await deleteBallast(files, path);
    const isDue = usableBytes < AMPLE_BYTES || clock.monotonic() >= this.#ballastDueMs;
    if (size < wanted && isDue && usableBytes - wanted >= resumeBytes(reserveBytes)) {
      await writeBallast(files, path, wanted);
      this.#hadBallast = true;
    }
  }

  #log(state: VolumeState, { totalBytes, usableBytes }: DiskSpace, reserveBytes: number): void {
    const { path, directory, logger } = this.#options;
    const free = `The volume of "${path}" has ${usableBytes} bytes free`;
    if (state === "available") return logger.info(`${free}, and is no longer full`);
    const reserve = `its reserve of ${reserveBytes} bytes (odradek.disk.reserve.bytes)`;
    const rejected = state === "full" ? "produced records" : "produced records and offset commits";
    const effect = directory ? `${rejected} are rejected` : "the node exits if it fills up";
    const neededBytes = Math.ceil(resumeBytes(reserveBytes));
    const remedy =
      neededBytes > totalBytes
        ? `lower the reserve and restart, since the volume has only ${totalBytes} bytes in all`
        : `free up space until ${neededBytes} bytes are available`;
    logger.error(`${free}, which is within ${reserve}: ${effect}; ${remedy}`);
  }
}
