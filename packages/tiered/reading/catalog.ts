// Gives readers the manifest, pages and indexes of a partition. A leader reads by its confirmed
// manifest. Other replicas cache the newest one until it lacks an offset or names a deleted object.

import type { Clock } from "@odradek/base";
import { hasKind, StorageError } from "../failure.ts";
import { dataKey, FENCE_SEQUENCE, MANIFEST_FOLDER } from "../format/keys.ts";
import {
  type ManifestEntry,
  endOffsetOf,
  isPage,
  type LogManifest,
  type PageEntry,
  type SegmentEntry,
} from "../format/manifest.ts";
import { walkSegments } from "../format/manifest_tree.ts";
import type { SegmentIndex } from "../format/segment_index.ts";
import { readIndex, readNewestManifest, readPage, type StoredLog } from "../format/stored_log.ts";
import type { CatalogCache } from "./catalog_cache.ts";
import { checkedDownload, type DownloadContext } from "./checked_download.ts";

export interface CatalogOptions extends DownloadContext {
  readonly clock: Clock;
  readonly cache: CatalogCache;
  readonly confirmed: (prefix: string) => LogManifest | undefined;
}

export interface OpenSegment {
  /** The key of its records. */
  readonly key: string;
  readonly index: SegmentIndex;
}

interface Loaded {
  readonly manifest: LogManifest;
  readonly sizeBytes: number;
  /** Orders the starts of all loads. */
  readonly serial: number;
  readonly expiresMs: number;
}

/** The lifetime of a manifest below a fence. The new leader may not have adopted it. */
const UNCONFIRMED_MS = 1000;
/** Decoded JSON needs about this multiple of its size. */
const DECODED_FACTOR = 2;

export class Catalog {
  readonly #options: CatalogOptions;
  #loads = 0;

  constructor(options: CatalogOptions) {
    this.#options = options;
  }

  /** Runs a query on a known manifest, and again on the newest if it fails with "missing". */
  async query<Result>(prefix: string, run: (log: RemoteLog) => Promise<Result>): Promise<Result> {
    const { cache, clock, confirmed } = this.#options;
    const runOn = (manifest: LogManifest) => run(new RemoteLog(prefix, manifest, this.#options));
    const own = confirmed(prefix);
    try {
      if (own !== undefined) return await runOn(own);
    } catch (error) {
      if (!hasKind(error, "missing")) throw error;
    }
    const [key, loadsBefore] = [prefix + MANIFEST_FOLDER, this.#loads];
    const sizeOf = ({ sizeBytes }: Loaded): number => DECODED_FACTOR * sizeBytes;
    for (;;) {
      const loading = cache.get(key, () => this.#load(prefix), sizeOf);
      const { manifest, serial, expiresMs } = await loading;
      const isNewest = serial > loadsBefore;
      try {
        if (isNewest || clock.monotonic() < expiresMs) return await runOn(manifest);
      } catch (error) {
        if (isNewest || !hasKind(error, "missing")) throw error;
      }
      cache.invalidate(key, loading);
    }
  }

  /** The smallest entry with an offset that is in memory. Throws StorageError "timeout". */
  cachedEntry(prefix: string, offset: number): ManifestEntry {
    const { cache, confirmed } = this.#options;
    const find = (entries: readonly ManifestEntry[] = []): ManifestEntry | undefined => {
      const entry = entries.find((one) => one.startOffset <= offset && offset < one.endOffset);
      if (entry === undefined || !isPage(entry)) return entry;
      return find(cache.peek<ManifestEntry[]>(dataKey(prefix, entry.name, "page"))) ?? entry;
    };
    const manifest = confirmed(prefix) ?? cache.peek<Loaded>(prefix + MANIFEST_FOLDER)?.manifest;
    const found = find(manifest?.entries);
    if (found !== undefined) return found;
    throw new StorageError("timeout", `No cached manifest of "${prefix}" has offset ${offset}`);
  }

  async #load(prefix: string): Promise<Loaded> {
    const { clock } = this.#options;
    const serial = ++this.#loads;
    const { manifest, sizeBytes, listed } = await checkedDownload(this.#options, (objects) =>
      readNewestManifest({ objects, prefix }),
    );
    const isFenced = listed.at(-1)?.sequence === FENCE_SEQUENCE;
    const expiresMs = isFenced ? clock.monotonic() + UNCONFIRMED_MS : Number.POSITIVE_INFINITY;
    return { manifest, sizeBytes, serial, expiresMs };
  }
}

/** A partition as one manifest describes it. */
export class RemoteLog {
  readonly stored: StoredLog;
  readonly manifest: LogManifest;
  readonly #options: CatalogOptions;

  constructor(prefix: string, manifest: LogManifest, options: CatalogOptions) {
    this.stored = { objects: options.objects, prefix };
    this.manifest = manifest;
    this.#options = options;
  }

  segments(matches: (entry: ManifestEntry) => boolean): AsyncGenerator<SegmentEntry> {
    return walkSegments(this.manifest, (page) => this.page(page), matches);
  }

  /** The segments that overlap [from, to). */
  segmentsWithin(from: number, to: number): AsyncGenerator<SegmentEntry> {
    return this.segments(({ startOffset, endOffset }) => endOffset > from && startOffset < to);
  }

  async segmentAt(offset: number): Promise<SegmentEntry> {
    for await (const segment of this.segmentsWithin(offset, offset + 1)) return segment;
    throw this.outside(offset);
  }

  page(page: PageEntry): Promise<readonly ManifestEntry[]> {
    return this.#options.cache.get(
      dataKey(this.stored.prefix, page.name, "page"),
      () => this.#download((stored) => readPage(stored, page)),
      () => DECODED_FACTOR * page.pageBytes,
    );
  }

  open(segment: SegmentEntry): Promise<OpenSegment> {
    const key = dataKey(this.stored.prefix, segment.name, "log");
    const load = async (stored: StoredLog) => ({ key, index: await readIndex(stored, segment) });
    return this.#options.cache.get(
      key,
      () => this.#download(load),
      () => segment.indexBytes,
    );
  }

  outside(offset: number, kind: "missing" | "deleted" = "missing"): StorageError {
    const range = `[${this.manifest.startOffset}, ${endOffsetOf(this.manifest)})`;
    const message = `Offset ${offset} is outside the range ${range} of "${this.stored.prefix}"`;
    return new StorageError(kind, message);
  }

  #download<Value>(load: (stored: StoredLog) => Promise<Value>): Promise<Value> {
    return checkedDownload(this.#options, (objects) => load({ ...this.stored, objects }));
  }
}
