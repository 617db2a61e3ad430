// An S3 server that keeps small objects in memory, and counts and delays requests. It is for
// benchmarks with more objects than MinIO can write in minutes. It has no multipart uploads, and
// does not check signatures.

import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { s3Config } from "../harness/minio.ts";
import { freePort, LOOPBACK } from "../harness/ports.ts";

export type RequestKind = "GET" | "PUT" | "LIST" | "DELETE";

const PAGE_KEYS = 1000;

/** Responds with an error in S3's format. */
export function sendError(response: ServerResponse, status: number, code: string): void {
  response.writeHead(status).end(`<Error><Code>${code}</Code><Message>${code}</Message></Error>`);
}

export class MemoryS3 implements Disposable {
  config: readonly string[] = [];
  delayMs = 0;
  /** Called for each request. The key of a listing is its prefix. */
  onRequest: ((kind: RequestKind, key: string) => void) | undefined;
  readonly #objects = new Map<string, Buffer>();
  readonly #sortedKeys: string[] = [];
  readonly #server = createServer({ keepAliveTimeout: 0 }, (request, response) => {
    const chunks: Buffer[] = [];
    const serve = (): void => this.#serve(request, response, Buffer.concat(chunks));
    request.on("data", (chunk: Buffer) => chunks.push(chunk));
    request.on("end", () => (this.delayMs > 0 ? setTimeout(serve, this.delayMs) : serve()));
  });

  static async start(): Promise<MemoryS3> {
    const [store, port] = [new MemoryS3(), await freePort()];
    // Nodes and commands inherit this.
    process.env["AWS_EC2_METADATA_DISABLED"] = "true";
    await once(store.#server.listen(port, LOOPBACK), "listening");
    store.config = s3Config(`http://${LOOPBACK}:${port}`);
    return store;
  }

  get objectCount(): number {
    return this.#objects.size;
  }

  [Symbol.dispose](): void {
    this.#server.close().closeAllConnections();
  }

  #serve({ method, url, headers }: IncomingMessage, response: ServerResponse, body: Buffer): void {
    const { pathname, searchParams: query } = new URL(url ?? "", `http://${LOOPBACK}`);
    const key = decodeURIComponent(pathname.replace(/^\/[^/]*\/?/, ""));
    const kind = key === "" ? "LIST" : (method as RequestKind);
    this.onRequest?.(kind, query.get("prefix") ?? key);
    if (kind === "LIST") response.end(this.#list(query));
    else if (kind === "GET") this.#get(key, headers.range ?? "", response);
    else if (kind === "PUT") {
      if (!this.#objects.has(key)) this.#sortedKeys.splice(this.#indexOf(key), 0, key);
      this.#objects.set(key, body);
      response.end();
    } else if (kind === "DELETE") {
      if (this.#objects.delete(key)) this.#sortedKeys.splice(this.#indexOf(key), 1);
      response.writeHead(204).end();
    } else sendError(response, 501, "NotImplemented");
  }

  #get(key: string, range: string, response: ServerResponse): void {
    const object = this.#objects.get(key);
    const [first = 0, last = Infinity] = range.match(/\d+/g)?.map(Number) ?? [];
    if (object === undefined) sendError(response, 404, "NoSuchKey");
    else if (first >= object.length) sendError(response, 416, "InvalidRange");
    else {
      const bytes = object.subarray(first, last + 1);
      const sent = `bytes ${first}-${first + bytes.length - 1}/${object.length}`;
      response.writeHead(206, { "content-range": sent, "content-length": bytes.length }).end(bytes);
    }
  }

  /** The continuation token is the first key of the next page. */
  #list(query: URLSearchParams): string {
    if (query.has("uploads")) return "<ListMultipartUploadsResult/>";
    const prefix = query.get("prefix") ?? "";
    const start = this.#indexOf(query.get("continuation-token") ?? prefix);
    const end = Math.min(this.#indexOf(`${prefix}\uffff`), start + PAGE_KEYS + 1);
    const keys = this.#sortedKeys.slice(start, end);
    const [next] = keys.splice(PAGE_KEYS);
    const entries = keys.map((key) => {
      return `<Contents><Key>${key}</Key><Size>${this.#objects.get(key)?.length}</Size></Contents>`;
    });
    const token = next ? `<NextContinuationToken>${next}</NextContinuationToken>` : "";
    const paging = `<IsTruncated>${next !== undefined}</IsTruncated>${token}`;
    return `<ListBucketResult>${paging}${entries.join("")}</ListBucketResult>`;
  }

  /** The index of the first key that is not below `key`. */
  #indexOf(key: string): number {
    let [low, high] = [0, this.#sortedKeys.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#sortedKeys[middle] as string) < key) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
