// Explains a failed S3 request by the setting that is most likely wrong.

import { reason } from "@odradek/base";
import { StorageError } from "../failure.ts";

export interface S3Location {
  readonly bucket: string;
  readonly region: string;
  /** Undefined selects Amazon S3. */
  readonly endpoint: string | undefined;
  /** It may contain a password. */
  readonly proxyUrl?: string | undefined;
  /** The start of the store's configuration keys. Default: that of tiered storage. */
  readonly configPrefix?: string | undefined;
}

/** The fields of the SDK's and Node's errors. */
interface RequestError {
  readonly name?: string;
  readonly code?: string;
  readonly $metadata?: { readonly httpStatusCode?: number };
}

const INSTANCE_METADATA = "odradek.tiered.instance.metadata.enable";
const REJECTED_CREDENTIALS = [
  "ExpiredToken",
  "InvalidAccessKeyId",
  "InvalidToken",
  "InvalidTokenId",
  "SignatureDoesNotMatch",
  "TokenRefreshRequired",
];
const PERMISSIONS =
  "s3:GetObject, s3:PutObject, s3:DeleteObject, s3:ListBucket, s3:AbortMultipartUpload and " +
  "s3:ListBucketMultipartUploads";

/** The server chooses the message. */
const DETAIL_LENGTH_MAX = 200;

/** S3's error code, or Node's. */
export function codeOf(error: unknown): string {
  const { code, name } = (error ?? {}) as RequestError;
  return String(code ?? name);
}

export function statusOf(error: unknown): number | undefined {
  return (error as RequestError | undefined)?.$metadata?.httpStatusCode;
}

export function areCredentialsRejected(error: unknown): boolean {
  return REJECTED_CREDENTIALS.includes(codeOf(error));
}

export function archivedObject(key: string): StorageError {
  const remedy = "restore it in the store, and remove the bucket's rule that archives objects";
  return new StorageError("missing", `Object "${key}" is archived; ${remedy}`);
}

/** Amazon S3 has no error code of its own for this. */
export function isMd5Required(error: unknown): boolean {
  const code = codeOf(error);
  if (code === "InvalidRequest") return reason(error).includes("Content-MD5");
  return code === "MissingContentMD5";
}

export function explainS3Error(error: unknown, location: S3Location): string {
  const [code, status] = [codeOf(error), statusOf(error)];
  // Node's errors may quote the proxy's URL.
  const message = reason(error).replaceAll(/\/\/[^\s/]*@/g, "//");
  const [detail = ""] = `${code}: ${message}`.slice(0, DETAIL_LENGTH_MAX).split("\n");
  const remedy =
    remedyForKms(error) ??
    remedyForCredentials(code, location) ??
    remedyByCode(code, location) ??
    remedyByStatus(status, location);
  return `${detail.replace(/[.: ]+$/, "")}${status ? ` (HTTP ${status})` : ""}; ${remedy}`;
}

function keyOf({ configPrefix = "rsm.config.storage." }: S3Location, suffix: string): string {
  return configPrefix + suffix;
}

function bucketSetting(location: S3Location): string {
  return `${keyOf(location, "s3.bucket.name")}="${location.bucket}"`;
}

/** The message of AccessDenied names the missing permission after a long ARN. */
function remedyForKms(error: unknown): string | undefined {
  if (!codeOf(error).startsWith("KMS.") && !/\bkms:[A-Z]/.test(reason(error))) return undefined;
  return "check the bucket's KMS key, and grant kms:GenerateDataKey and kms:Decrypt on it";
}

function remedyForCredentials(code: string, location: S3Location): string | undefined {
  const keyId = keyOf(location, "aws.access.key.id");
  const secret = keyOf(location, "aws.secret.access.key");
  const file = keyOf(location, "aws.credentials.file");
  const others = `${file} or the AWS credentials of the environment`;
  switch (code) {
    case "CredentialsProviderError":
      return (
        `set ${keyId} and ${secret}, provide AWS credentials in the environment, or set ` +
        `${INSTANCE_METADATA}=true to use the role of an EC2 instance`
      );
    case "CredentialsFileError":
      return `check ${file}`;
    case "CredentialProcessError":
      return `have another process write the keys to the AWS shared credentials file or to ${file}`;
    case "InvalidAccessKeyId":
      return `check ${keyId} or, if it is unset, ${others}`;
    case "SignatureDoesNotMatch":
      return `check ${secret} or, if it is unset, ${others}`;
    case "ExpiredToken":
    case "InvalidToken":
    case "InvalidTokenId":
      return `renew ${keyOf(location, "aws.session.token")} or, if it is unset, ${others}`;
    case "ExpiredTokenException":
    case "InvalidIdentityTokenException":
      return "check AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN";
    default:
      return undefined;
  }
}

function remedyByCode(code: string, location: S3Location): string | undefined {
  const address = addressSetting(location);
  switch (code) {
    case "NoSuchBucket":
    case "InvalidBucketName":
      return `create the bucket, or correct ${bucketSetting(location)}`;
    case "AuthorizationHeaderMalformed":
    case "IllegalLocationConstraintException":
    case "InvalidRegion":
    case "PermanentRedirect":
    case "TemporaryRedirect": {
      const key = keyOf(location, "s3.region");
      return `set ${key} to the bucket's region instead of "${location.region}"`;
    }
    case "InvalidStorageClass":
      return `check ${keyOf(location, "s3.storage.class")}`;
    case "RequestTimeTooSkewed":
      return "synchronize the clocks of this machine and the store, for example with NTP";
    case "ENOTFOUND":
      return `check ${address} and ${keyOf(location, "s3.path.style.access.enabled")}`;
    default:
      return /CERT|UNABLE_TO_VERIFY/.test(code)
        ? `check ${address}, or add the store's CA with NODE_EXTRA_CA_CERTS`
        : undefined;
  }
}

function remedyByStatus(status: number | undefined, location: S3Location): string {
  if (status === 401 || status === 403) {
    const keyId = keyOf(location, "aws.access.key.id");
    return `check ${keyId}, and grant ${PERMISSIONS} on ${bucketSetting(location)}`;
  }
  const isServerError = status !== undefined && (status === 429 || status >= 500);
  return isServerError
    ? `check the health and load of the store at ${addressSetting(location)}`
    : `check that an S3 API is reachable at ${addressSetting(location)}`;
}

function addressSetting(location: S3Location): string {
  const proxy = location.proxyUrl ? ` through ${keyOf(location, "s3.proxy.url")}` : "";
  if (!location.endpoint) return `${keyOf(location, "s3.region")}="${location.region}"${proxy}`;
  // The origin omits a password in the URL.
  const { origin, pathname } = new URL(location.endpoint);
  const key = keyOf(location, "s3.endpoint.url");
  if (pathname === "/") return `${key}="${origin}"${proxy}`;
  return `${key}="${origin}${pathname}"${proxy}, whose path must not include the bucket`;
}
