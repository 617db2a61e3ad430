// The SCRAM users that a controller knows before any other one leads. Controllers log in to each
// other to elect a leader, but what is committed they learn from that leader only. So until then
// counts what is on their own disks (Kafka's controllers never elect one: KAFKA-15513).

import type { PartitionLog } from "@odradek/log";
import {
  applyRemoveScramUser,
  applyScramUser,
  type ClusterImage,
  EMPTY_IMAGE,
  metadataBatches,
} from "@odradek/metadata";
import type { MetadataRecord } from "@odradek/protocol/schemas/metadata/mod";
import type { LoadedSnapshot } from "./load.ts";

/** Some of them may never have been committed. */
export type StoredUsers = Pick<ClusterImage, "scramUsers" | "endOffset">;

export interface StoredUsersSource {
  readonly loaded: LoadedSnapshot | undefined;
  readonly log: PartitionLog;
  /** What the cluster was formatted with. It counts until the log has a beginning. */
  readonly formatted: readonly MetadataRecord[];
}

const READ_BYTES = 1024 * 1024;

export async function storedUsers(source: StoredUsersSource): Promise<StoredUsers> {
  const { loaded, log, formatted } = source;
  let users: StoredUsers = loaded?.state.image ?? EMPTY_IMAGE;
  if (users.endOffset === 0) users = withRecords(users, formatted);
  const upTo = log.endOffset;
  for (let offset = Math.max(users.endOffset, log.logStartOffset); offset < upTo;) {
    const { lease } = await log.read({ offset, upTo, bytesMax: READ_BYTES, minOneBatch: true });
    if (lease === undefined) break;
    try {
      for (const { records, endOffset } of metadataBatches(lease.bytes)) {
        users = withRecords(users, records);
        offset = endOffset;
      }
    } finally {
      lease.release();
    }
  }
  return { scramUsers: users.scramUsers, endOffset: upTo };
}

/** What is committed, as soon as that is more than what was stored at the start. */
export function newestUsers(
  committed: ClusterImage,
  stored: StoredUsers | undefined,
): Pick<ClusterImage, "scramUsers"> {
  if (stored === undefined) return committed;
  const hasBegun = committed.features.size > 0 && committed.endOffset >= stored.endOffset;
  return hasBegun ? committed : stored;
}

function withRecords(before: StoredUsers, records: readonly MetadataRecord[]): StoredUsers {
  let users = before;
  for (const record of records) {
    if (record.type === "UserScramCredentialRecord") users = applyScramUser(users, record);
    if (record.type === "RemoveUserScramCredentialRecord") {
      users = applyRemoveScramUser(users, record);
    }
  }
  return users;
}
