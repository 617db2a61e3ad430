// Reads and checks the settings of the object stores for tiered storage and for backups. The keys
// of the first are those of Aiven's plugin for Kafka.

import type { ResolvedConfig } from "../resolved_config.ts";
import { BACKUP_STORE_KEYS, type ObjectStoreKeys, TIERED_STORE_KEYS } from "./object_store_keys.ts";
import { refuseKeys } from "./refuse.ts";
import { readS3Access, type S3Access } from "./s3_access.ts";

/** It can be cloned to another thread. It contains secrets, and must not be logged. */
export type ObjectStoreConfig = FolderStoreConfig | S3StoreConfig;

interface StoreConfig {
  /** Precedes every key as it is, without an added slash. */
  readonly keyPrefix: string;
  /** The start of the store's configuration keys, which errors name. */
  readonly configPrefix: string;
}

export interface FolderStoreConfig extends StoreConfig {
  readonly kind: "folder";
  readonly root: string;
}

export interface S3StoreConfig extends StoreConfig, S3Access {
  readonly kind: "s3";
  readonly bucket: string;
}

const ENABLE = "remote.log.storage.system.enable";
const BACKEND = "rsm.config.storage.backend.class";
const PREFIX = "rsm.config.key.prefix";
const { bucket: BUCKET, root: ROOT } = TIERED_STORE_KEYS;
const ENCRYPTION = "rsm.config.encryption.enabled";
const BACKUP = "odradek.backup.enable";
const BACKUP_SECRET = "odradek.backup.secret";

/** The key is derived without stretching, so the secret must not be a password. */
const SECRET_LENGTH_MIN = 32;

/** S3 allows keys of 1,024 bytes, and a file name has at most 255. */
const PREFIX_LENGTH_MAX = 200;

/** Undefined if tiered storage is off or the node is no broker. Throws Fault "configuration". */
export function readObjectStore(config: ResolvedConfig): ObjectStoreConfig | undefined {
  if (config.value("process.roles")?.includes("broker") === false) return undefined;
  if (config.value(BACKUP)) checkBackup(config);
  if (!config.value(ENABLE)) return undefined;
  if (config.value(ENCRYPTION)) {
    const remedy = "remove the key, and enable the bucket's default encryption";
    refuseKeys(config, [ENCRYPTION], `client-side encryption is not supported; ${remedy}`);
  }
  const backend = config.value(BACKEND);
  if (backend && !/\.(S3|FileSystem)Storage$/.test(backend)) {
    const remedy = `remove the key, and set ${BUCKET}`;
    refuseKeys(config, [BACKEND], `only S3-compatible stores and folders are supported; ${remedy}`);
  }
  const store = readStore(config, TIERED_STORE_KEYS);
  if (store === undefined) {
    const why = "tiered storage needs one object store, and Java plugins cannot be loaded";
    refuseKeys(config, [ENABLE, BUCKET, ROOT], `${why}; set either the bucket or the root folder`);
  }
  checkSharedCredentials(config, store, readBackupStore(config));
  return store;
}

/** Undefined if backups are off or use the store of tiered storage. Throws like `readStore`. */
export function readBackupStore(config: ResolvedConfig): ObjectStoreConfig | undefined {
  return config.value(BACKUP) ? readStore(config, BACKUP_STORE_KEYS) : undefined;
}

/**
 * Identifies the store of backups: "s3:BUCKET", "folder:ROOT", or "" for that of tiered storage.
 * It omits the endpoint, since brokers may reach one store at several addresses.
 */
export function backupStoreId(config: ResolvedConfig): string {
  const bucket = config.value(BACKUP_STORE_KEYS.bucket);
  if (bucket) return `s3:${bucket}`;
  const root = config.value(BACKUP_STORE_KEYS.root);
  return root ? `folder:${root}` : "";
}

/** Undefined if neither a bucket nor a root is set. Throws Fault "configuration". */
export function readStore(
  config: ResolvedConfig,
  keys: ObjectStoreKeys,
): ObjectStoreConfig | undefined {
  const [root, bucket] = [config.value(keys.root), config.value(keys.bucket)];
  if (root && bucket) {
    refuseKeys(config, [keys.bucket, keys.root], "set either the bucket or the root folder");
  }
  const configPrefix = keys.root.replace(/root$/, "");
  const shared = { keyPrefix: readKeyPrefix(config), configPrefix };
  if (root) return { kind: "folder", ...shared, root };
  return bucket ? { kind: "s3", ...shared, bucket, ...readS3Access(config, keys) } : undefined;
}

/** The credentials of the environment belong to one endpoint, and must not reach a second. */
function checkSharedCredentials(
  config: ResolvedConfig,
  tiered: ObjectStoreConfig,
  backup: ObjectStoreConfig | undefined,
): void {
  if (tiered.kind !== "s3" || backup?.kind !== "s3") return;
  if (tiered.credentials !== undefined || backup.credentials !== undefined) return;
  const originOf = ({ endpoint }: S3Access) => endpoint && new URL(endpoint).origin;
  if (originOf(tiered) === originOf(backup)) return;
  const { endpoint, keyId, credentialsFile } = BACKUP_STORE_KEYS;
  const why = "the AWS credentials of the environment would be sent to two endpoints";
  const remedy = `set ${keyId} and its secret, or ${credentialsFile}`;
  refuseKeys(config, [TIERED_STORE_KEYS.endpoint, endpoint], `${why}; ${remedy}`);
}

function checkBackup(config: ResolvedConfig): void {
  if (!config.value(ENABLE)) {
    refuseKeys(config, [BACKUP], `backups need an object store; set ${ENABLE}=true and ${BUCKET}`);
  }
  if ((config.value(BACKUP_SECRET) ?? "").length >= SECRET_LENGTH_MIN) return;
  const expected = `at least ${SECRET_LENGTH_MIN} random characters (openssl rand -hex 32)`;
  refuseKeys(config, [BACKUP], `set ${BACKUP_SECRET} to ${expected}, and keep a copy for restores`);
}

function readKeyPrefix(config: ResolvedConfig): string {
  const prefix = config.value(PREFIX);
  const isPortable = /^[\w.=/-]*$/.test(prefix) && !/(^|\/)\.{0,2}\//.test(prefix);
  if (isPortable && prefix.length <= PREFIX_LENGTH_MAX) return prefix;
  const expected = `at most ${PREFIX_LENGTH_MAX} letters, digits and ._=-/`;
  refuseKeys(config, [PREFIX], `expected a relative path of ${expected}, such as kafka/`);
}
