// Lists, downloads and decodes the manifests, pages and indexes of one partition, without a cache.

import { corruptObject, hasKind, StorageError } from "../failure.ts";
import { getBytes, type ListedObject, listPages, type Objects } from "../objects/objects.ts";
import { decodeFrame } from "./frame.ts";
import {
  DATA_FOLDER,
  dataKey,
  FENCE_SEQUENCE,
  MANIFEST_FOLDER,
  type ManifestName,
  parseDataKey,
  parseManifestKey,
} from "./keys.ts";
import {
  checkManifestSize,
  decodeManifest,
  decodePage,
  EMPTY_MANIFEST,
  endOffsetOf,
  encodeManifest,
  type ManifestEntry,
  type LogManifest,
  type PageEntry,
  type SegmentEntry,
} from "./manifest.ts";
import { SegmentIndex } from "./segment_index.ts";

export interface StoredLog {
  readonly objects: Objects;
  /** The partition's prefix. */
  readonly prefix: string;
}

export type ListedManifest = ListedObject & ManifestName;

/** The content of a manifest folder: a partition's segments, or the catalog of backups. */
export interface ManifestCodec<Manifest> {
  readonly empty: Manifest;
  readonly encode: (manifest: Manifest) => Uint8Array;
  /** Throws StorageError "corrupt". */
  readonly decode: (key: string, bytes: Uint8Array) => Manifest;
  /** The message for data without a manifest. */
  readonly lossProblem: string;
}

export const LOG_MANIFEST: ManifestCodec<LogManifest> = {
  empty: EMPTY_MANIFEST,
  encode: encodeManifest,
  decode: decodeManifest,
  lossProblem: "the partition has segments but no manifest; see odradek tiered repair",
};

export interface NewestManifest<Manifest = LogManifest> {
  readonly manifest: Manifest;
  readonly sizeBytes: number;
  /** The fences and manifests among which it was found. */
  readonly listed: readonly ListedManifest[];
}

const LISTED_MAX = 100_000;
const ATTEMPTS_MAX = 8;

/**
 * Lists fences and manifests in ascending order. A writer deletes a key only after it has written
 * a higher one, so an ordered listing sees at least one of the two. An unordered one can miss both.
 */
export async function listManifests({ objects, prefix }: StoredLog): Promise<ListedManifest[]> {
  const listed: ListedManifest[] = [];
  for await (const page of listPages(objects, prefix + MANIFEST_FOLDER)) {
    for (const object of page) {
      const name = parseManifestKey(prefix, object.key);
      if (name === undefined) continue;
      if (object.key <= (listed.at(-1)?.key ?? "")) throw unorderedListing(prefix);
      if (listed.push({ ...object, ...name }) > LISTED_MAX) {
        throw corruptObject(object.key, `its folder has more than ${LISTED_MAX} manifests`);
      }
    }
  }
  return listed;
}

function unorderedListing(prefix: string): StorageError {
  const remedy = "set rsm.config.storage.s3.bucket.name to a general purpose bucket";
  return new StorageError("unavailable", `The listing of "${prefix}" is not ordered; ${remedy}`);
}

export function readNewestManifest(log: StoredLog): Promise<NewestManifest> {
  return readNewest(log, LOG_MANIFEST);
}

/** A corrupt or lost manifest is an error: with an older or empty one, sweeps lose records. */
export async function readNewest<Manifest>(
  log: StoredLog,
  codec: ManifestCodec<Manifest>,
): Promise<NewestManifest<Manifest>> {
  for (let attempt = 1; ; attempt++) {
    const listed = await listManifests(log);
    const newest = listed.findLast(({ sequence }) => sequence !== FENCE_SEQUENCE);
    if (newest === undefined) {
      if (!(await hasData(log))) return { manifest: codec.empty, sizeBytes: 0, listed };
      // Segments follow the first manifest, but both may have been written since the listing.
      if (attempt === 1) continue;
      throw corruptObject(log.prefix + MANIFEST_FOLDER, codec.lossProblem);
    }
    const { key, sizeBytes } = newest;
    checkManifestSize(key, sizeBytes);
    try {
      const bytes = await getBytes(log.objects, key, { length: sizeBytes });
      return { manifest: codec.decode(key, bytes), sizeBytes, listed };
    } catch (error) {
      if (!hasKind(error, "missing")) throw error;
      if (attempt < ATTEMPTS_MAX) continue;
      throw new StorageError("unavailable", `Manifest "${key}" was replaced while it was read`);
    }
  }
}

/**
 * Rejects if a later manifest must have been lost. Every upload begins at the end of a confirmed
 * manifest, so none begins beyond a manifest that is read afterwards. It lists all data objects.
 */
export async function checkManifestIsCurrent(log: StoredLog): Promise<void> {
  let lastStart = 0;
  for await (const page of listPages(log.objects, log.prefix + DATA_FOLDER)) {
    for (const { key } of page) lastStart = parseDataKey(log.prefix, key)?.startOffset ?? lastStart;
  }
  if (lastStart === 0) return;
  const endOffset = endOffsetOf((await readNewestManifest(log)).manifest);
  if (lastStart <= endOffset) return;
  const problem = `the manifest ends at offset ${endOffset}, but a segment begins at ${lastStart}`;
  throw corruptObject(log.prefix + MANIFEST_FOLDER, `${problem}; see odradek tiered repair`);
}

async function hasData({ objects, prefix }: StoredLog): Promise<boolean> {
  for await (const page of listPages(objects, prefix + DATA_FOLDER)) {
    if (page.length > 0) return true;
  }
  return false;
}

export async function readPage(log: StoredLog, page: PageEntry): Promise<readonly ManifestEntry[]> {
  const key = dataKey(log.prefix, page.name, "page");
  return decodePage(key, await getBytes(log.objects, key, { length: page.pageBytes }), page);
}

export async function readIndex(log: StoredLog, segment: SegmentEntry): Promise<SegmentIndex> {
  const key = dataKey(log.prefix, segment.name, "index");
  const frame = await getBytes(log.objects, key, { length: segment.indexBytes });
  return new SegmentIndex(key, frame, segment);
}

/** Like `readIndex`, but also verifies the producer snapshot, in the same request. */
export async function readIndexObject(
  log: StoredLog,
  segment: SegmentEntry,
): Promise<SegmentIndex> {
  const { name, indexBytes, snapshotBytes } = segment;
  const key = dataKey(log.prefix, name, "index");
  const bytes = await getBytes(log.objects, key, { length: indexBytes + snapshotBytes });
  const index = new SegmentIndex(key, bytes.subarray(0, indexBytes), segment);
  decodeFrame("snapshot", key, bytes.subarray(indexBytes));
  return index;
}

export async function readSnapshot(log: StoredLog, segment: SegmentEntry): Promise<Uint8Array> {
  const key = dataKey(log.prefix, segment.name, "index");
  const range = { position: segment.indexBytes, length: segment.snapshotBytes };
  return decodeFrame("snapshot", key, await getBytes(log.objects, key, range));
}
