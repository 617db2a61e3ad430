// The S3 driver with an HTTP server on a loopback port. It changes the environment of the process.

import { randomInt } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { Server } from "node:net";
import { text } from "node:stream/consumers";
import { type Clock, systemClock } from "@odradek/base";
import { S3Objects, type S3Options } from "../objects/s3.ts";

export type Handler = (request: IncomingMessage, response: ServerResponse, body: string) => unknown;

/** Its timers fire at once, and advance its time. */
export class InstantClock implements Clock {
  elapsedMs = 0;
  readonly now = systemClock.now;
  readonly soon = systemClock.soon;
  readonly monotonic = (): number => this.elapsedMs;
  readonly schedule: Clock["schedule"] = (ms, task) => {
    this.elapsedMs += ms;
    return systemClock.schedule(0, task);
  };
}

/** Returns the port, which is below the ephemeral range and below the ports of test nodes. */
export async function listenOnLoopback(server: Server): Promise<number> {
  for (;;) {
    const port = randomInt(12_000, 19_000);
    try {
      await once(server.listen(port, "127.0.0.1"), "listening");
      return port;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "EADDRINUSE") throw error;
    }
  }
}

/** Every address and file that the SDK could use belongs to the mock. */
export async function mock(
  handle: Handler,
  options: Partial<S3Options> = {},
  environment: Readonly<Record<string, string>> = {},
): Promise<S3Objects & Disposable & { readonly endpoint: string }> {
  const server = createServer(async (request, response) => {
    handle(request, response, await text(request).catch(() => ""));
  });
  const endpoint = `http://127.0.0.1:${await listenOnLoopback(server)}`;
  for (const name of Object.keys(process.env)) {
    if (name.startsWith("AWS_")) delete process.env[name];
  }
  Object.assign(process.env, {
    AWS_EC2_METADATA_DISABLED: "true",
    AWS_EC2_METADATA_SERVICE_ENDPOINT: endpoint,
    AWS_ENDPOINT_URL: endpoint,
    AWS_CONFIG_FILE: "/dev/null",
    AWS_SHARED_CREDENTIALS_FILE: "/dev/null",
    ...environment,
  });
  const objects = new S3Objects({
    endpoint,
    bucket: "bucket",
    region: "us-east-1",
    isPathStyle: true,
    credentials: { accessKeyId: "key", secretAccessKey: "hunter2" },
    allowsInstanceMetadata: false,
    clock: new InstantClock(),
    ...options,
  });
  const close = (): void => {
    objects.close();
    server.close().closeAllConnections();
  };
  return Object.assign(objects, { endpoint, [Symbol.dispose]: close });
}

/** `error` is a code, optionally followed by " | " and a message. */
export function fail(response: ServerResponse, status: number, error: string): void {
  const [code, message = "No."] = error.split(" | ");
  response
    .writeHead(status)
    .end(`<Error><Code>${code}</Code><Message>${message}</Message></Error>`);
}

export function keyIdOf({ headers }: IncomingMessage): string | undefined {
  return /Credential=(\w+)/.exec(headers.authorization ?? "")?.[1];
}
