// Reads and checks the settings of the object store for tiered storage. The keys are those of
// Aiven's plugin for Kafka.

import { Fault } from "@odradek/base";
import type { ResolvedConfig } from "../resolved_config.ts";
import { refuseKeys } from "./refuse.ts";

/** It can be cloned to another thread. It contains secrets, and must not be logged. */
export type ObjectStoreConfig = FolderStoreConfig | S3StoreConfig;

export interface FolderStoreConfig {
  readonly kind: "folder";
  /** Precedes every key as it is, without an added slash. */
  readonly keyPrefix: string;
  readonly root: string;
}

export interface S3StoreConfig {
  readonly kind: "s3";
  readonly keyPrefix: string;
  readonly bucket: string;
  readonly region: string;
  /** Undefined selects Amazon S3. */
  readonly endpoint: string | undefined;
  readonly isPathStyle: boolean;
  /** Undefined selects the SDK's default credential chain. */
  readonly credentials:
    | { readonly accessKeyId: string; readonly secretAccessKey: string }
    | undefined;
  readonly allowsInstanceMetadata: boolean;
}

const ENABLE = "remote.log.storage.system.enable";
const BACKEND = "rsm.config.storage.backend.class";
const PREFIX = "rsm.config.key.prefix";
const ROOT = "rsm.config.storage.root";
const BUCKET = "rsm.config.storage.s3.bucket.name";
const ENDPOINT = "rsm.config.storage.s3.endpoint.url";
const KEY_ID = "rsm.config.storage.aws.access.key.id";
const SECRET = "rsm.config.storage.aws.secret.access.key";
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
  const [root, bucket, backend] = [config.value(ROOT), config.value(BUCKET), config.value(BACKEND)];
  if (backend && !/\.(S3|FileSystem)Storage$/.test(backend)) {
    const remedy = `remove the key, and set ${BUCKET}`;
    refuseKeys(config, [BACKEND], `only S3-compatible stores and folders are supported; ${remedy}`);
  }
  const keyPrefix = readKeyPrefix(config);
  if (root && !bucket) return { kind: "folder", keyPrefix, root };
  if (bucket && !root) return { kind: "s3", keyPrefix, bucket, ...readS3Access(config) };
  const why = "tiered storage needs one object store, and Java plugins cannot be loaded";
  refuseKeys(config, [ENABLE, BUCKET, ROOT], `${why}; set either the bucket or the root folder`);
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

function readS3Access(config: ResolvedConfig) {
  const endpoint = config.value(ENDPOINT) || undefined;
  if (endpoint?.includes("@")) {
    // The message must not show the value.
    throw new Fault("configuration", `${ENDPOINT} has credentials: use ${KEY_ID} and ${SECRET}`);
  }
  if (endpoint !== undefined && !(/^https?:\/\//.test(endpoint) && URL.canParse(endpoint))) {
    refuseKeys(config, [ENDPOINT], "expected a URL such as https://minio.example.com:9000");
  }
  const [accessKeyId, secretAccessKey] = [config.value(KEY_ID), config.value(SECRET)];
  if (!accessKeyId !== !secretAccessKey) {
    refuseKeys(config, [KEY_ID, SECRET], "set both, or neither to use those of the environment");
  }
  const isPathStyle = config.value("rsm.config.storage.s3.path.style.access.enabled");
  return {
    region: config.value("rsm.config.storage.s3.region"),
    endpoint,
    isPathStyle: isPathStyle ?? endpoint !== undefined,
    credentials: accessKeyId && secretAccessKey ? { accessKeyId, secretAccessKey } : undefined,
    allowsInstanceMetadata: config.value("odradek.tiered.instance.metadata.enable"),
  };
}
