// The ledger of key prefixes whose objects must be deleted. The controller adds to it when a tiered
// topic is deleted or its tiering is disabled. Nothing else permits a sweep: a topic that is merely
// missing from an image may be missing because the image is old.
//
// An entry is a hidden cluster-wide config, so older releases and Kafka can replay it:
//   odradek.tiered.sweep.<first tiering id> = <topic id>/<tiering id>,<topic id>/<tiering id>,…

import { isUuid, type Uuid } from "@odradek/base";
import type { MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";
import { SWEEP_KEY_PREFIX } from "../guards/kept_keys.ts";
import { type ClusterImage, CONFIG_RESOURCE, configKey } from "../image.ts";

export interface RetiredPrefix {
  readonly topicId: Uuid;
  readonly tieringId: string;
}

/** A config value has at most 32,767 bytes, and a prefix takes 46. */
const PREFIXES_PER_ENTRY = 100;

/** The entries by config key. Malformed prefixes are left out, as they could match live objects. */
export function sweepLedger({ configs }: ClusterImage): Map<string, RetiredPrefix[]> {
  const ledger = new Map<string, RetiredPrefix[]>();
  for (const [key, value] of configs.get(configKey(CONFIG_RESOURCE.broker, "")) ?? []) {
    if (key.startsWith(SWEEP_KEY_PREFIX)) ledger.set(key, value.split(",").flatMap(parsePrefix));
  }
  return ledger;
}

function parsePrefix(text: string): RetiredPrefix[] {
  const [topicId = "", tieringId = ""] = text.split("/");
  return isUuid(topicId) && isUuid(tieringId) ? [{ topicId, tieringId }] : [];
}

export function sweepRecords(prefixes: readonly RetiredPrefix[]): MetadataRecordDraft[] {
  const records: MetadataRecordDraft[] = [];
  for (let at = 0; at < prefixes.length; at += PREFIXES_PER_ENTRY) {
    const some = prefixes.slice(at, at + PREFIXES_PER_ENTRY);
    const value = some.map(({ topicId, tieringId }) => `${topicId}/${tieringId}`).join(",");
    records.push(entryRecord(SWEEP_KEY_PREFIX + some[0]?.tieringId, value));
  }
  return records;
}

/** Removes entries. Keys that are not in the ledger are ignored, so a retry is harmless. */
export function completedSweepRecords(
  image: ClusterImage,
  keys: readonly string[],
): MetadataRecordDraft[] {
  return Array.from(new Set(keys).intersection(sweepLedger(image)), (key) =>
    entryRecord(key, null),
  );
}

function entryRecord(name: string, value: string | null): MetadataRecordDraft {
  const resource = { resourceType: CONFIG_RESOURCE.broker, resourceName: "" };
  return { type: "ConfigRecord", ...resource, name, value };
}
