// Stores local segments as objects, a few at a time and within the copy quota. It knows nothing of
// manifests. Memory does not depend on the size of a segment: an upload has 18 MiB of buffers.

import { Fault } from "@odradek/base";
import type { PinnedFile } from "@odradek/log/disk/pinned_file";
import { atMost } from "@odradek/base/async/at_most";
import type { RemoteLeadership, UploadRequest } from "../contract.ts";
import { hasKind, StorageError } from "../failure.ts";
import { encodeFrame } from "../format/frame.ts";
import { dataKey } from "../format/keys.ts";
import type { SegmentEntry } from "../format/manifest.ts";
import { encodeIndex } from "../format/segment_index.ts";
import type { StoredLog } from "../format/stored_log.ts";
import type { Quota } from "../quota.ts";
import type { Tuning } from "../tuning.ts";
import { ObjectSink } from "./object_sink.ts";
import { SegmentSource } from "./segment_source.ts";
import type { UploadProgress } from "./upload_progress.ts";

export interface UploaderOptions {
  readonly openSource: (path: string) => Promise<PinnedFile>;
  readonly quota: Quota;
  readonly tuning: Pick<Tuning, "blockBytes" | "partBytes" | "concurrentUploads">;
}

export type LocalSegment = Omit<UploadRequest, keyof RemoteLeadership>;

export interface UploadTarget extends StoredLog {
  readonly name: string;
  readonly signal: AbortSignal;
  /** After a failure "unavailable", the same target and segment resume the upload. */
  readonly progress: UploadProgress;
}

/** The blocks that are read from the disk at once. */
const WINDOW_BLOCKS = 8;

export class Uploader {
  readonly #options: UploaderOptions;
  readonly #slots: ReturnType<typeof atMost>;
  /** The memory of finished uploads. It is reused unless the garbage collector has freed it. */
  readonly #spare: WeakRef<Uint8Array>[] = [];

  constructor(options: UploaderOptions) {
    this.#options = options;
    this.#slots = atMost(options.tuning.concurrentUploads);
  }

  /** After a failure, the caller must resume it, or delete the objects with the target's name. */
  async upload(segment: LocalSegment, target: UploadTarget): Promise<SegmentEntry> {
    return (await this.uploadFrom(this.#options.openSource, segment, target)).entry;
  }

  uploadFrom(
    openSource: UploaderOptions["openSource"],
    segment: LocalSegment,
    target: UploadTarget,
  ): Promise<{ readonly entry: SegmentEntry; readonly recordCount: number }> {
    const { tuning } = this.#options;
    return this.#slots(async () => {
      const { objects, prefix, name, progress, signal } = target;
      const key = dataKey(prefix, name, "log");
      signal.throwIfAborted();
      try {
        await progress.resume(objects, key);
        const file = await openSource(segment.path);
        const source = new SegmentSource(file, segment, tuning.blockBytes);
        await this.#putRecords(source, segment.sizeBytes, target).finally(() => file.close());
        return { entry: await putIndex(source, segment, target), recordCount: source.recordCount };
      } catch (error) {
        if (hasKind(error, "unavailable")) await progress.noteFailure(objects, key);
        throw error instanceof Fault ? new StorageError("source unreadable", error.message) : error;
      }
    });
  }

  async #putRecords(source: SegmentSource, sizeBytes: number, target: UploadTarget): Promise<void> {
    const { objects, prefix, name, signal, progress } = target;
    const { quota, tuning } = this.#options;
    const partBytes = Math.min(sizeBytes, tuning.partBytes);
    const totalBytes = 2 * partBytes + Math.min(sizeBytes, WINDOW_BLOCKS * tuning.blockBytes);
    const spare = this.#spare.pop()?.deref();
    const memory = spare && spare.length >= totalBytes ? spare : new Uint8Array(totalBytes);
    const sink = new ObjectSink({
      objects,
      key: dataKey(prefix, name, "log"),
      pendingKey: dataKey(prefix, name, "pending"),
      buffers: [memory.subarray(0, partBytes), memory.subarray(partBytes, 2 * partBytes)],
      progress,
    });
    try {
      for await (const block of source.read(memory.subarray(2 * partBytes, totalBytes))) {
        const { blocks } = source;
        const isNew = progress.noteBlock(blocks.length - 1, blocks.at(-1)?.crc ?? 0);
        if (isNew) await quota.take(block.length, signal);
        await sink.write(block);
      }
      await sink.finish();
    } finally {
      await sink.settled();
      this.#spare.push(new WeakRef(memory));
    }
  }
}

async function putIndex(
  { blocks, firstTimestamp, lastBatch }: SegmentSource,
  segment: LocalSegment,
  { objects, prefix, name }: UploadTarget,
): Promise<SegmentEntry> {
  const index = encodeIndex(segment, blocks, segment.aborted);
  const snapshot = encodeFrame("snapshot", segment.producerSnapshot);
  await objects.put(dataKey(prefix, name, "index"), Buffer.concat([index, snapshot]));
  return {
    name,
    startOffset: segment.startOffset,
    endOffset: segment.endOffset,
    sizeBytes: blocks.at(-1)?.endPosition ?? 0,
    firstTimestamp,
    maxTimestamp: blocks.reduce((max, block) => Math.max(max, block.maxTimestamp), -1),
    modifiedMs: Math.floor(segment.modifiedMs),
    indexBytes: index.length,
    snapshotBytes: snapshot.length,
    ...(lastBatch && { lastBatch }),
  };
}
