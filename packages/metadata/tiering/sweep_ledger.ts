// The ledger of key prefixes whose objects must be deleted. The controller adds to it when a tiered
// topic is deleted or its tiering is disabled. Nothing else permits a sweep: a topic that is merely
// missing from an image may be missing because the image is old.

import type { MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";
import type { RetiredPrefix } from "../extensions/formats.ts";
import { readStates, stateRecord } from "../extensions/stored.ts";
import { EXTENSION_STATE } from "../extensions/table.ts";
import type { ClusterImage } from "../image.ts";

export type { RetiredPrefix };

const { sweep } = EXTENSION_STATE;

/** A config value has at most 32,767 bytes, and a prefix takes 46. */
const PREFIXES_PER_ENTRY = 100;

/** The entries by config key. An unreadable entry is neither swept nor completed. */
export function sweepLedger(image: ClusterImage): Map<string, readonly RetiredPrefix[]> {
  const ledger = new Map<string, readonly RetiredPrefix[]>();
  for (const [name, entry] of readStates(image, sweep)) {
    if (entry.ok) ledger.set(sweep.key + name, entry.value);
  }
  return ledger;
}

export function sweepRecords(
  image: ClusterImage,
  prefixes: readonly RetiredPrefix[],
): MetadataRecordDraft[] {
  const records: MetadataRecordDraft[] = [];
  for (let at = 0; at < prefixes.length; at += PREFIXES_PER_ENTRY) {
    const value = prefixes.slice(at, at + PREFIXES_PER_ENTRY);
    records.push(stateRecord(image, sweep, { name: value[0]?.tieringId ?? "", value }));
  }
  return records;
}

/** Removes entries. Keys that are not in the ledger are ignored, so a retry is harmless. */
export function completedSweepRecords(
  image: ClusterImage,
  keys: readonly string[],
): MetadataRecordDraft[] {
  return Array.from(new Set(keys).intersection(sweepLedger(image)), (key) =>
    stateRecord(image, sweep, { name: key.slice(sweep.key.length), value: null }),
  );
}
