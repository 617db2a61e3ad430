// The content of manifests and their pages, and its JSON encoding.

import type { EpochEntry } from "@odradek/log";
import type { BatchFingerprint } from "@odradek/log/history/fingerprint";
import type { RemoteLogState, RemoteSegmentSummary } from "../contract.ts";
import { corruptObject } from "../failure.ts";
import { decodeFrame, encodeFrame, PIECE_BYTES_MAX } from "./frame.ts";
import { dataKey, parseDataName } from "./keys.ts";

interface EntryExtent extends RemoteSegmentSummary {
  /** The proof of its history. Absent after a repair, and from releases up to 0.4.0. */
  readonly lastBatch?: BatchFingerprint | undefined;
}

export interface SegmentEntry extends EntryExtent {
  /** A `dataName`. It is relative, so a partition's objects can be copied to another prefix. */
  readonly name: string;
  /** As `UploadRequest.modifiedMs`. */
  readonly modifiedMs: number;
  /** The sizes of the two frames of the index object. */
  readonly indexBytes: number;
  readonly snapshotBytes: number;
}

export interface EntryTotals {
  readonly sizeBytes: number;
  readonly segmentCount: number;
  readonly maxTimestamp: number;
}

/** Stands for consecutive entries that are stored in an immutable page. */
export interface PageEntry extends EntryExtent, EntryTotals {
  readonly name: string;
  /** 1 for a page of segments, 2 for a page of such pages, and so on. */
  readonly level: number;
  readonly pageBytes: number;
}

export type ManifestEntry = SegmentEntry | PageEntry;

export interface LogManifest {
  readonly startOffset: number;
  readonly epochs: readonly EpochEntry[];
  /** Each begins where the previous one ends. The first is the segment with `startOffset`. */
  readonly entries: readonly ManifestEntry[];
  /** As `RemoteLogState.haltReason`. */
  readonly haltReason?: string | undefined;
}

export const EMPTY_MANIFEST: LogManifest = { startOffset: 0, epochs: [], entries: [] };

/** The limit for a manifest or page. It suffices for 300,000 leader epochs. */
export const MANIFEST_BYTES_MAX = 16 * 2 ** 20;
const LEVEL_MAX = 64;

export function isPage(entry: ManifestEntry): entry is PageEntry {
  return "level" in entry;
}

export function levelOf(entry: ManifestEntry): number {
  return isPage(entry) ? entry.level : 0;
}

/** The keys of the objects that an entry names directly. */
export function keysOf(prefix: string, entry: ManifestEntry): string[] {
  const suffixes = isPage(entry) ? (["page"] as const) : (["log", "index"] as const);
  return suffixes.map((suffix) => dataKey(prefix, entry.name, suffix));
}

export function endOffsetOf({ entries, startOffset }: LogManifest): number {
  return entries.at(-1)?.endOffset ?? startOffset;
}

export function totalsOf(entries: readonly ManifestEntry[]): EntryTotals {
  const totals = { sizeBytes: 0, segmentCount: 0, maxTimestamp: -1 };
  for (const entry of entries) {
    totals.sizeBytes += entry.sizeBytes;
    totals.segmentCount += isPage(entry) ? entry.segmentCount : 1;
    totals.maxTimestamp = Math.max(totals.maxTimestamp, entry.maxTimestamp);
  }
  return totals;
}

export function stateOf(manifest: LogManifest): RemoteLogState {
  const { entries, ...fields } = manifest;
  const { lastBatch } = entries.at(-1) ?? {};
  const proof = lastBatch && { lastBatch };
  return { ...fields, endOffset: endOffsetOf(manifest), ...totalsOf(entries), ...proof };
}

export function encodeManifest(manifest: LogManifest): Uint8Array {
  return encodeFrame("manifest", new TextEncoder().encode(JSON.stringify(manifest)));
}

