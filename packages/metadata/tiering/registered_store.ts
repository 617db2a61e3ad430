// A broker's object store as a feature of its registration. A dedicated controller has no store
// settings, and learns from this whether all brokers use the same store. It is never finalized.

import { crc32 } from "@odradek/protocol/wire/crc32";
import type { RegisteredFeature } from "../compatibility.ts";
import type { ResolvedConfig } from "../configs/mod.ts";
import {
  type ObjectStoreConfig,
  readBackupStore,
  readObjectStore,
} from "../configs/node/object_store.ts";
import type { BrokerImage } from "../image.ts";

const STORE_FEATURE = "odradek.tiered.store";
export const BACKUP_FEATURE = "odradek.backup.store";
/** A coordinator of 0.5.0 holds no point while a broker lacks this feature. */
const BACKUP_VERSION_FEATURE = "odradek.backup.version";

/** The fingerprint of every folder. Those of buckets are larger. */
export const FOLDER_STORE = 1;
/** A feature level is an int16. */
const BUCKET_FINGERPRINTS = 32_766;

/** The fingerprint omits the endpoint, since brokers may reach one store at several addresses. */
export function storeFeature(store: ObjectStoreConfig): RegisteredFeature {
  const feature = { name: STORE_FEATURE, minSupportedVersion: 0 };
  if (store.kind === "folder") return { ...feature, maxSupportedVersion: FOLDER_STORE };
  const location = new TextEncoder().encode(`${store.bucket}/${store.keyPrefix}`);
  const hash = crc32(location);
  return { ...feature, maxSupportedVersion: FOLDER_STORE + 1 + (hash % BUCKET_FINGERPRINTS) };
}

export function storeFeatures(config: ResolvedConfig): RegisteredFeature[] {
  const store = readObjectStore(config);
  if (store === undefined) return [];
  if (!config.value("odradek.backup.enable")) return [storeFeature(store)];
  return [
    storeFeature(store),
    { ...storeFeature(readBackupStore(config) ?? store), name: BACKUP_FEATURE },
    { name: BACKUP_VERSION_FEATURE, minSupportedVersion: 0, maxSupportedVersion: 1 },
  ];
}

/** The fingerprint of the broker's store; undefined if it has none. */
export function registeredStore({ features }: Pick<BrokerImage, "features">): number | undefined {
  return features.get(STORE_FEATURE)?.max;
}
