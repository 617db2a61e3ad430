// A TCP proxy in front of MinIO that counts HTTP requests and can delay each of them.

import { once } from "node:events";
import { connect, createServer, type Socket } from "node:net";
import { Transform } from "node:stream";
import { freePort, LOOPBACK } from "../../harness/ports.ts";

/** The S3 client does not pipeline, so a request begins at the start of a chunk. */
const REQUEST_LINE = /^(GET|HEAD|PUT|POST|DELETE) \//;
const BUFFER_BYTES = 512 * 1024;

export interface S3Proxy extends Disposable {
  /** The line of server.properties that routes requests through the proxy. */
  readonly config: string;
  requests: number;
  delayMs: number;
}

export async function startProxy(minioPort: number): Promise<S3Proxy> {
  const port = await freePort();
  const server = createServer({ noDelay: true }, (client) => forward(client, minioPort, proxy));
  const proxy: S3Proxy = {
    config: `rsm.config.storage.s3.endpoint.url=http://${LOOPBACK}:${port}`,
    requests: 0,
    delayMs: 0,
    [Symbol.dispose]: () => void server.close(),
  };
  await once(server.listen(port, LOOPBACK), "listening");
  return proxy;
}

function forward(client: Socket, port: number, proxy: S3Proxy): void {
  // Responses pass through one buffer: a slow proxy would lower the speed without a delay.
  const buffer = Buffer.allocUnsafe(BUFFER_BYTES);
  const callback = (length: number): boolean => {
    client.write(buffer.subarray(0, length), () => minio.resume());
    return false;
  };
  const minio = connect({ host: LOOPBACK, port, noDelay: true, onread: { buffer, callback } });
  const delay = new Transform({
    transform(chunk: Buffer, _, done) {
      const isRequest = REQUEST_LINE.test(chunk.toString("latin1", 0, 8));
      if (isRequest) proxy.requests++;
      if (isRequest && proxy.delayMs > 0) setTimeout(done, proxy.delayMs, null, chunk);
      else done(null, chunk);
    },
  });
  client.on("error", () => minio.destroy());
  minio.on("error", () => client.destroy());
  minio.on("end", () => client.end());
  client.pipe(delay).pipe(minio);
}
