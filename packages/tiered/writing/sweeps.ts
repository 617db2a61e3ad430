// Deletes objects that no manifest can name again. Sweeps find them by listing, so an interrupted
// upload or deletion needs no record of its own.

import { DATA_FOLDER, type DataName, dataName, parseDataKey, type Term } from "../format/keys.ts";
import { type ManifestEntry, keysOf, type LogManifest } from "../format/manifest.ts";
import { walkEntries } from "../format/manifest_tree.ts";
import { readPage, type StoredLog } from "../format/stored_log.ts";
import { listPages, type Objects } from "../objects/objects.ts";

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
}

const PARALLEL_DELETES = 8;

/** Deletes the expired and orphaned objects of a partition. Returns the number of segments. */
export async function sweepPartition(log: StoredLog, basis: SweepBasis): Promise<number> {
  let segments = 0;
  for await (const page of listPages(log.objects, log.prefix + DATA_FOLDER)) {
    const named = page.flatMap(({ key }) => {
      const name = parseDataKey(log.prefix, key);
      return name === undefined ? [] : [{ key, ...name }];
    });
    const inRange = named.filter(({ startOffset }) => startOffset <= basis.offsetMax);
    const candidates = inRange.filter((name) => isDecided(name, basis));
    const live = await liveKeys(log, basis.manifest, candidates);
    const garbage = candidates.map(({ key }) => key).filter((key) => !live.has(key));
    await deleteObjects(log.objects, garbage);
    segments += garbage.filter((key) => key.endsWith(".log")).length;
    if (inRange.length < named.length) break;
  }
  return segments;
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
  log: StoredLog,
  { entries }: LogManifest,
  candidates: readonly DataName[],
): Promise<Set<string>> {
  const offsets = candidates.map(({ startOffset }) => startOffset);
  const [min, max] = [Math.min(...offsets), Math.max(...offsets)];
  const overlaps = (entry: ManifestEntry): boolean =>
    entry.endOffset > min && entry.startOffset <= max;
  const live = new Set<string>();
  for await (const entry of walkEntries(entries, (page) => readPage(log, page), overlaps)) {
    for (const key of keysOf(log.prefix, entry)) live.add(key);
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
