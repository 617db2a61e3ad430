// Deletes objects that no manifest can name again. Sweeps find them by listing, so an interrupted
// upload or deletion needs no record of its own. A complete listing also reveals missing objects.

import { hasKind } from "../failure.ts";
import { DATA_FOLDER, type DataName, dataName, parseDataKey, type Term } from "../format/keys.ts";
import { type ManifestEntry, keysOf, type LogManifest, totalsOf } from "../format/manifest.ts";
import { type LoadPage, walkEntries, walkSegments } from "../format/manifest_tree.ts";
import { readPage, type StoredLog } from "../format/stored_log.ts";
import { listPages, type Objects } from "../objects/objects.ts";
import { OFFSETS_MAX } from "../reading/unreadable_offsets.ts";

/** The state of a writer between two changes of its manifest. */
export interface SweepBasis {
  /** A confirmed manifest of `term`. */
  readonly manifest: LogManifest;
  readonly term: Term;
  /** The term's objects from this serial number on were written later. */
  readonly nextSerial: number;
  /** The name of an upload that may still be published. */
  readonly uploadName: string | undefined;
  /** Objects that begin after this offset need no check. */
  readonly offsetMax: number;
  /** Only reports missing objects, and deletes nothing. */
  readonly isDryRun?: boolean;
}

/**
 * Verifies the objects at an offset against the newest manifest, and records a failure. The basis
 * of a sweep cannot prove a loss, because a successor may have expired the objects since.
 */
export type VerifyOffset = (prefix: string, offset: number) => Promise<unknown>;

const PARALLEL_DELETES = 8;
/** The "log" and the "index" object. */
const OBJECTS_PER_SEGMENT = 2;

/** Deletes the expired and orphaned objects of a partition. Returns the number of segments. */
export async function sweepPartition(
  log: StoredLog,
  basis: SweepBasis,
  verifyOffset: VerifyOffset,
): Promise<number> {
  const loadPage: LoadPage = (page) =>
    readPage(log, page).catch(async (error: unknown) => {
      if (hasKind(error, "missing", "corrupt")) await verifyOffset(log.prefix, page.startOffset);
      throw error;
    });
  const objectCounts = new Map<string, number>();
  let segments = 0;
  for await (const page of listPages(log.objects, log.prefix + DATA_FOLDER)) {
    const named = page.flatMap(({ key }) => {
      const name = parseDataKey(log.prefix, key);
      return name === undefined ? [] : [{ key, ...name }];
    });
    const inRange = named.filter(({ startOffset }) => startOffset <= basis.offsetMax);
    const candidates = inRange.filter((name) => isDecided(name, basis));
    const live = await liveKeys({ prefix: log.prefix, loadPage }, basis.manifest, candidates);
    for (const name of candidates.filter(({ key }) => live.has(key)).map(dataName)) {
      objectCounts.set(name, (objectCounts.get(name) ?? 0) + 1);
    }
    const garbage = candidates.map(({ key }) => key).filter((key) => !live.has(key));
    if (basis.isDryRun !== true) await deleteObjects(log.objects, garbage);
    segments += garbage.filter((key) => key.endsWith(".log")).length;
    if (inRange.length < named.length) break;
  }
  if (basis.offsetMax === Number.POSITIVE_INFINITY) {
    const offsets = await incompleteOffsets(log, basis.manifest, objectCounts);
    for (const offset of offsets.slice(-OFFSETS_MAX)) await verifyOffset(log.prefix, offset);
  }
  return segments;
}

/**
 * The start offsets of the entries that lack an object, given the number of listed objects by
 * entry name. It sends no request if all segments are complete.
 */
async function incompleteOffsets(
  log: StoredLog,
  manifest: LogManifest,
  objectCounts: ReadonlyMap<string, number>,
): Promise<number[]> {
  const complete = [...objectCounts.values()].filter((count) => count === OBJECTS_PER_SEGMENT);
  if (complete.length === totalsOf(manifest.entries).segmentCount) return [];
  const offsets: number[] = [];
  const loadPage: LoadPage = async (page) => {
    if (objectCounts.has(page.name)) return await readPage(log, page);
    offsets.push(page.startOffset);
    return [];
  };
  for await (const { name, startOffset } of walkSegments(manifest, loadPage, () => true)) {
    if (objectCounts.get(name) !== OBJECTS_PER_SEGMENT) offsets.push(startOffset);
  }
  return offsets;
}

/** Whether an object is garbage unless the manifest of the basis names it. */
function isDecided(name: DataName, basis: SweepBasis): boolean {
  // This writer may have been fenced without knowing it.
  if (name.term > basis.term) return false;
  if (name.term !== basis.term) return true;
  return name.serial < basis.nextSerial && dataName(name) !== basis.uploadName;
}

/** The keys that the manifest names within the offsets of the candidates. */
async function liveKeys(
  { prefix, loadPage }: { readonly prefix: string; readonly loadPage: LoadPage },
  { entries }: LogManifest,
  candidates: readonly DataName[],
): Promise<Set<string>> {
  const offsets = candidates.map(({ startOffset }) => startOffset);
  const [min, max] = [Math.min(...offsets), Math.max(...offsets)];
  const overlaps = (entry: ManifestEntry): boolean =>
    entry.endOffset > min && entry.startOffset <= max;
  const live = new Set<string>();
  for await (const entry of walkEntries(entries, loadPage, overlaps)) {
    for (const key of keysOf(prefix, entry)) live.add(key);
  }
  return live;
}

/** Deletes everything under a prefix, and returns the number of objects. */
export async function sweepPrefix(objects: Objects, prefix: string): Promise<number> {
  let count = 0;
  for await (const page of listPages(objects, prefix)) {
    const keys = page.map(({ key }) => key);
    await deleteObjects(objects, keys);
    count += keys.length;
  }
  return count;
}

/** Also aborts the multipart upload that a "pending" object marks. */
export async function deleteObjects(objects: Objects, keys: readonly string[]): Promise<void> {
  const deleteOne = async (key: string): Promise<void> => {
    if (key.endsWith(".pending")) await objects.abortUploads(key.replace(/pending$/, "log"));
    await objects.delete(key);
  };
  for (let i = 0; i < keys.length; i += PARALLEL_DELETES) {
    await Promise.all(keys.slice(i, i + PARALLEL_DELETES).map(deleteOne));
  }
}
