// An S3-compatible object store. The SDK signs requests, retries them with identical bytes,
// corrects clock skew and renews credentials. This driver adds timeouts and resumes downloads.

import { hash } from "node:crypto";
import type { Readable } from "node:stream";
import {
  AbortMultipartUploadCommand,
  CompleteMultipartUploadCommand,
  type CompletedPart,
  CreateMultipartUploadCommand,
  DeleteObjectCommand,
  GetObjectCommand,
  ListMultipartUploadsCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  S3Client,
  UploadPartCommand,
} from "@aws-sdk/client-s3";
import { missingObject, StorageError, truncatedObject } from "../failure.ts";
import type { ListingPage, MultipartUpload, Objects } from "./objects.ts";
import { readBody, UNSHARED_READS } from "./response_body.ts";
import { codeOf, explainS3Error, isMd5Required, type S3Location } from "./s3_errors.ts";

export interface S3Options extends S3Location {
  readonly isPathStyle: boolean;
  /** Undefined selects the SDK's default credential chain. */
  readonly credentials:
    | { readonly accessKeyId: string; readonly secretAccessKey: string }
    | undefined;
  readonly allowsInstanceMetadata: boolean;
  /** An attempt fails when its connection has been silent for this time. */
  readonly stallMs?: number;
  readonly pageKeys?: number;
}

interface RequestBody {
  readonly Body: Uint8Array;
  readonly ContentMD5?: string;
}

const STALL_MS = 15_000;
const ATTEMPTS_MAX = 3;

/** The default credential chain ends at the instance metadata, and has no other switch for it. */
export function sdkEnvironment(options: Pick<S3Options, "allowsInstanceMetadata">) {
  return options.allowsInstanceMetadata ? {} : { AWS_EC2_METADATA_DISABLED: "true" };
}

function createClient(options: S3Options): S3Client {
  const { region, endpoint, credentials, stallMs = STALL_MS } = options;
  // A worker thread has its own copy of the environment.
  Object.assign(process.env, sdkEnvironment(options));
  // The caller limits requests. Waiting for a socket here would count as connection time.
  const agent = { keepAlive: true, maxSockets: Number.POSITIVE_INFINITY };
  return new S3Client({
    region,
    ...(endpoint !== undefined && { endpoint }),
    ...(credentials !== undefined && { credentials: { ...credentials } }),
    forcePathStyle: options.isPathStyle,
    // The mode "auto", which the environment could select, queries the instance metadata.
    defaultsMode: "standard",
    maxAttempts: ATTEMPTS_MAX,
    // Many stores reject these checksums. The signed SHA-256 of each body protects uploads.
    requestChecksumCalculation: "WHEN_REQUIRED",
    responseChecksumValidation: "WHEN_REQUIRED",
    // With this header, the SDK opens a new connection for each part.
    expectContinueHeader: false,
    requestHandler: {
      connectionTimeout: stallMs,
      socketTimeout: stallMs,
      httpAgent: agent,
      httpsAgent: { ...agent, onread: UNSHARED_READS },
    },
  });
}

export class S3Objects implements Objects {
  readonly #options: S3Options;
  readonly #client: S3Client;
  #sendsMd5 = false;

  constructor(options: S3Options) {
    this.#options = options;
    this.#client = createClient(options);
  }

