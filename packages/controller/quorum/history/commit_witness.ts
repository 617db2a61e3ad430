// Records on a combined node's data volumes how far the metadata log is committed. If a majority of
// voters start without their metadata volumes, this keeps them from electing a voter that lags,
// whose history would conflict with those volumes. It is a lower limit, so it is never synced.

import { type Clock, epoch, type Files, offset, reason, type Timer } from "@odradek/base";
import { within } from "@odradek/base/async/deadline";
import { readText } from "@odradek/log";
import { type Logger, RareLines } from "@odradek/network";
import type { LogPrefix } from "@odradek/raft";

/** Kafka and older releases ignore it. */
const FILE = ".odradek_metadata_committed";
/** Coalesces the writes. */
const DELAY_MS = 200;
/** A hung data disk must not keep the quorum from shutting down. */
const CLOSE_TIMEOUT_MS = 1000;

export interface CommitWitnessContext {
  /** The log directories other than that of the metadata log. */
  readonly dataDirectories: readonly string[];
  readonly files: Files;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class CommitWitness {
  readonly #context: CommitWitnessContext;
  readonly #lines: RareLines;
  /** The write in flight in each directory. */
  readonly #writes = new Map<string, Promise<void>>();
  #text = "";
  #timer: Timer | undefined;

  constructor(context: CommitWitnessContext) {
    this.#context = context;
    this.#lines = new RareLines(context.clock, context.logger);
  }

  /** What earlier runs have recorded, in the directories that are readable. */
  async read(): Promise<LogPrefix[]> {
    const { dataDirectories, files } = this.#context;
    const prefixes: LogPrefix[] = [];
    for (const directory of dataDirectories) {
      const text = await readText(files, `${directory}/${FILE}`).catch((error) =>
        this.#failed(error),
      );
      const [, end, last] = /^(\d{1,15}) (\d{1,9})\n$/.exec(text ?? "") ?? [];
      if (end !== undefined)
        prefixes.push({ endOffset: offset(Number(end)), epoch: epoch(Number(last)) });
    }
    return prefixes;
  }

  record(endOffset: number, lastEpoch: number): void {
    const { dataDirectories, clock } = this.#context;
    if (dataDirectories.length === 0) return;
    this.#text = `${endOffset} ${lastEpoch}\n`;
    this.#timer ??= clock.schedule(DELAY_MS, () => this.#flush());
  }

  async close(): Promise<void> {
    if (this.#timer !== undefined) this.#flush();
    await within(this.#context.clock, CLOSE_TIMEOUT_MS, Promise.all(this.#writes.values()));
  }

  #flush(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    for (const directory of this.#context.dataDirectories) {
      if (!this.#writes.has(directory)) this.#writes.set(directory, this.#write(directory));
    }
  }

  async #write(directory: string): Promise<void> {
    for (let written = ""; written !== this.#text;) {
      written = this.#text;
      await this.#context.files
        .writeWhole(`${directory}/${FILE}`, new TextEncoder().encode(written), { isSynced: false })
        .catch((error) => this.#failed(error));
    }
    this.#writes.delete(directory);
  }

  /** The broker's own operations decide whether the disk has failed. */
  #failed(error: unknown): undefined {
    const text = `Cannot use the record of the committed metadata offset: ${reason(error)}`;
    this.#lines.write("witness", { level: "warn", fields: {}, text });
  }
}
