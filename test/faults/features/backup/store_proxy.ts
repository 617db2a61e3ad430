// An HTTP proxy in front of MinIO that imitates the behaviours of other stores. It forwards all
// headers unchanged, so signatures stay valid.

import { randomBytes } from "node:crypto";
import { once } from "node:events";
import * as http from "node:http";
import { pipeline } from "node:stream/promises";
import { buffer, text } from "node:stream/consumers";
import { unusable } from "../../../harness/command_line.ts";
import { BUCKET, type Minio, s3Config } from "../../../harness/minio.ts";
import { freePort, LOOPBACK } from "../../../harness/ports.ts";
import type { Verdicts } from "../../../harness/verdicts.ts";
import { pause } from "../../../harness/wait.ts";
import type { Store } from "../../../backup/bucket.ts";

const BEHAVIOURS = {
  "no-delete": "DELETE is rejected",
  "slow-complete": "CompleteMultipartUpload is silent for 25 s",
  "slow-down": "a request gets three 503 SlowDown in a row",
  sse: "a new object needs an encryption header",
  archive: "an archived segment gets InvalidObjectState",
  conflict: "a PUT gets 409",
  "hung-put": "a PUT gets no response",
} as const;

export type Behaviour = keyof typeof BEHAVIOURS;

interface S3Request {
  readonly operation: string;
  readonly key: string;
  /** The same for all attempts of a request. */
  readonly id: string;
  readonly isEncrypted: boolean;
}

/** MinIO rejects the encryption header unless it has a key. */
export const KMS_ENVIRONMENT = {
  MINIO_KMS_SECRET_KEY: `drill:${randomBytes(32).toString("base64")}`,
};
const SILENCE_MS = 25_000;
const BURST = { responses: 3, everyRequests: 50 };
const BACKUP_SEGMENT = /\/backup\/logs\/.*\.log$/;

/** `list` is "all", or names with commas between them. */
export function parseBehaviours(list: string): Behaviour[] {
  const known = Object.keys(BEHAVIOURS);
  const names = list === "all" ? known : list.split(",");
  const unknown = names.find((name) => !known.includes(name));
  if (unknown === undefined) return names as Behaviour[];
  throw unusable(`Unknown behaviour "${unknown}": expected all, or some of ${known.join(", ")}`);
}

