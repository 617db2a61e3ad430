// Stores the steps of the wall clock, so that a restart while the clock is wrong deletes nothing.
// A node whose clock has never stepped has no such file.

import { type Clock, type ClockWatch, Fault, type Files, reason, type Timer } from "@odradek/base";
import { replaceFile } from "@odradek/log/directories/checkpoints";
import type { Logger } from "@odradek/network";

const FILE = ".odradek_clock_steps";
const FILE_BYTES_MAX = 64 * 1024;
/** The stored reading is the only evidence of elapsed time if the next start's clock is behind. */
export const SAVE_INTERVAL_MS = 3_600_000;

type StoredHistory = Parameters<ClockWatch["resume"]>[0];

export interface ClockHistoryOptions {
  readonly watch: ClockWatch;
  /** The metadata log directory. */
  readonly directory: string;
  readonly files: Files;
  readonly clock: Clock;
  readonly logger: Pick<Logger, "warn">;
}

export class ClockHistoryFile {
  readonly #options: ClockHistoryOptions;
  readonly #path: string;
  #saving: Promise<void> = Promise.resolve();
  #isSavePending = false;
  #timer: Timer | undefined;

  private constructor(options: ClockHistoryOptions) {
    this.#options = options;
    this.#path = `${options.directory}/${FILE}`;
  }

  /** Restores the watch's history, and logs and stores each later step. */
  static async open(options: ClockHistoryOptions): Promise<ClockHistoryFile> {
    const { watch, logger } = options;
    const file = new ClockHistoryFile(options);
    const stored = await file.#read();
    watch.stepped = (ms) => {
      logger.warn(describeStep(ms));
      file.#save();
    };
    if (stored !== undefined) watch.resume(stored);
    if (watch.check().length > 0) file.#save();
    return file;
  }

  async close(): Promise<void> {
    const { watch } = this.#options;
    if (watch.check().length > 0) this.#save();
    watch.stepped = undefined;
    this.#timer?.cancel();
    await this.#saving;
  }

  async #read(): Promise<StoredHistory | undefined> {
    const { files, logger } = this.#options;
    try {
      const bytes = await files.readWhole(this.#path, FILE_BYTES_MAX);
      return bytes && parse(new TextDecoder().decode(bytes));
    } catch (error) {
      if (!(error instanceof Fault || error instanceof SyntaxError)) throw error;
      logger.warn(`Ignoring "${this.#path}", so retention trusts the clock: ${reason(error)}`);
      return undefined;
    }
  }

  #save(): void {
    const { watch, clock } = this.#options;
    this.#timer?.cancel();
    this.#timer = clock.schedule(SAVE_INTERVAL_MS, () => {
      watch.check();
      this.#save();
    });
    if (this.#isSavePending) return;
    this.#isSavePending = true;
    this.#saving = this.#saving.then(() => this.#write());
  }

  async #write(): Promise<void> {
    const { watch, files, logger } = this.#options;
    const { firstMs, wallMs, history } = watch.state;
    this.#isSavePending = false;
    try {
      await replaceFile(files, this.#path, `${JSON.stringify({ firstMs, wallMs, history })}\n`);
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      const remedy = "If the clock is wrong, correct it before you restart the node";
      logger.warn(`Cannot store the steps of the clock: ${error.message}. ${remedy}`);
    }
  }
}

/** Throws SyntaxError. */
function parse(text: string): StoredHistory {
  const stored = JSON.parse(text) as StoredHistory | null;
  const periods = Array.isArray(stored?.history) ? stored.history : [null];
  const numbers = periods.flatMap((one) => [one?.firstMs, one?.lastMs, one?.shiftMs]);
  if (stored === null || ![stored.firstMs, stored.wallMs, ...numbers].every(Number.isFinite)) {
    throw new SyntaxError("it is not a history of clock steps");
  }
  return stored;
}

function describeStep(ms: number): string {
  const step = `${ms > 0 ? "forward" : "back"} by ${Math.round(Math.abs(ms) / 1000)} s`;
  return `The wall clock stepped ${step}. Retention and expiry follow the elapsed time`;
}
