// Reads and checks how a bucket is reached: its address, credentials, encryption and timeouts.

import { Fault } from "@odradek/base";
import type { BrokerConfigValue } from "../catalogue.ts";
import type { ResolvedConfig } from "../resolved_config.ts";
import { BACKUP_STORE_KEYS, type ObjectStoreKeys } from "./object_store_keys.ts";
import { refuseKeys } from "./refuse.ts";

interface AccessKeys {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
}

export interface S3Access {
  readonly region: string;
  /** Undefined selects Amazon S3. */
  readonly endpoint: string | undefined;
  /** Whether the SDK must not take an endpoint from AWS_ENDPOINT_URL or from a profile. */
  readonly ignoresEnvironmentEndpoint: boolean;
  readonly isPathStyle: boolean;
  /** Undefined selects the SDK's default credential chain. */
  readonly credentials: AccessKeys | { readonly file: string } | undefined;
  readonly allowsInstanceMetadata: boolean;
  /** It may contain a password. */
  readonly proxyUrl: string | undefined;
  readonly storageClass: string | undefined;
  readonly encryption: NonNullable<BrokerConfigValue<ObjectStoreKeys["encryption"]>> | undefined;
  readonly kmsKeyId: string | undefined;
  readonly callTimeoutMs: number | undefined;
  readonly attemptTimeoutMs: number | undefined;
}

const ARCHIVE_CLASSES = ["GLACIER", "DEEP_ARCHIVE"];

/** Throws Fault "configuration". */
export function readS3Access(config: ResolvedConfig, keys: ObjectStoreKeys): S3Access {
  const [endpoint, credentials] = [readEndpoint(config, keys), readCredentials(config, keys)];
  return {
    region: config.value(keys.region),
    endpoint,
    // The environment's endpoint is that of tiered storage, which must not get other credentials.
    ignoresEnvironmentEndpoint: keys === BACKUP_STORE_KEYS && credentials !== undefined,
    isPathStyle: config.value(keys.pathStyle) ?? endpoint !== undefined,
    credentials,
    allowsInstanceMetadata: config.value("odradek.tiered.instance.metadata.enable"),
    proxyUrl: readProxyUrl(config, keys),
    storageClass: readStorageClass(config, keys),
    ...readEncryption(config, keys),
    callTimeoutMs: config.value(keys.callTimeout) ?? undefined,
    attemptTimeoutMs: config.value(keys.attemptTimeout) ?? undefined,
  };
}

function isHttpUrl(text: string): boolean {
  return /^https?:\/\//.test(text) && URL.canParse(text);
}

function readEndpoint(config: ResolvedConfig, keys: ObjectStoreKeys): string | undefined {
  const endpoint = config.value(keys.endpoint) || undefined;
  if (endpoint?.includes("@")) {
    // The message must not show the value.
    const remedy = `use ${keys.keyId} and ${keys.secret}`;
    throw new Fault("configuration", `${keys.endpoint} has credentials: ${remedy}`);
  }
  if (endpoint === undefined || isHttpUrl(endpoint)) return endpoint;
  refuseKeys(config, [keys.endpoint], "expected a URL such as https://minio.example.com:9000");
}

function readCredentials(config: ResolvedConfig, keys: ObjectStoreKeys): S3Access["credentials"] {
  const [accessKeyId, secretAccessKey] = [config.value(keys.keyId), config.value(keys.secret)];
  if (accessKeyId && secretAccessKey) {
    const sessionToken = config.value(keys.sessionToken);
    return { accessKeyId, secretAccessKey, ...(sessionToken ? { sessionToken } : {}) };
  }
  if (accessKeyId || secretAccessKey) {
    const remedy = "set both, or neither to use those of the environment";
    refuseKeys(config, [keys.keyId, keys.secret], remedy);
  }
  const file = config.value(keys.credentialsFile);
  return file ? { file } : undefined;
}

function readProxyUrl(config: ResolvedConfig, keys: ObjectStoreKeys): string | undefined {
  const text = config.value(keys.proxy);
  if (!text) return undefined;
  const url = isHttpUrl(text) ? new URL(text) : undefined;
  // An unescaped slash in the password would turn its start into the host or port.
  if (url?.href.endsWith(`${url.host}/`) && url.pathname === "/" && isDecodable(url.href)) {
    return url.href;
  }
  const expected = "a URL such as http://user:password@proxy:3128, with a percent-encoded password";
  refuseKeys(config, [keys.proxy], `expected ${expected}`);
}

function isDecodable(text: string): boolean {
  try {
    decodeURIComponent(text);
    return true;
  } catch {
    return false;
  }
}

function readStorageClass(config: ResolvedConfig, keys: ObjectStoreKeys): string | undefined {
  const name = config.value(keys.storageClass) || undefined;
  if (name === undefined || !ARCHIVE_CLASSES.includes(name.toUpperCase())) return name;
  const why = "objects of this class cannot be read without a restore";
  refuseKeys(config, [keys.storageClass], `${why}; use a class such as STANDARD_IA or GLACIER_IR`);
}

function readEncryption(
  config: ResolvedConfig,
  keys: ObjectStoreKeys,
): Pick<S3Access, "encryption" | "kmsKeyId"> {
  const kmsKeyId = config.value(keys.kmsKeyId) || undefined;
  const encryption = config.value(keys.encryption) ?? (kmsKeyId ? "aws:kms" : undefined);
  if (kmsKeyId && encryption === "AES256") {
    const remedy = "use the type aws:kms, or remove the key id";
    refuseKeys(config, [keys.encryption, keys.kmsKeyId], `AES256 uses no KMS key; ${remedy}`);
  }
  return { encryption, kmsKeyId };
}