export class StoreProxy implements Store, Disposable {
  config: readonly string[] = [];
  readonly #minio: Minio;
  /** How often each active behaviour has affected a request. */
  readonly #triggers: Map<Behaviour, number>;
  readonly #server = http.createServer({ keepAliveTimeout: 0 }, (request, response) => {
    // A killed node closes its connections in the middle of requests.
    this.#serve(request, response).catch(() => response.destroy());
  });
  /** The 503 responses that remain, by request id. */
  readonly #bursts = new Map<string, number>();
  readonly #throttledOperations = new Set<string>();
  /** The value is whether listings show the storage class. */
  readonly #archived = new Map<string, boolean>();
  readonly #unencrypted: string[] = [];
  /** The key of each CreateMultipartUpload that MinIO has received. */
  readonly #uploads: string[] = [];
  #requests = 0;

  private constructor(minio: Minio, behaviours: readonly Behaviour[]) {
    this.#minio = minio;
    this.#triggers = new Map(behaviours.map((name) => [name, 0]));
  }

  static async start(minio: Minio, behaviours: readonly Behaviour[]): Promise<StoreProxy> {
    const [proxy, port] = [new StoreProxy(minio, behaviours), await freePort()];
    await once(proxy.#server.listen(port, LOOPBACK), "listening");
    const encryption = proxy.has("sse") ? ["rsm.config.storage.s3.sse.type=AES256"] : [];
    proxy.config = [...s3Config(`http://${LOOPBACK}:${port}`), ...encryption];
    return proxy;
  }

  /** The multipart uploads that backups have begun. */
  get backupUploads(): string[] {
    return this.#uploads.filter((key) => BACKUP_SEGMENT.test(key));
  }

  has(behaviour: Behaviour): boolean {
    return this.#triggers.has(behaviour);
  }

  keys(): Promise<string[]> {
    return this.#minio.keys();
  }

  /** Listings show the class GLACIER, but not the archive tiers of Intelligent-Tiering. */
  async archiveBackupSegments({ isListed }: { readonly isListed: boolean }): Promise<void> {
    for (const key of await this.keys()) {
      if (BACKUP_SEGMENT.test(key)) this.#archived.set(key, isListed);
    }
  }

  judge(verdicts: Verdicts): void {
    for (const [name, count] of this.#triggers) {
      verdicts.add(`the proxy was triggered: ${BEHAVIOURS[name]}`, count > 0, `${count} times`);
    }
    if (this.has("sse")) verdicts.none("no write lacks the encryption header", this.#unencrypted);
  }

  [Symbol.dispose](): void {
    this.#server.close().closeAllConnections();
  }

  async #serve(incoming: http.IncomingMessage, response: http.ServerResponse): Promise<void> {
    const [request, body] = [describe(incoming), await buffer(incoming)];
    const { operation, key } = request;
    const error = this.#errorFor(request);
    if (error !== undefined) return sendError(response, ...error);
    const isSegment = BACKUP_SEGMENT.test(key);
    if (operation === "PUT" && isSegment && this.#triggerOnce("hung-put")) return;
    if (operation === "create") this.#uploads.push(key);
    const { method, url: path, headers } = incoming;
    const target = { host: LOOPBACK, port: this.#minio.port, method, path, headers };
    const reply = await new Promise<http.IncomingMessage>((resolve, reject) => {
      http.request(target, resolve).on("error", reject).end(body);
    });
    if (operation === "complete" && isSegment && this.#triggerOnce("slow-complete")) {
      await pause(SILENCE_MS);
    }
    const status = reply.statusCode ?? 502;
    if (operation !== "list") await pipeline(reply, response.writeHead(status, reply.headers));
    else response.writeHead(status).end(this.#withStorageClasses(await text(reply)));
  }

  #errorFor(request: S3Request): [status: number, code: string] | undefined {
    const { operation, key, isEncrypted } = request;
    const isNewObject = operation === "PUT" || operation === "create";
    if (operation === "DELETE" && this.#trigger("no-delete")) return [403, "AccessDenied"];
    if (isNewObject && this.#trigger("sse") && !isEncrypted) {
      this.#unencrypted.push(key);
      return [403, "AccessDenied"];
    }
    if (operation === "GET" && this.#archived.has(key) && this.#trigger("archive")) {
      return [403, "InvalidObjectState"];
    }
    if (this.#isThrottled(request)) return [503, "SlowDown"];
    const isConflict =
      operation === "PUT" && BACKUP_SEGMENT.test(key) && this.#triggerOnce("conflict");
    return isConflict ? [409, "OperationAborted"] : undefined;
  }

  /** Bursts hit the first request of each operation, and then requests at regular intervals. */
  #isThrottled({ operation, id }: S3Request): boolean {
    const remaining = this.#bursts.get(id);
    if (remaining === 0) this.#bursts.delete(id);
    else if (remaining !== undefined) this.#bursts.set(id, remaining - 1);
    if (remaining !== undefined) return remaining > 0;
    const isFirst = !this.#throttledOperations.has(operation);
    const isDue = ++this.#requests % BURST.everyRequests === 0;
    if (!(isFirst || isDue) || !this.#trigger("slow-down")) return false;
    this.#throttledOperations.add(operation);
    this.#bursts.set(id, BURST.responses - 1);
    return true;
  }

  #withStorageClasses(listing: string): string {
    return listing.replaceAll(/<Contents><Key>(.*?)<\/Key>.*?<\/Contents>/g, (entry, key) =>
      this.#archived.get(key) ? entry.replace(">STANDARD<", ">GLACIER<") : entry,
    );
  }

  /** Returns whether the behaviour is active. */
  #trigger(behaviour: Behaviour): boolean {
    const count = this.#triggers.get(behaviour);
    if (count !== undefined) this.#triggers.set(behaviour, count + 1);
    return count !== undefined;
  }

  #triggerOnce(behaviour: Behaviour): boolean {
    return this.#triggers.get(behaviour) === 0 && this.#trigger(behaviour);
  }
}

function sendError(response: http.ServerResponse, status: number, code: string): void {
  response.writeHead(status).end(`<Error><Code>${code}</Code><Message>${code}</Message></Error>`);
}

function describe({ method = "", url = "", headers }: http.IncomingMessage): S3Request {
  const { pathname, searchParams } = new URL(url, `http://${LOOPBACK}`);
  return {
    operation: operationOf(method, searchParams),
    key: decodeURIComponent(pathname.slice(`/${BUCKET}/`.length)),
    id: `${headers["amz-sdk-invocation-id"]}`,
    isEncrypted: "x-amz-server-side-encryption" in headers,
  };
}

/** A plain request for an object has the name of its method. */
function operationOf(method: string, query: URLSearchParams): string {
  if (query.has("list-type")) return "list";
  if (query.has("uploads")) return method === "POST" ? "create" : "list uploads";
  if (!query.has("uploadId")) return method;
  return { PUT: "part", POST: "complete" }[method] ?? "abort";
}
