// Checks that the objects of a partition's manifest exist and are intact. It only reads.

import type { Clock } from "@odradek/base";
import type { RemoteVerifyRequest, VerifyResult } from "./contract.ts";
import { hasKind } from "./failure.ts";
import { dataKey } from "./format/keys.ts";
import {
  type ManifestEntry,
  endOffsetOf,
  type LogManifest,
  type PageEntry,
  type SegmentEntry,
} from "./format/manifest.ts";
import { walkSegments } from "./format/manifest_tree.ts";
import {
  readIndex,
  readNewestManifest,
  readPage,
  readSnapshot,
  type StoredLog,
} from "./format/stored_log.ts";
import { getBytes } from "./objects/objects.ts";

export interface VerifyOptions extends Omit<RemoteVerifyRequest, "partition"> {
  readonly clock: Clock;
  readonly chunkBytes: number;
  /** Default: the newest manifest. */
  readonly readManifest?: () => Promise<LogManifest>;
  /** With 0, the slice checks one segment's index and at most one chunk. */
  readonly sliceMs?: number;
  /** Receives each problem, with an offset from which a slice of 0 ms finds it again. */
  readonly found?: (offset: number, problem: string) => void;
}

interface Problem {
  readonly entry: ManifestEntry;
  readonly offset: number;
  readonly message: string;
}

const SLICE_MS = 2000;
const PROBLEMS_MAX = 100;

/** Rejects if the store is unavailable. A segment counts in the slice that finishes it. */
export async function verifySlice(log: StoredLog, options: VerifyOptions): Promise<VerifyResult> {
  try {
    return await new Verification(log, options).run();
  } catch (error) {
    if (!hasKind(error, "missing", "corrupt")) throw error;
    options.found?.(options.fromOffset, error.message);
    return { segments: 0, bytes: 0, problems: [error.message], endOffset: -1, nextOffset: -1 };
  }
}

class Verification {
  readonly #log: StoredLog;
  readonly #options: VerifyOptions;
  readonly #deadlineMs: number;
  readonly #problems: Problem[] = [];
  /** The end of the last intact chunk. */
  #checkedOffset: number;

  constructor(log: StoredLog, options: VerifyOptions) {
    this.#log = log;
    this.#options = options;
    this.#deadlineMs = options.clock.monotonic() + (options.sliceMs ?? SLICE_MS);
    this.#checkedOffset = options.fromOffset;
  }

  async run(): Promise<VerifyResult> {
    const manifest = await this.#manifest();
    const loadPage = async (page: PageEntry) =>
      (await this.#noting(page, readPage(this.#log, page))) ?? [];
    const isAhead = (entry: ManifestEntry): boolean => entry.endOffset > this.#options.fromOffset;
    const endOffset = endOffsetOf(manifest);
    let [segments, bytes, nextOffset] = [0, 0, -1];
    for await (const segment of walkSegments(manifest, loadPage, isAhead)) {
      const reached = (await this.#noting(segment, this.#check(segment))) ?? segment.endOffset;
      if (reached === segment.endOffset) {
        segments++;
        bytes += segment.sizeBytes;
      }
      if (this.#isOver && reached < endOffset) {
        nextOffset = reached;
        break;
      }
    }
    return { segments, bytes, problems: await this.#currentProblems(), endOffset, nextOffset };
  }

  async #manifest(): Promise<LogManifest> {
    return this.#options.readManifest?.() ?? (await readNewestManifest(this.#log)).manifest;
  }

  get #isOver(): boolean {
    const isLate = this.#options.clock.monotonic() >= this.#deadlineMs;
    return isLate || this.#problems.length >= PROBLEMS_MAX;
  }

  /** Returns the offset up to which the segment was checked. */
  async #check(segment: SegmentEntry): Promise<number> {
    const { isDeep, fromOffset, chunkBytes } = this.#options;
    const { objects, prefix } = this.#log;
    const key = dataKey(prefix, segment.name, "log");
    const lastByte = { position: segment.sizeBytes - 1, length: Math.min(1, segment.sizeBytes) };
    const [index] = await Promise.all([
      readIndex(this.#log, segment),
      readSnapshot(this.#log, segment),
      getBytes(objects, key, lastByte),
    ]);
    for (let block = index.blockAt(fromOffset); isDeep && block < index.blockCount; ) {
      const range = index.rangeFrom(block, chunkBytes);
      const bytes = { position: index.position(block), length: index.bytesOf(range) };
      const corrupt = index.findCorrupt(range, await getBytes(objects, key, bytes));
      if (corrupt !== undefined) throw index.corruptBlock(key, corrupt);
      block = range.end;
      this.#checkedOffset = index.endOffset(block - 1);
      if (this.#isOver && block < index.blockCount) return this.#checkedOffset;
    }
    return segment.endOffset;
  }

  async #noting<Result>(entry: ManifestEntry, check: Promise<Result>): Promise<Result | undefined> {
    try {
      return await check;
    } catch (error) {
      if (!hasKind(error, "missing", "corrupt")) throw error;
      const offset = Math.max(entry.startOffset, this.#checkedOffset);
      this.#problems.push({ entry, offset, message: error.message });
      return undefined;
    }
  }

  /** Omits the objects that retention has removed during the check. */
  async #currentProblems(): Promise<string[]> {
    if (this.#problems.length === 0) return [];
    const [first] = (await this.#manifest()).entries;
    if (first === undefined) return [];
    return this.#problems
      .filter(({ entry }) => entry.name === first.name || entry.startOffset > first.startOffset)
      .map(({ entry, offset, message }) => {
        this.#options.found?.(offset, message);
        return `Offsets ${entry.startOffset} to ${entry.endOffset - 1}: ${message}`;
      });
  }
}
