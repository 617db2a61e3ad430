// The errors that kafkajs exports. Programs tell them apart by class, `name`, `type` and `code`, so
// all of these are kept as they are.

import type { Anything } from "../types/anything.ts";
import type {
  KafkaJSConnectionErrorMetadata,
  KafkaJSErrorMetadata,
  KafkaJSNumberOfRetriesExceededMetadata,
  KafkaJSOffsetOutOfRangeMetadata,
  KafkaJSRequestTimeoutErrorMetadata,
  KafkaJSServerDoesNotSupportApiKeyMetadata,
  KafkaJSStaleTopicMetadataAssignmentMetadata,
  KafkaJSTopicMetadataNotLoadedMetadata,
} from "./error_metadata.ts";

/** The source of an error: a message, another error, or a protocol error entry. */
export type ErrorSource = Error | string | ErrorParts;

export interface ErrorParts {
  readonly message: string;
  readonly type?: string;
  readonly code?: number;
  readonly retriable?: boolean;
  readonly helpUrl?: string;
}

function partsOf(source: ErrorSource): ErrorParts {
  return typeof source === "string" ? { message: source } : source;
}

/** The base class of the kafkajs errors, except for three that extend Error directly. */
export class KafkaJSError extends Error {
  override name = "KafkaJSError";
  /** Whether a retry may succeed. */
  retriable: boolean;
  helpUrl: string | undefined;
  override cause: Error | undefined;

  constructor(
    source: ErrorSource,
    { retriable = true, cause }: KafkaJSErrorMetadata & { cause?: unknown } = {},
  ) {
    const { message, helpUrl } = partsOf(source);
    super(message);
    this.retriable = retriable;
    this.helpUrl = helpUrl;
    this.cause = cause as Error | undefined;
  }
}

export class KafkaJSNonRetriableError extends KafkaJSError {
  override name = "KafkaJSNonRetriableError";

  constructor(source: ErrorSource, { cause }: { cause?: unknown } = {}) {
    super(source, { retriable: false, cause });
  }
}

/** A broker returned an error code. */
export class KafkaJSProtocolError extends KafkaJSError {
  override name = "KafkaJSProtocolError";
  /** Kafka's error name, as kafkajs spells it. */
  type: string;
  /** Kafka's numeric error code. */
  code: number;

  constructor(
    source: ErrorSource,
    { retriable, cause }: { retriable?: boolean; cause?: unknown } = {},
  ) {
    const parts = partsOf(source);
    super(source, { retriable: retriable ?? parts.retriable ?? true, cause });
    this.type = parts.type as string;
    this.code = parts.code as number;
  }
}

export class KafkaJSOffsetOutOfRange extends KafkaJSProtocolError {
  override name = "KafkaJSOffsetOutOfRange";
  topic: string;
  partition: number;

  constructor(source: ErrorSource, { topic, partition }: KafkaJSOffsetOutOfRangeMetadata) {
    super(source);
    this.topic = topic;
    this.partition = partition;
  }
}

export class KafkaJSMemberIdRequired extends KafkaJSProtocolError {
  override name = "KafkaJSMemberIdRequired";
  memberId: string;

  constructor(source: ErrorSource, { memberId }: { readonly memberId: string }) {
    super(source);
    this.memberId = memberId;
  }
}

/** All retries failed. `cause` is the error of the last attempt. */
export class KafkaJSNumberOfRetriesExceeded extends KafkaJSNonRetriableError {
  override name = "KafkaJSNumberOfRetriesExceeded";
  retryCount: number;
  /** The backoff that would have preceded the next attempt, in ms. */
  retryTime: number;

  constructor(
    source: Error | string,
    { retryCount, retryTime }: KafkaJSNumberOfRetriesExceededMetadata,
  ) {
    super(source, { cause: source });
    const stack = typeof source === "string" ? source : source.stack;
    this.stack = `KafkaJSNumberOfRetriesExceeded\n  Caused by: ${stack}`;
    this.retryCount = retryCount;
    this.retryTime = retryTime;
  }
}

export class KafkaJSConnectionError extends KafkaJSError {
  override name = "KafkaJSConnectionError";
  /** As `host:port`. */
  broker: string;
  /** The OS error code, such as ECONNREFUSED. */
  code: string | undefined;

  constructor(
    source: ErrorSource,
    { broker, code, cause }: KafkaJSConnectionErrorMetadata & { cause?: unknown } = {},
  ) {
    super(source, { cause });
    this.broker = broker as string;
    this.code = code;
  }
}

export class KafkaJSConnectionClosedError extends KafkaJSConnectionError {
  override name = "KafkaJSConnectionClosedError";
  host: string | undefined;
  port: number | undefined;

