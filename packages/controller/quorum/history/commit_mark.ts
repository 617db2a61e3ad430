// Remembers across restarts how much of the metadata log is committed, and whether the log is a
// restored copy. Both marks are files beside the segments, so they are copied and deleted with the
// log. Kafka and older releases ignore them.
//
// `.odradek_committed` holds the end offset of the last committed batch that changed metadata.
// No-op and control records do not count: losing them is harmless. The file is never synced, since
// an older value is still a lower bound.

import { type Clock, type DataFile, Fault, type Files, type Timer } from "@odradek/base";
import { type PartitionLog, readText } from "@odradek/log";
import { isCopiedDirectory, renewCopyMark } from "@odradek/log/directories/mod";
import { metadataBatchType } from "@odradek/metadata";
import { type Logger, RareLines } from "@odradek/network";
import { readBatches } from "@odradek/protocol/records/batch";
import type { LogPrefix } from "@odradek/raft";
import { batchAt } from "../log/stored_batches.ts";
import { CommitWitness } from "./commit_witness.ts";

const FILE = ".odradek_committed";
const DIGITS = 20;
/** Coalesces renewals of the copy mark. */
const RENEW_DELAY_MS = 2000;

export interface CommitMarkContext {
  readonly log: PartitionLog;
  /** The directories for a `CommitWitness`. */
  readonly dataDirectories?: readonly string[];
  /** Called when the log has first caught up. It must not reject; `close` waits for it. */
  readonly onCaughtUp?: () => Promise<void>;
  readonly files: Files;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class CommitMark {
  readonly #context: CommitMarkContext;
  readonly #lines: RareLines;
  readonly #witness: CommitWitness;
  #file: DataFile | undefined;
  #timer: Timer | undefined;
  #renewing: Promise<void> = Promise.resolve();
  #caughtUp: Promise<void> | undefined;
  #isClosed = false;
  /** The local log is committed at least below this offset. */
  endOffset = 0;
  /** The log is a copy or has lost committed records, and has not caught up with a leader since. */
  isStale = false;
  /** If the log was empty at startup: what the data directories know to have been committed. */
  witnessed: readonly LogPrefix[] = [];

  private constructor(context: CommitMarkContext) {
    this.#context = context;
    this.#witness = new CommitWitness({ dataDirectories: [], ...context });
    this.#lines = new RareLines(context.clock, context.logger);
  }

  static async open(context: CommitMarkContext): Promise<CommitMark> {
    const { log, files } = context;
    const mark = new CommitMark(context);
    const path = `${log.directory}/${FILE}`;
    const stored = Number(/^\d+(?=\n$)/.exec((await readText(files, path)) ?? "")?.[0] ?? 0);
    mark.isStale = stored > log.endOffset || (await isCopiedDirectory(files, log.directory));
    // Live copies of a cluster's nodes end at different offsets, and are restored together.
    mark.endOffset = Math.max(mark.isStale ? 0 : stored, await provenEndOffset(log));
    if (log.endOffset === 0) mark.witnessed = await mark.#witness.read();
    mark.#file = await files.open(path, { create: true }).catch((error) => mark.#failed(error));
    await mark.#renew();
    return mark;
  }

  /** Takes committed batches, in order. */
  follow(bytes: Uint8Array): void {
    let { endOffset } = this;
    for (const batch of readBatches(bytes)) {
      if (batch.nextOffset <= endOffset || batch.isControl) continue;
      if (metadataBatchType(batch) === "NoOpRecord") continue;
      endOffset = batch.nextOffset;
      this.#witness.record(endOffset, batch.leaderEpoch);
    }
    if (endOffset === this.endOffset) return;
    this.endOffset = endOffset;
    try {
      this.#file?.write([new TextEncoder().encode(`${`${endOffset}`.padStart(DIGITS, "0")}\n`)], 0);
    } catch (error) {
      this.#failed(error);
    }
    this.#renewSoon();
  }

  /** The log has everything that the current leader has committed. */
  caughtUp(): void {
    if (!this.#isClosed) this.#caughtUp ??= this.#context.onCaughtUp?.();
    if (!this.isStale) return;
    this.isStale = false;
    void this.#renew();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#timer?.cancel();
    await this.#renew();
    await this.#caughtUp;
    await this.#witness.close();
    await this.#file?.close();
  }

  #renewSoon(): void {
    if (this.#isClosed) return;
    this.#timer ??= this.#context.clock.schedule(RENEW_DELAY_MS, () => {
      this.#timer = undefined;
      void this.#renew();
    });
  }

  /** A copy keeps its mark until it has caught up, so that a restart does not hide it. */
  #renew(): Promise<void> {
    const { files, log } = this.#context;
    if (this.isStale) return this.#renewing;
    this.#renewing = this.#renewing
      .then(() => renewCopyMark(files, log.directory))
      .catch((error) => this.#failed(error));
    return this.#renewing;
  }

  /** The log's own writes decide whether the disk has failed. */
  #failed(error: unknown): undefined {
    if (!(error instanceof Fault)) throw error;
    const text = `Cannot update the marks of the metadata log: ${error.message}`;
    this.#lines.write("marks", { level: "warn", fields: {}, text });
  }
}

/**
 * What the log itself proves to be committed, for a directory without the file. A leader appends
 * metadata only after the first record of its epoch is committed.
 */
async function provenEndOffset(log: PartitionLog): Promise<number> {
  let endOffset = log.endOffset;
  for (const { startOffset } of log.epochs.entries.toReversed()) {
    if (startOffset >= endOffset) continue;
    const last = await batchAt(log, endOffset - 1);
    if (last === undefined) return 0;
    // The first entry is moved to the log start, where its epoch need not have begun.
    const isClipped = startOffset > 0 && startOffset <= log.logStartOffset;
    if (!last.isControl) return isClipped ? 0 : startOffset + 1;
    endOffset = startOffset;
  }
  return 0;
}
