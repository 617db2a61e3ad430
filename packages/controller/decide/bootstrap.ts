// The first records of a cluster: the feature levels that it was formatted with. A log that holds
// any feature has them already.

import type { MetadataRecord, MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";
import { type ClusterImage, EMPTY_IMAGE, freshLevels, imageRecords } from "@odradek/metadata";
import type { MetadataDecision } from "./decision.ts";

/** `formatted`: what the bootstrap checkpoint holds. */
export function decideBootstrap(
  next: ClusterImage,
  formatted: readonly MetadataRecord[],
): MetadataDecision<undefined> {
  if (next.features.size > 0) return { records: [], reply: undefined };
  const records = formatted.filter(({ type }) => type !== "NoOpRecord") as MetadataRecordDraft[];
  return { records: records.length > 0 ? records : freshFeatures(), reply: undefined };
}

/** Repeats the current feature levels and SCRAM users, for brokers that never received them. */
export function decideBootstrapRepair({
  features,
  scramUsers,
}: ClusterImage): MetadataDecision<undefined> {
  return { records: [...imageRecords({ ...EMPTY_IMAGE, features, scramUsers })], reply: undefined };
}

/** `metadataVersion`: its level; default: that of new clusters. */
export function freshFeatures(metadataVersion?: number): MetadataRecordDraft[] {
  return [...freshLevels(metadataVersion)].map(([name, featureLevel]) =>
    ({ type: "FeatureLevelRecord", name, featureLevel }) as const
  );
}