  async put(key: string, bytes: Uint8Array): Promise<void> {
    await this.#write(key, bytes, (body) =>
      this.#client.send(new PutObjectCommand({ ...this.#address(key), ...body })),
    );
  }

  async beginUpload(key: string): Promise<MultipartUpload> {
    const create = new CreateMultipartUploadCommand(this.#address(key));
    const { UploadId, $metadata } = await this.#run("write", key, () => this.#client.send(create));
    // An attempt whose response was lost may have begun another upload.
    if (($metadata.attempts ?? 1) > 1) await this.abortUploads(key, UploadId);
    const upload = { ...this.#address(key), UploadId };
    const Parts: CompletedPart[] = [];
    return {
      putPart: async ({ index, bytes }) => {
        const PartNumber = index + 1;
        const { ETag } = await this.#write(key, bytes, (body) =>
          this.#client.send(new UploadPartCommand({ ...upload, PartNumber, ...body })),
        );
        Parts[index] = { PartNumber, ETag };
      },
      complete: async () => {
        const input = { ...upload, MultipartUpload: { Parts } };
        const command = new CompleteMultipartUploadCommand(input);
        await this.#run("write", key, () => this.#client.send(command));
      },
    };
  }

  abortUploads(key: string, keptUploadId?: string): Promise<void> {
    return this.#run("abort the upload of", key, async () => {
      const list = new ListMultipartUploadsCommand({ Bucket: this.#options.bucket, Prefix: key });
      const { Uploads = [] } = await this.#client.send(list);
      for (const { Key, UploadId } of Uploads) {
        if (Key !== key || UploadId === keptUploadId) continue;
        const abort = new AbortMultipartUploadCommand({ ...this.#address(key), UploadId });
        await this.#client.send(abort).catch(ignoring("NoSuchUpload"));
      }
    });
  }

  get(key: string, position: number, target: Uint8Array): Promise<void> {
    return this.#run("read", key, async () => {
      let done = 0;
      for (let attempt = 1; done < target.length; attempt++) {
        const body = await this.#openRange(key, position + done, position + target.length);
        try {
          await readBody(body, (bytes) => {
            target.set(bytes, done);
            done += bytes.length;
          });
          if (done < target.length) throw new Error("The response ended early");
        } catch (error) {
          // The SDK does not retry once it has returned the headers.
          if (attempt === ATTEMPTS_MAX) throw error;
        }
      }
    });
  }

  list(prefix: string, token?: string): Promise<ListingPage> {
    const { bucket: Bucket, pageKeys: MaxKeys } = this.#options;
    const input = { Bucket, Prefix: prefix, ContinuationToken: token, MaxKeys };
    return this.#run("list", prefix, async () => {
      const page = await this.#client.send(new ListObjectsV2Command(input));
      const { Contents = [], IsTruncated, NextContinuationToken: next } = page;
      const objects = Contents.map(({ Key = "", Size = 0 }) => ({ key: Key, sizeBytes: Size }));
      // Any web server can return 200, which must not look like an empty bucket.
      const isPaged = IsTruncated === false || (IsTruncated && next && next !== token);
      if (!isPaged || objects.some(({ key }) => !key.startsWith(prefix))) {
        throw new Error("The response is not a valid listing");
      }
      return { objects, next: IsTruncated ? next : undefined };
    });
  }

  async delete(key: string): Promise<void> {
    const command = new DeleteObjectCommand(this.#address(key));
    // Google Cloud Storage reports a missing key.
    await this.#run("delete", key, () => this.#client.send(command).catch(ignoring("NoSuchKey")));
  }

  close(): void {
    this.#client.destroy();
  }

  /** MD5 is expensive, so it is sent only once the store requires it, as Object Lock does. */
  #write<T>(key: string, Body: Uint8Array, send: (body: RequestBody) => Promise<T>): Promise<T> {
    return this.#run("write", key, async () => {
      try {
        if (!this.#sendsMd5) return await send({ Body });
      } catch (error) {
        if (!isMd5Required(error)) throw error;
        this.#sendsMd5 = true;
      }
      return await send({ Body, ContentMD5: hash("md5", Body, "base64") });
    });
  }

  async #openRange(key: string, start: number, end: number): Promise<Readable> {
    const Range = `bytes=${start}-${end - 1}`;
    const command = new GetObjectCommand({ ...this.#address(key), Range });
    const response = await this.#client.send(command).catch((error: unknown) => {
      if (codeOf(error) === "NoSuchKey") throw missingObject(key);
      throw codeOf(error) === "InvalidRange" ? truncatedObject(key, end) : error;
    });
    const body = response.Body as Readable;
    const { ContentLength = 0, ContentRange = `bytes 0-${ContentLength - 1}/*` } = response;
    if (ContentRange.startsWith(`bytes ${start}-${end - 1}/`)) return body;
    body.destroy();
    if (Number(ContentRange.split("/")[1]) < end) throw truncatedObject(key, end);
    throw new Error(`The response does not have the range ${Range}`);
  }

  #address(key: string): { Bucket: string; Key: string } {
    return { Bucket: this.#options.bucket, Key: key };
  }

  async #run<T>(verb: string, key: string, send: () => Promise<T>): Promise<T> {
    try {
      // The SDK discards credentials that the store rejects as expired, but does not retry.
      return await send().catch((error: unknown) => {
        if (codeOf(error) === "ExpiredToken") return send();
        throw error;
      });
    } catch (error) {
      if (error instanceof StorageError) throw error;
      const explanation = explainS3Error(error, this.#options);
      throw new StorageError("unavailable", `Cannot ${verb} "${key}": ${explanation}`);
    }
  }
}

function ignoring(code: string): (error: unknown) => void {
  return (error) => {
    if (codeOf(error) !== code) throw error;
  };
}
