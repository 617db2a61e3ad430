// An object store of their own for backups. Each key mirrors one of tiered storage.

import { type ConfigValue, type Row, string, table } from "../definition.ts";
import { TIERED } from "./tiered.ts";

function like<T extends ConfigValue | null>(row: Row<T> & { readonly name: string }): Row<T> {
  return { ...row, documentation: `As ${row.name}, for the bucket of backups.` };
}

export const BACKUP_STORAGE = table({
  "odradek.backup.storage.s3.bucket.name": string(
    null,
    { internal: true },
    "A bucket for backups, which inherits no key. If unset, they use the store of tiered storage.",
  ),
  "odradek.backup.storage.root": string(
    null,
    { internal: true },
    "A folder for backups instead of a bucket, in a cluster with one broker.",
  ),
  "odradek.backup.storage.s3.region": like(TIERED["rsm.config.storage.s3.region"]),
  "odradek.backup.storage.s3.endpoint.url": like(TIERED["rsm.config.storage.s3.endpoint.url"]),
  "odradek.backup.storage.s3.path.style.access.enabled": like(
    TIERED["rsm.config.storage.s3.path.style.access.enabled"],
  ),
  "odradek.backup.storage.aws.access.key.id": like(TIERED["rsm.config.storage.aws.access.key.id"]),
  "odradek.backup.storage.aws.secret.access.key": like(
    TIERED["rsm.config.storage.aws.secret.access.key"],
  ),
  "odradek.backup.storage.aws.session.token": like(TIERED["rsm.config.storage.aws.session.token"]),
  "odradek.backup.storage.aws.credentials.file": like(
    TIERED["rsm.config.storage.aws.credentials.file"],
  ),
  "odradek.backup.storage.s3.storage.class": like(TIERED["rsm.config.storage.s3.storage.class"]),
  "odradek.backup.storage.s3.sse.type": like(TIERED["rsm.config.storage.s3.sse.type"]),
  "odradek.backup.storage.s3.sse.kms.key.id": like(TIERED["rsm.config.storage.s3.sse.kms.key.id"]),
  "odradek.backup.storage.s3.proxy.url": like(TIERED["rsm.config.storage.s3.proxy.url"]),
  "odradek.backup.storage.s3.api.call.timeout": like(
    TIERED["rsm.config.storage.s3.api.call.timeout"],
  ),
  "odradek.backup.storage.s3.api.call.attempt.timeout": like(
    TIERED["rsm.config.storage.s3.api.call.attempt.timeout"],
  ),
});