export function encodePage(entries: readonly ManifestEntry[]): Uint8Array {
  return encodeFrame("page", new TextEncoder().encode(JSON.stringify({ entries })));
}

/** Throws StorageError "corrupt". */
export function decodeManifest(key: string, bytes: Uint8Array): LogManifest {
  checkManifestSize(key, bytes.length);
  const fields = parseJson(key, decodeFrame("manifest", key, bytes));
  const { startOffset, epochs, entries, haltReason } = fields;
  if (!isCount(startOffset) || !areEpochs(epochs) || !areEntries(entries)) {
    throw corruptObject(key, "its start offset, epochs or entries are invalid");
  }
  const [first] = entries;
  if (first && (first.startOffset > startOffset || first.endOffset <= startOffset)) {
    throw corruptObject(key, `its first entry does not contain the start offset ${startOffset}`);
  }
  return { startOffset, epochs, entries, ...(typeof haltReason === "string" && { haltReason }) };
}

export function checkManifestSize(key: string, sizeBytes: number): void {
  if (isCount(sizeBytes, MANIFEST_BYTES_MAX)) return;
  throw corruptObject(key, `${sizeBytes} bytes exceed the limit of ${MANIFEST_BYTES_MAX}`);
}

/** Throws StorageError "corrupt". Levels must descend, so pages cannot form a cycle. */
export function decodePage(
  key: string,
  bytes: Uint8Array,
  page: PageEntry,
): readonly ManifestEntry[] {
  const { entries } = parseJson(key, decodeFrame("page", key, bytes));
  const isValid =
    areEntries(entries) &&
    entries[0]?.startOffset === page.startOffset &&
    entries.at(-1)?.endOffset === page.endOffset &&
    entries.every((entry) => levelOf(entry) < page.level);
  if (!isValid) throw corruptObject(key, "its entries do not match the manifest");
  return entries;
}

function parseJson(key: string, payload: Uint8Array): Record<string, unknown> {
  try {
    return Object(JSON.parse(new TextDecoder().decode(payload)));
  } catch {
    throw corruptObject(key, "it is not valid JSON");
  }
}

function isCount(value: unknown, max = Number.MAX_SAFE_INTEGER): value is number {
  return typeof value === "number" && Number.isInteger(value) && value >= 0 && value <= max;
}

function areEpochs(list: unknown): list is EpochEntry[] {
  if (!Array.isArray(list)) return false;
  return list.every((one, i) => {
    const { epoch, startOffset } = list[i - 1] ?? { epoch: -1, startOffset: 0 };
    const isValid = isCount(one?.epoch) && isCount(one.startOffset);
    return isValid && one.epoch > epoch && one.startOffset >= startOffset;
  });
}

function areEntries(list: unknown): list is ManifestEntry[] {
  if (!Array.isArray(list)) return false;
  return list.every(
    (one, i) => isEntry(Object(one)) && (i === 0 || list[i - 1].endOffset === one.startOffset),
  );
}

function isEntry(fields: Record<string, unknown>): boolean {
  const { name, startOffset, endOffset, sizeBytes, firstTimestamp, maxTimestamp } = fields;
  if (!isCount(startOffset) || !isCount(endOffset) || endOffset <= startOffset) return false;
  if (typeof name !== "string" || parseDataName(name)?.startOffset !== startOffset) return false;
  if (!isCount(sizeBytes) || ![firstTimestamp, maxTimestamp].every(Number.isFinite)) return false;
  const { level, segmentCount, pageBytes } = fields;
  if (level !== undefined) {
    const isBounded = isCount(level, LEVEL_MAX) && isCount(pageBytes, MANIFEST_BYTES_MAX);
    return isBounded && isCount(segmentCount);
  }
  const { modifiedMs, indexBytes, snapshotBytes } = fields;
  return (
    Number.isFinite(modifiedMs) &&
    [indexBytes, snapshotBytes].every((bytes) => isCount(bytes, PIECE_BYTES_MAX))
  );
}
