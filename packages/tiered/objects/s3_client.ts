// Sets up the AWS SDK for one store: credentials, retries, timeouts and the proxy. The SDK signs
// requests and corrects clock skew.

import { S3Client, type ServerSideEncryption } from "@aws-sdk/client-s3";
import { type Clock, systemClock } from "@odradek/base";
import { UNSHARED_READS } from "./response_body.ts";
import {
  type AccessKeys,
  type CredentialsProvider,
  credentialsFile,
  defaultChain,
  RotatingCredentials,
} from "./s3_credentials.ts";
import type { S3Location } from "./s3_errors.ts";
import { S3Retries } from "./s3_retries.ts";

export interface S3Options extends S3Location {
  readonly isPathStyle: boolean;
  /** Undefined selects the SDK's default credential chain. */
  readonly credentials: AccessKeys | { readonly file: string } | undefined;
  readonly allowsInstanceMetadata: boolean;
  /** Whether the SDK must not take an endpoint from AWS_ENDPOINT_URL or from a profile. */
  readonly ignoresEnvironmentEndpoint?: boolean;
  readonly storageClass?: string | undefined;
  readonly encryption?: ServerSideEncryption | undefined;
  readonly kmsKeyId?: string | undefined;
  /** As `S3RetryOptions.callTimeoutMs`. */
  readonly callTimeoutMs?: number | undefined;
  /** An attempt fails if its response has not begun after this time. */
  readonly attemptTimeoutMs?: number | undefined;
  /** An attempt fails when its connection has been silent for this time. */
  readonly stallMs?: number;
  readonly pageKeys?: number;
  /** For the backoff, and for the checks of credentials files. */
  readonly clock?: Clock;
}

const STALL_MS = 15_000;
/** Amazon S3 allows minutes to complete an upload, and Ceph sends nothing meanwhile. */
const COMPLETION_STALL_MS = 600_000;
/** A timer with a longer delay fires at once. */
const TIMER_MS_MAX = 2 ** 31 - 1;

/** The default credential chain ends at the instance metadata, and has no other switch for it. */
export function sdkEnvironment(options: Pick<S3Options, "allowsInstanceMetadata">) {
  return options.allowsInstanceMetadata ? {} : { AWS_EC2_METADATA_DISABLED: "true" };
}

export class S3Clients {
  readonly standard: S3Client;
  /** For CompleteMultipartUpload. The SDK has no socket timeout per request. */
  readonly completing: S3Client;
  /** Undefined if the configuration has the keys. */
  readonly rotating: RotatingCredentials | undefined;
  readonly #options: S3Options;
  readonly #credentials: AccessKeys | CredentialsProvider;
  readonly #closing = new AbortController();

  constructor(options: S3Options) {
    const { credentials, configPrefix, clock = systemClock, stallMs = STALL_MS } = options;
    this.#options = options;
    // A worker thread has its own copy of the environment.
    Object.assign(process.env, sdkEnvironment(options));
    if (credentials === undefined || "file" in credentials) {
      const source = credentials
        ? credentialsFile(credentials.file, configPrefix)
        : defaultChain(() => this.#createChain());
      this.rotating = new RotatingCredentials(source, clock);
      this.#credentials = this.rotating.provider;
    } else this.#credentials = { ...credentials };
    const retries = { clock, signal: this.#closing.signal, callTimeoutMs: options.callTimeoutMs };
    this.standard = this.#createClient(new S3Retries(retries), {
      socketTimeout: stallMs,
      requestTimeout: Math.min(options.attemptTimeoutMs ?? 0, TIMER_MS_MAX),
    });
    const completionRetries = new S3Retries({ ...retries, slowAttemptMs: COMPLETION_STALL_MS });
    this.completing = this.#createClient(completionRetries, { socketTimeout: COMPLETION_STALL_MS });
  }

  close(): void {
    this.#closing.abort();
    this.standard.destroy();
    this.completing.destroy();
  }

  #createClient(
    retryStrategy: S3Retries,
    timeouts: { readonly socketTimeout: number; readonly requestTimeout?: number },
  ): S3Client {
    const { region, endpoint, proxyUrl, isPathStyle, stallMs = STALL_MS } = this.#options;
    const agent = {
      keepAlive: true,
      // The caller limits requests. Waiting for a socket here would count as connection time.
      maxSockets: Number.POSITIVE_INFINITY,
      // Only the agent's timeout closes a tunnel that the proxy never confirms.
      ...(proxyUrl !== undefined && {
        proxyEnv: { HTTP_PROXY: proxyUrl, HTTPS_PROXY: proxyUrl },
        timeout: stallMs,
      }),
    };
    return new S3Client({
      region,
      ...(endpoint !== undefined && { endpoint }),
      ignoreConfiguredEndpointUrls: this.#options.ignoresEnvironmentEndpoint ?? false,
      credentials: this.#credentials,
      forcePathStyle: isPathStyle,
      // The mode "auto", which the environment could select, queries the instance metadata.
      defaultsMode: "standard",
      retryStrategy,
      // Many stores reject these checksums. The signed SHA-256 of each body protects uploads.
      requestChecksumCalculation: "WHEN_REQUIRED",
      responseChecksumValidation: "WHEN_REQUIRED",
      // With this header, the SDK opens a new connection for each part.
      expectContinueHeader: false,
      requestHandler: {
        connectionTimeout: stallMs,
        ...timeouts,
        throwOnRequestTimeout: true,
        httpAgent: agent,
        httpsAgent: { ...agent, onread: UNSHARED_READS },
      },
    });
  }

  /** Its requests to STS use the region and the proxy of the store. */
  #createChain(): CredentialsProvider {
    const { config } = this.standard;
    return config.credentialDefaultProvider({ parentClientConfig: config, ignoreCache: true });
  }
}
