// The dynamic security configs that a replica has on disk at startup. It learns what is committed
// only from a leader, and needs them to reach one: after a CA rotation the other nodes reject the
// static certificate. Its listener must not readmit a removed CA or user meanwhile either.

import {
  applyRecord,
  type ClusterImage,
  CONFIG_RESOURCE,
  EMPTY_IMAGE,
  metadataBatch,
} from "@odradek/metadata";
import { readBatches } from "@odradek/protocol/records/batch";
import type { MetadataRecord } from "@odradek/protocol/schemas/metadata/mod";
import type { StoredUsersSource } from "./stored_users.ts";

/** The last records may never have been committed. */
export type StoredConfigs = Pick<ClusterImage, "configs" | "endOffset">;

const READ_BYTES = 1024 * 1024;
const SECURITY_KEY = /(^|\.)(ssl|sasl)\./;

/** The configs of the snapshot, with the `ssl.*` and `sasl.*` keys of the log after it. */
export async function storedConfigs({
  loaded,
  log,
}: Pick<StoredUsersSource, "loaded" | "log">): Promise<StoredConfigs> {
  let image = loaded?.state.image ?? EMPTY_IMAGE;
  const upTo = log.endOffset;
  for (let offset = Math.max(image.endOffset, log.logStartOffset); offset < upTo;) {
    const { lease } = await log.read({ offset, upTo, bytesMax: READ_BYTES, minOneBatch: true });
    if (lease === undefined) break;
    try {
      const bytes = Buffer.from(lease.bytes.buffer, lease.bytes.byteOffset, lease.bytes.length);
      // Metadata is not compressed, and decoding all of it twice would slow the start.
      const hasKeys = bytes.includes("ssl.") || bytes.includes("sasl.");
      for (const batch of readBatches(lease.bytes)) {
        if (hasKeys) image = metadataBatch(batch).records.reduce(withSecurityConfig, image);
        offset = batch.nextOffset;
      }
    } finally {
      lease.release();
    }
  }
  return { configs: image.configs, endOffset: upTo };
}

/** The committed image, with the stored configs until it has caught up with them. */
export function withStoredConfigs(
  committed: ClusterImage,
  stored: StoredConfigs | undefined,
): ClusterImage {
  if (stored === undefined || committed.endOffset >= stored.endOffset) return committed;
  return { ...committed, configs: stored.configs };
}

function withSecurityConfig(image: ClusterImage, record: MetadataRecord): ClusterImage {
  if (record.type !== "ConfigRecord" || record.resourceType !== CONFIG_RESOURCE.broker)
    return image;
  return SECURITY_KEY.test(record.name) ? applyRecord(image, record) : image;
}
