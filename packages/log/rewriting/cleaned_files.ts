// The job's side of a rewrite: reads closed segments, and writes the `.cleaned` files that replace
// them. `rewrite.ts` is the log's side.

import { type DataFile, Fault, type Files } from "@odradek/base";
import type { Batch } from "@odradek/protocol/records/batch";
import { IndexBuilder } from "../segments/index_builder.ts";
import { type SegmentSuffix, segmentFileName } from "../segments/parts.ts";
import { scan } from "../segments/scan.ts";
import { claimScratch, releaseScratch, type ScratchAccount } from "./scratch_space.ts";

export const CLEANED = ".cleaned";

/** What every job that rewrites segments receives. */
export interface RewriteRequest {
  /** The directory of the partition. */
  readonly directory: string;
  readonly indexIntervalBytes: number;
  /** The size of reads and writes. */
  readonly bufferBytes: number;
  readonly scratch: ScratchAccount;
  /** The memory of a `SwapChannel`. */
  readonly channel: SharedArrayBuffer;
}

/** Keeps each sync short, because a cancellation has to wait for it. */
const SYNC_BYTES = 32 * 1024 * 1024;

/** Throws Fault "corrupt" unless the segment consists of complete batches with valid CRCs. */
export async function* sourceBatches(
  files: Files,
  { directory, bufferBytes }: RewriteRequest,
  baseOffset: number,
): AsyncGenerator<Batch> {
  const path = `${directory}/${segmentFileName(baseOffset, "log")}`;
  const file = await files.open(path);
  try {
    let end = 0;
    for await (const { batch } of scan(file, 0, bufferBytes)) {
      if (!batch.isCrcValid()) break;
      yield batch;
      end += batch.bytes.length;
    }
    if (end < file.size) {
      throw new Fault("corrupt", `Cannot rewrite "${path}": no valid batch at byte ${end}`);
    }
  } finally {
    await file.close();
  }
}

/** Removes the files of an unfinished rewrite, and releases their space. */
export async function removeCleaned(
  files: Files,
  { directory, scratch }: RewriteRequest,
): Promise<void> {
  for (const { name } of (await files.list(directory)) ?? []) {
    if (name.endsWith(CLEANED)) await files.remove(`${directory}/${name}`);
  }
  releaseScratch(scratch);
}

/** Writes one segment. Its methods throw Fault "disk full" if it exceeds the scratch space. */
export class CleanedWriter {
  readonly #files: Files;
  readonly #request: RewriteRequest;
  readonly #baseOffset: number;
  readonly #index: IndexBuilder;
  #file: DataFile | undefined;
  #buffer: Uint8Array | undefined;
  #bufferedBytes = 0;
  #sizeBytes = 0;
  #syncedBytes = 0;

  constructor(files: Files, request: RewriteRequest, baseOffset: number) {
    this.#files = files;
    this.#request = request;
    this.#baseOffset = baseOffset;
    this.#index = new IndexBuilder(baseOffset, request.indexIntervalBytes);
  }

  async write(batch: Batch): Promise<void> {
    const { bytes } = batch;
    this.#index.add(batch, this.#sizeBytes);
    this.#sizeBytes += bytes.length;
    this.#buffer ??= new Uint8Array(this.#request.bufferBytes);
    if (this.#bufferedBytes + bytes.length > this.#buffer.length) await this.#flush([bytes]);
    else {
      // A view would keep the whole chunk that the batch was read from in memory.
      this.#buffer.set(bytes, this.#bufferedBytes);
      this.#bufferedBytes += bytes.length;
    }
  }

  /** Completes and syncs the files. They get the modification time of the segment `lastSource`. */
  async finish(txnindex: Uint8Array, lastSource: number): Promise<void> {
    const files = this.#files;
    const { directory } = this.#request;
    await (await this.#flush([])).sync();
    await this.close();
    const [index, timeindex] = [this.#index.offsetIndex(), this.#index.timeIndex()];
    await this.#claim(index.length + timeindex.length + txnindex.length);
    await files.writeWhole(this.#path("index"), index);
    await files.writeWhole(this.#path("timeindex"), timeindex);
    if (txnindex.length > 0) await files.writeWhole(this.#path("txnindex"), txnindex);
    const modifiedMs = files.modifiedMs(`${directory}/${segmentFileName(lastSource, "log")}`);
    if (modifiedMs !== undefined) await files.setModified(this.#path("log"), modifiedMs);
    // Recovery recognises an unfinished swap by the `.cleaned` names that remain.
    await files.syncDirectory(directory);
  }

  async close(): Promise<void> {
    const file = this.#file;
    this.#file = undefined;
    await file?.close();
  }

  async #flush(more: readonly Uint8Array[]): Promise<DataFile> {
    this.#file ??= await this.#files.open(this.#path("log"), { create: true });
    const file = this.#file;
    if (this.#buffer === undefined || this.#sizeBytes === file.size) return file;
    await this.#claim(this.#sizeBytes - file.size);
    file.write([this.#buffer.subarray(0, this.#bufferedBytes), ...more], file.size);
    this.#bufferedBytes = 0;
    if (file.size - this.#syncedBytes >= SYNC_BYTES) {
      await file.sync();
      this.#syncedBytes = file.size;
    }
    return file;
  }

  #claim(bytes: number): Promise<void> {
    const { scratch, directory } = this.#request;
    return claimScratch(scratch, { files: this.#files, directory }, bytes);
  }

  #path(suffix: SegmentSuffix): string {
    return `${this.#request.directory}/${segmentFileName(this.#baseOffset, suffix)}${CLEANED}`;
  }
}
