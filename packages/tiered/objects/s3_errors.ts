// Explains a failed S3 request by the setting that is most likely wrong.

import { reason } from "@odradek/base";

export interface S3Location {
  readonly bucket: string;
  readonly region: string;
  /** Undefined selects Amazon S3. */
  readonly endpoint: string | undefined;
}

/** The fields of the SDK's and Node's errors. */
interface RequestError {
  readonly name?: string;
  readonly code?: string;
  readonly $metadata?: { readonly httpStatusCode?: number };
}

const BUCKET = "rsm.config.storage.s3.bucket.name";
const REGION = "rsm.config.storage.s3.region";
const ENDPOINT = "rsm.config.storage.s3.endpoint.url";
const PATH_STYLE = "rsm.config.storage.s3.path.style.access.enabled";
const KEY_ID = "rsm.config.storage.aws.access.key.id";
const SECRET = "rsm.config.storage.aws.secret.access.key";
const INSTANCE_METADATA = "odradek.tiered.instance.metadata.enable";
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

/** Amazon S3 has no error code of its own for this. */
export function isMd5Required(error: unknown): boolean {
  const code = codeOf(error);
  if (code === "InvalidRequest") return reason(error).includes("Content-MD5");
  return code === "MissingContentMD5";
}

export function explainS3Error(error: unknown, location: S3Location): string {
  const code = codeOf(error);
  const status = (error as RequestError | undefined)?.$metadata?.httpStatusCode;
  const [detail = ""] = `${code}: ${reason(error)}`.slice(0, DETAIL_LENGTH_MAX).split("\n");
  const remedy =
    remedyForKms(error) ?? remedyByCode(code, location) ?? remedyByStatus(status, location);
  return `${detail.replace(/[.: ]+$/, "")}${status ? ` (HTTP ${status})` : ""}; ${remedy}`;
}

/** The message of AccessDenied names the missing permission after a long ARN. */
function remedyForKms(error: unknown): string | undefined {
  if (!codeOf(error).startsWith("KMS.") && !/\bkms:[A-Z]/.test(reason(error))) return undefined;
  return "check the bucket's KMS key, and grant kms:GenerateDataKey and kms:Decrypt on it";
}

function remedyByCode(code: string, location: S3Location): string | undefined {
  switch (code) {
    case "CredentialsProviderError":
      return (
        `set ${KEY_ID} and ${SECRET}, provide AWS credentials in the environment, or set ` +
        `${INSTANCE_METADATA}=true to use the role of an EC2 instance`
      );
    case "InvalidAccessKeyId":
      return `check ${KEY_ID} or, if it is unset, the AWS credentials of the environment`;
    case "SignatureDoesNotMatch":
      return `check ${SECRET} or, if it is unset, the AWS credentials of the environment`;
    case "ExpiredToken":
    case "InvalidToken":
    case "InvalidTokenId":
      return "renew the AWS credentials of the environment, such as AWS_SESSION_TOKEN";
    case "ExpiredTokenException":
    case "InvalidIdentityTokenException":
      return "check AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN";
    case "NoSuchBucket":
    case "InvalidBucketName":
      return `create the bucket, or correct ${BUCKET}="${location.bucket}"`;
    case "AuthorizationHeaderMalformed":
    case "IllegalLocationConstraintException":
    case "InvalidRegion":
    case "PermanentRedirect":
    case "TemporaryRedirect":
      return `set ${REGION} to the bucket's region instead of "${location.region}"`;
    case "InvalidObjectState":
      return "restore the archived object, and remove the bucket's rule that archives objects";
    case "RequestTimeTooSkewed":
      return "synchronize the clocks of this machine and the store, for example with NTP";
    case "ENOTFOUND":
      return `check ${addressSetting(location)} and ${PATH_STYLE}`;
    default:
      return /CERT|UNABLE_TO_VERIFY/.test(code)
        ? `check ${addressSetting(location)}, or add the store's CA with NODE_EXTRA_CA_CERTS`
        : undefined;
  }
}

function remedyByStatus(status: number | undefined, location: S3Location): string {
  if (status === 401 || status === 403) {
    return `check ${KEY_ID}, and grant ${PERMISSIONS} on ${BUCKET}="${location.bucket}"`;
  }
  const isServerError = status !== undefined && (status === 429 || status >= 500);
  return isServerError
    ? `check the health and load of the store at ${addressSetting(location)}`
    : `check that an S3 API is reachable at ${addressSetting(location)}`;
}

/** The origin omits a password in the URL. */
function addressSetting({ endpoint, region }: S3Location): string {
  if (!endpoint) return `${REGION}="${region}"`;
  const { origin, pathname } = new URL(endpoint);
  if (pathname === "/") return `${ENDPOINT}="${origin}"`;
  return `${ENDPOINT}="${origin}${pathname}", whose path must not include the bucket`;
}
