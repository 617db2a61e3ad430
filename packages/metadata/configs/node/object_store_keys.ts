// The configuration keys of the two object stores, by their meaning.

export const TIERED_STORE_KEYS = {
  bucket: "rsm.config.storage.s3.bucket.name",
  root: "rsm.config.storage.root",
  region: "rsm.config.storage.s3.region",
  endpoint: "rsm.config.storage.s3.endpoint.url",
  pathStyle: "rsm.config.storage.s3.path.style.access.enabled",
  keyId: "rsm.config.storage.aws.access.key.id",
  secret: "rsm.config.storage.aws.secret.access.key",
  sessionToken: "rsm.config.storage.aws.session.token",
  credentialsFile: "rsm.config.storage.aws.credentials.file",
  storageClass: "rsm.config.storage.s3.storage.class",
  encryption: "rsm.config.storage.s3.sse.type",
  kmsKeyId: "rsm.config.storage.s3.sse.kms.key.id",
  proxy: "rsm.config.storage.s3.proxy.url",
  callTimeout: "rsm.config.storage.s3.api.call.timeout",
  attemptTimeout: "rsm.config.storage.s3.api.call.attempt.timeout",
} as const;

export const BACKUP_STORE_KEYS = {
  bucket: "odradek.backup.storage.s3.bucket.name",
  root: "odradek.backup.storage.root",
  region: "odradek.backup.storage.s3.region",
  endpoint: "odradek.backup.storage.s3.endpoint.url",
  pathStyle: "odradek.backup.storage.s3.path.style.access.enabled",
  keyId: "odradek.backup.storage.aws.access.key.id",
  secret: "odradek.backup.storage.aws.secret.access.key",
  sessionToken: "odradek.backup.storage.aws.session.token",
  credentialsFile: "odradek.backup.storage.aws.credentials.file",
  storageClass: "odradek.backup.storage.s3.storage.class",
  encryption: "odradek.backup.storage.s3.sse.type",
  kmsKeyId: "odradek.backup.storage.s3.sse.kms.key.id",
  proxy: "odradek.backup.storage.s3.proxy.url",
  callTimeout: "odradek.backup.storage.s3.api.call.timeout",
  attemptTimeout: "odradek.backup.storage.s3.api.call.attempt.timeout",
} as const;

export type ObjectStoreKeys = typeof TIERED_STORE_KEYS | typeof BACKUP_STORE_KEYS;

export function credentialKeys(keys: ObjectStoreKeys): string[] {
  return [keys.keyId, keys.secret, keys.sessionToken, keys.credentialsFile];
}
