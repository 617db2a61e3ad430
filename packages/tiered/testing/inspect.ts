// Reads a simulated bucket synchronously, so that a test can check it after every change.

import { dataKey, FENCE_SEQUENCE, parseManifestKey } from "../format/keys.ts";
import {
  decodeManifest,
  decodePage,
  EMPTY_MANIFEST,
  type ManifestEntry,
  endOffsetOf,
  isPage,
  keysOf,
  type LogManifest,
  type SegmentEntry,
} from "../format/manifest.ts";

type Bucket = ReadonlyMap<string, Uint8Array>;

export interface InspectedPartition {
  /** The highest manifest; an empty one without a key if there is none. */
  readonly manifest: LogManifest;
  readonly manifestKey: string | undefined;
  readonly endOffset: number;
  /** `key` is that of the records. */
  readonly segments: readonly (SegmentEntry & { readonly key: string })[];
  /** The keys that the manifest names, but the bucket lacks. */
  readonly missingKeys: readonly string[];
  /** The keys that it does not name, including fences and older manifests. */
  readonly unreferencedKeys: readonly string[];
}

export function partitionPrefixes(objects: Bucket): string[] {
  return [...new Set(objects.keys().map((key) => key.replace(/[^/]+\/[^/]+$/, "")))].sort();
}

export function inspectPartition(objects: Bucket, prefix: string): InspectedPartition {
  const keys = [...objects.keys().filter((key) => key.startsWith(prefix))].sort();
  const manifestKey = keys.findLast(
    (key) => (parseManifestKey(prefix, key)?.sequence ?? FENCE_SEQUENCE) !== FENCE_SEQUENCE,
  );
  const manifest = manifestKey
    ? decodeManifest(manifestKey, objects.get(manifestKey) as Uint8Array)
    : EMPTY_MANIFEST;
  const unfold = (entry: ManifestEntry): ManifestEntry[] => {
    const key = dataKey(prefix, entry.name, "page");
    const bytes = objects.get(key);
    if (!isPage(entry) || bytes === undefined) return [entry];
    return [entry, ...decodePage(key, bytes, entry).flatMap(unfold)];
  };
  const entries = manifest.entries.flatMap(unfold);
  const named = new Set(entries.flatMap((entry) => keysOf(prefix, entry)));
  return {
    manifest,
    manifestKey,
    endOffset: endOffsetOf(manifest),
    segments: entries.flatMap((entry) =>
      isPage(entry) ? [] : [{ ...entry, key: dataKey(prefix, entry.name, "log") }],
    ),
    missingKeys: [...named].filter((key) => !objects.has(key)),
    unreferencedKeys: keys.filter((key) => key !== manifestKey && !named.has(key)),
  };
}
