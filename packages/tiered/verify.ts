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
  totalsOf,
} from "./format/manifest.ts";
import { walkSegments } from "./format/manifest_tree.ts";
import {
  readIndexObject,
  readNewestManifest,
  readPage,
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

/** The end of the last intact chunk of a segment. */
type Cursor = { offset: number };

const GROUP_SEGMENTS_MAX = 32;
const GROUP_CHUNKS_MAX = 3;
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

  constructor(log: StoredLog, options: VerifyOptions) {
    this.#log = log;
    this.#options = options;
    this.#deadlineMs = options.clock.monotonic() + (options.sliceMs ?? SLICE_MS);
  }

  async run(): Promise<VerifyResult> {
    const manifest = await this.#manifest();
    const endOffset = endOffsetOf(manifest);
    let [segments, bytes, nextOffset] = [0, 0, -1];
    for await (const group of this.#groupsOf(manifest)) {
      const checks = group.map((segment) =>
        this.#noting(segment, (cursor) => this.#check(segment, cursor, group.length === 1)),
      );
      const ends = (await Promise.all(checks)).map((end, i) => end ?? group[i]?.endOffset ?? 0);
      for (const { sizeBytes } of group.filter((segment, i) => segment.endOffset === ends[i])) {
        segments++;
        bytes += sizeBytes;
      }
      const reached = ends.at(-1) ?? endOffset;
      if (this.#isOver && reached < endOffset) {
        nextOffset = reached;
        break;
      }
    }
    return { segments, bytes, problems: await this.#currentProblems(), endOffset, nextOffset };
  }

  /** Small segments are checked together, since their time is mostly the latency of requests. */
  async *#groupsOf(manifest: LogManifest): AsyncGenerator<SegmentEntry[]> {
    const { fromOffset, sliceMs, chunkBytes } = this.#options;
    const loadPage = async (page: PageEntry) =>
      (await this.#noting(page, () => readPage(this.#log, page))) ?? [];
    const isAhead = (entry: ManifestEntry): boolean => entry.endOffset > fromOffset;
    const countMax = sliceMs === 0 ? 1 : GROUP_SEGMENTS_MAX;
    let group: SegmentEntry[] = [];
    for await (const segment of walkSegments(manifest, loadPage, isAhead)) {
      const isFull = totalsOf(group).sizeBytes + segment.sizeBytes > GROUP_CHUNKS_MAX * chunkBytes;
      if (group.length > 0 && isFull) yield group.splice(0);
      if (group.push(segment) < countMax) continue;
      yield group;
      group = [];
    }
    if (group.length > 0) yield group;
  }

  async #manifest(): Promise<LogManifest> {
    return this.#options.readManifest?.() ?? (await readNewestManifest(this.#log)).manifest;
  }

  get #isOver(): boolean {
    const isLate = this.#options.clock.monotonic() >= this.#deadlineMs;
    return isLate || this.#problems.length >= PROBLEMS_MAX;
  }

  /** Returns the offset up to which the segment was checked. */
  async #check(segment: SegmentEntry, cursor: Cursor, mayStop: boolean): Promise<number> {
    const { isDeep, chunkBytes } = this.#options;
    const { objects, prefix } = this.#log;
    const { sizeBytes } = segment;
    const key = dataKey(prefix, segment.name, "log");
    const isReadWhole = isDeep && sizeBytes <= chunkBytes;
    const lastByte = { position: sizeBytes - 1, length: isReadWhole ? 0 : Math.min(1, sizeBytes) };
    const [index] = await Promise.all([
      readIndexObject(this.#log, segment),
      getBytes(objects, key, lastByte),
    ]);
    for (let block = index.blockAt(cursor.offset); isDeep && block < index.blockCount;) {
      const range = index.rangeFrom(block, chunkBytes);
      const bytes = { position: index.position(block), length: index.bytesOf(range) };
      const corrupt = index.findCorrupt(range, await getBytes(objects, key, bytes));
      if (corrupt !== undefined) throw index.corruptBlock(key, corrupt);
      block = range.end;
      cursor.offset = index.endOffset(block - 1);
      if (mayStop && this.#isOver && block < index.blockCount) return cursor.offset;
    }
    return segment.endOffset;
  }

  /** A corrupt object is read twice, since a download can also be corrupted in transit. */
  async #noting<Result>(
    entry: ManifestEntry,
    check: (cursor: Cursor) => Promise<Result>,
  ): Promise<Result | undefined> {
    const cursor = { offset: Math.max(entry.startOffset, this.#options.fromOffset) };
    try {
      return await check(cursor).catch((error: unknown) => {
        if (!hasKind(error, "corrupt")) throw error;
        return check(cursor);
      });
    } catch (error) {
      if (!hasKind(error, "missing", "corrupt")) throw error;
      this.#problems.push({ entry, offset: cursor.offset, message: error.message });
      return undefined;
    }
  }

  /** Omits the objects that retention has removed during the check. */
  async #currentProblems(): Promise<string[]> {
    if (this.#problems.length === 0) return [];
    const [first] = (await this.#manifest()).entries;
    if (first === undefined) return [];
    return this.#problems
      .sort((a, b) => a.offset - b.offset)
      .filter(({ entry }) => entry.name === first.name || entry.startOffset > first.startOffset)
      .map(({ entry, offset, message }) => {
        this.#options.found?.(offset, message);
        return `Offsets ${entry.startOffset} to ${entry.endOffset - 1}: ${message}`;
      });
  }
}
