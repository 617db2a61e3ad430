// Configurations, feature levels and the producer ids that were given out.

import { Fault, safeInteger } from "@odradek/base";
import type {
  ConfigRecord,
  FeatureLevelRecord,
  ProducerIdsRecord,
} from "@odradek/protocol/schemas/metadata/mod";
import { METADATA_VERSION, SUPPORTED_FEATURES } from "../features.ts";
import { type ClusterImage, configKey } from "../image.ts";
import type { Edit } from "../persistent_map.ts";

/** The configs that were copied last. Further records of that edit change them in place. */
let lastCopy: { readonly edit: Edit; readonly values: Map<string, string> } | undefined;

/** Consecutive records of one resource share a copy, since the cluster can have many keys. */
export function applyConfig(image: ClusterImage, record: ConfigRecord, edit?: Edit): ClusterImage {
  const key = configKey(record.resourceType, record.resourceName);
  const before = image.configs.get(key);
  const own = lastCopy?.edit === edit && lastCopy?.values === before ? lastCopy?.values : undefined;
  const values = own ?? new Map(before);
  lastCopy = edit && { edit, values };
  if (record.value === null) values.delete(record.name);
  else values.set(record.name, record.value);
  const configs = values.size === 0 ? image.configs.without(key) : image.configs.with(key, values);
  return { ...image, configs };
}

/** Fault "configuration" for a metadata.version of another release: what follows is not read. */
export function applyFeatureLevel(image: ClusterImage, record: FeatureLevelRecord): ClusterImage {
  checkMetadataVersion(record);
  const features = new Map(image.features);
  if (record.featureLevel === 0) features.delete(record.name);
  else features.set(record.name, record.featureLevel);
  return { ...image, features };
}

function checkMetadataVersion({ name, featureLevel: level }: FeatureLevelRecord): void {
  const range = name === METADATA_VERSION ? SUPPORTED_FEATURES.get(name) : undefined;
  if (range === undefined || (level >= range.min && level <= range.max)) return;
  throw new Fault(
    "configuration",
    `The cluster runs metadata.version ${level}, and this release supports ` +
      `${range.min} to ${range.max}: start the release that the cluster runs`,
  );
}

export function applyProducerIds(image: ClusterImage, record: ProducerIdsRecord): ClusterImage {
  return { ...image, nextProducerId: safeInteger(record.nextProducerId) };
}