  constructor(source: ErrorSource, { host, port }: { host?: string; port?: number } = {}) {
    super(source, { broker: `${host}:${port}` });
    this.host = host;
    this.port = port;
  }
}

export class KafkaJSRequestTimeoutError extends KafkaJSError {
  override name = "KafkaJSRequestTimeoutError";
  broker: string;
  correlationId: number;
  createdAt: number;
  sentAt: number;
  pendingDuration: number;

  constructor(source: ErrorSource, times: Partial<KafkaJSRequestTimeoutErrorMetadata> = {}) {
    super(source);
    // Who makes one without them gets none, though the type says otherwise.
    const all = times as KafkaJSRequestTimeoutErrorMetadata;
    this.broker = all.broker;
    this.correlationId = all.correlationId;
    this.createdAt = all.createdAt;
    this.sentAt = all.sentAt;
    this.pendingDuration = all.pendingDuration;
  }
}

export class KafkaJSMetadataNotLoaded extends KafkaJSError {
  override name = "KafkaJSMetadataNotLoaded";
}

export class KafkaJSTopicMetadataNotLoaded extends KafkaJSMetadataNotLoaded {
  override name = "KafkaJSTopicMetadataNotLoaded";
  topic: string;

  constructor(source: ErrorSource, { topic }: Partial<KafkaJSTopicMetadataNotLoadedMetadata> = {}) {
    super(source);
    this.topic = topic as string;
  }
}

export class KafkaJSStaleTopicMetadataAssignment extends KafkaJSError {
  override name = "KafkaJSStaleTopicMetadataAssignment";
  topic: string;
  unknownPartitions: Anything;

  constructor(
    source: ErrorSource,
    { topic, unknownPartitions }: Partial<KafkaJSStaleTopicMetadataAssignmentMetadata> = {},
  ) {
    super(source);
    this.topic = topic as string;
    this.unknownPartitions = unknownPartitions;
  }
}

export class KafkaJSServerDoesNotSupportApiKey extends KafkaJSNonRetriableError {
  override name = "KafkaJSServerDoesNotSupportApiKey";
  apiKey: number;
  apiName: string;

  constructor(
    source: ErrorSource,
    { apiKey, apiName }: Partial<KafkaJSServerDoesNotSupportApiKeyMetadata> = {},
  ) {
    super(source);
    this.apiKey = apiKey as number;
    this.apiName = apiName as string;
  }
}

export class KafkaJSBrokerNotFound extends KafkaJSError {
  override name = "KafkaJSBrokerNotFound";
}

export class KafkaJSPartialMessageError extends KafkaJSNonRetriableError {
  override name = "KafkaJSPartialMessageError";
}

export class KafkaJSSASLAuthenticationError extends KafkaJSNonRetriableError {
  override name = "KafkaJSSASLAuthenticationError";
}

export class KafkaJSGroupCoordinatorNotFound extends KafkaJSNonRetriableError {
  override name = "KafkaJSGroupCoordinatorNotFound";
}

export class KafkaJSNotImplemented extends KafkaJSNonRetriableError {
  override name = "KafkaJSNotImplemented";
}

export class KafkaJSTimeout extends KafkaJSNonRetriableError {
  override name = "KafkaJSTimeout";
}

export class KafkaJSLockTimeout extends KafkaJSTimeout {
  override name = "KafkaJSLockTimeout";
}

export class KafkaJSUnsupportedMagicByteInMessageSet extends KafkaJSNonRetriableError {
  override name = "KafkaJSUnsupportedMagicByteInMessageSet";
}

export class KafkaJSInvariantViolation extends KafkaJSNonRetriableError {
  override name = "KafkaJSInvariantViolation";

  constructor(source: ErrorSource) {
    const { message } = partsOf(source);
    super(`Invariant violated: ${message}. This is likely a bug and should be reported.`);
  }
}

/** Its `name` is that of its base class, as in kafkajs. */
export class KafkaJSInvalidVarIntError extends KafkaJSNonRetriableError {}

/** Its `name` is that of its base class, as in kafkajs. */
export class KafkaJSInvalidLongError extends KafkaJSNonRetriableError {}

/** Several errors of one call. */
export class KafkaJSAggregateError extends Error {
  override name = "KafkaJSAggregateError";
  errors: (Error | string)[];

  constructor(message: string, errors: (Error | string)[]) {
    super(message);
    this.errors = errors;
  }
}

export class KafkaJSFetcherRebalanceError extends Error {}

export class KafkaJSNoBrokerAvailableError extends KafkaJSError {
  override name = "KafkaJSNoBrokerAvailableError";

  constructor() {
    super("No broker available");
  }
}
