// An S3-compatible object store: the requests of each operation. Failed downloads resume.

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
  type ListObjectsV2CommandInput,
  type ListObjectsV2CommandOutput,
  type _Object as S3Entry,
  PutObjectCommand,
  type PutObjectRequest,
  type S3Client,
  type StorageClass,
  UploadPartCommand,
} from "@aws-sdk/client-s3";
import { missingObject, StorageError, truncatedObject } from "../failure.ts";
import type { ListedObject, ListingPage, MultipartUpload, Objects } from "./objects.ts";
import { readBody } from "./response_body.ts";
import { S3Clients, type S3Options } from "./s3_client.ts";
import {
  archivedObject,
  areCredentialsRejected,
  codeOf,
  explainS3Error,
  isMd5Required,
  statusOf,
} from "./s3_errors.ts";
import { ATTEMPTS_MAX } from "./s3_retries.ts";

export type { S3Options };

interface RequestBody {
  readonly Body: Uint8Array;
  readonly ContentMD5?: string;
}

type NewObject = Pick<PutObjectRequest, "StorageClass" | "ServerSideEncryption" | "SSEKMSKeyId">;

export class S3Objects implements Objects {
  readonly #options: S3Options;
  readonly #clients: S3Clients;
  readonly #client: S3Client;
  /** The headers of requests that create an object. S3 rejects them on all others. */
  readonly #newObject: NewObject;
  #sendsMd5 = false;

  constructor(options: S3Options) {
    this.#options = options;
    this.#clients = new S3Clients(options);
    this.#client = this.#clients.standard;
    this.#newObject = {
      // Other stores have classes that Amazon S3 lacks.
      StorageClass: options.storageClass as StorageClass | undefined,
      ServerSideEncryption: options.encryption,
      SSEKMSKeyId: options.kmsKeyId,
    };
  }

  async put(key: string, bytes: Uint8Array): Promise<void> {
    await this.#write(key, bytes, (body) =>
      this.#client.send(
        new PutObjectCommand({ ...this.#address(key), ...this.#newObject, ...body }),
      ),
    );
  }

  async beginUpload(key: string): Promise<MultipartUpload> {
    const create = new CreateMultipartUploadCommand({ ...this.#address(key), ...this.#newObject });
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
        await this.#run("write", key, () => this.#clients.completing.send(command));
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
      const { Contents = [], IsTruncated, NextContinuationToken: next } = await this.#list(input);
      const objects = Contents.map(listedObject);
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
    this.#clients.close();
  }

  /** Not every store can list whether objects are restored, so that is requested only if needed. */
  async #list(input: ListObjectsV2CommandInput): Promise<ListObjectsV2CommandOutput> {
    const page = await this.#client.send(new ListObjectsV2Command(input));
    if (!page.Contents?.some(isArchived)) return page;
    const command = new ListObjectsV2Command({
      ...input,
      OptionalObjectAttributes: ["RestoreStatus"],
    });
    return await this.#client.send(command).catch((error: unknown) => {
      if (statusOf(error) === 400 || statusOf(error) === 501) return page;
      throw error;
    });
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
      if (codeOf(error) === "InvalidObjectState") throw archivedObject(key);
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
      return await send().catch(async (error: unknown) => {
        const { rotating } = this.#clients;
        if (rotating === undefined || !areCredentialsRejected(error)) throw error;
        await rotating.reload();
        return await send();
      });
    } catch (error) {
      if (error instanceof StorageError) throw error;
      const explanation = explainS3Error(error, this.#options);
      throw new StorageError("unavailable", `Cannot ${verb} "${key}": ${explanation}`);
    }
  }
}

function listedObject(entry: S3Entry): ListedObject {
  const { Key: key = "", Size: sizeBytes = 0 } = entry;
  return isArchived(entry) ? { key, sizeBytes, isArchived: true } : { key, sizeBytes };
}

/** A restored object keeps its storage class. */
function isArchived({ StorageClass: name, RestoreStatus: status }: S3Entry): boolean {
  const isRestored = status?.RestoreExpiryDate !== undefined;
  return (name === "GLACIER" || name === "DEEP_ARCHIVE") && !isRestored;
}

function ignoring(code: string): (error: unknown) => void {
  return (error) => {
    if (codeOf(error) !== code) throw error;
  };
}
