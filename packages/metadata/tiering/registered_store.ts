// A broker's object store as a feature of its registration. A dedicated controller has no store
// settings, and learns from this whether all brokers use the same store. It is never finalized.

import { crcOf } from "@odradek/protocol/plain/crc";
import type { RegisteredFeature } from "../compatibility.ts";
import type { ObjectStoreConfig } from "../configs/node/object_store.ts";
import type { BrokerImage } from "../image.ts";

const STORE_FEATURE = "odradek.tiered.store";
export const BACKUP_FEATURE = "odradek.backup.store";

/** The fingerprint of every folder. Those of buckets are larger. */
export const FOLDER_STORE = 1;
/** A feature level is an int16. */
const BUCKET_FINGERPRINTS = 32_766;
const CRC32_POLYNOMIAL = 0xedb8_8320;

/** The fingerprint omits the endpoint, since brokers may reach one store at several addresses. */
export function storeFeature(store: ObjectStoreConfig): RegisteredFeature {
  const feature = { name: STORE_FEATURE, minSupportedVersion: 0 };
  if (store.kind === "folder") return { ...feature, maxSupportedVersion: FOLDER_STORE };
  const location = new TextEncoder().encode(`${store.bucket}/${store.keyPrefix}`);
  const hash = crcOf(CRC32_POLYNOMIAL)(location) >>> 0;
  return { ...feature, maxSupportedVersion: FOLDER_STORE + 1 + (hash % BUCKET_FINGERPRINTS) };
}

export function storeFeatures(
  store: ObjectStoreConfig,
  takesBackups: boolean,
): RegisteredFeature[] {
  const feature = storeFeature(store);
  return takesBackups ? [feature, { ...feature, name: BACKUP_FEATURE }] : [feature];
}

/** The fingerprint of the broker's store; undefined if it has none. */
export function registeredStore({ features }: Pick<BrokerImage, "features">): number | undefined {
  return features.get(STORE_FEATURE)?.max;
}
