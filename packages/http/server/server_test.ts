// Tests the server's limits over real connections.

import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { type HttpApp, HttpError, jsonResponse } from "../app.ts";
import { type HttpLimits, serveApp } from "./server.ts";

async function serve(handle: HttpApp["handle"], limits: Partial<HttpLimits> = {}) {
  const logged: unknown[] = [];
  const app: HttpApp = {
    handle,
    errorResponse: ({ status, message }) => jsonResponse({ message }, { status }),
    close: async () => undefined,
  };
  const logger = { error: (fields: unknown) => void logged.push(fields) };
  const served = await serveApp(app, { host: "127.0.0.1", port: 0 }, { logger, limits });
  return {
    logged,
    url: `http://127.0.0.1:${served.address.port}`,
    async open(text = ""): Promise<Socket> {
      const socket = connect(served.address).on("error", () => undefined);
      await once(socket, "connect");
      socket.write(text);
      return socket;
    },
    [Symbol.asyncDispose]: () => served.close(),
  };
}

const echo: HttpApp["handle"] = async (request) => jsonResponse(await request.json(100));

test("serveApp limits a body with and without a content length", async () => {
  await using server = await serve(echo);
  const post = (body: BodyInit) =>
    fetch(server.url, { method: "POST", body, duplex: "half" } as RequestInit);
  assert.equal(await (await post('{"a":1}')).json(), { a: 1 });
  assert.is((await post("1".repeat(1_000_000))).status, 413);
  assert.is((await post(new Blob(["1".repeat(101)]).stream())).status, 413);
  const malformed = await post('{"password":hunter2}');
  assert.is(malformed.status, 400);
  assert.not.match(await malformed.text(), "hunter2");
});

test("serveApp names the limit to a client whose URL is too long", async () => {
  await using server = await serve(echo);
  for (const length of [100_000, 8_000_000]) {
    const response = await fetch(`${server.url}/${"x".repeat(length)}`);
    assert.is(response.status, 431);
    assert.match(await response.text(), "exceed the limit of 32768 bytes");
  }
  const socket = await server.open(`GET /${"x".repeat(8_000_000)} HTTP/1.1\r\n\r\n`);
  assert.match(Buffer.concat(await socket.toArray()).toString(), /^HTTP\/1.1 431 /);
  const [malformed] = await once(await server.open("nonsense\r\n"), "data");
  assert.match(`${malformed}`, /^HTTP\/1.1 400 /);
});

test("serveApp hides an unexpected error from the client and logs it", async () => {
  await using server = await serve(({ path }) => {
    throw path === "/bug" ? new TypeError("secret") : new HttpError(418, "no", { "x-a": "b" });
  });
  const expected = await fetch(server.url);
  assert.equal([expected.status, expected.headers.get("x-a"), server.logged], [418, "b", []]);
  const failed = await fetch(`${server.url}/bug`);
  assert.equal([failed.status, server.logged.length], [500, 1]);
  assert.not.match(await failed.text(), "secret");
});

test("serveApp responds with 503 while too many requests or body bytes are held", async () => {
  for (const limits of [{ requestsMax: 1 }, { bodyBytesMax: 60 }]) {
    const [held, release] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    await using server = await serve(async (request) => {
      await request.body(100);
      held.resolve();
      await release.promise;
      return { status: 204 };
    }, limits);
    const post = () => fetch(server.url, { method: "POST", body: "0123456789" });
    const first = post();
    await held.promise;
    assert.is((await post()).status, 503);
    release.resolve();
    assert.equal([(await first).status, (await post()).status], [204, 204]);
  }
});

test("serveApp closes the least recently used connection to admit a new one", async () => {
  await using server = await serve(() => ({ status: 204 }), { connectionsMax: 2 });
  const closed = once((await server.open()).resume(), "close");
  const second = await server.open();
  assert.is((await fetch(server.url)).status, 204);
  await closed;
  second.destroy();
});

test("serveApp closes a connection whose request never completes", async () => {
  await using server = await serve(echo, { requestMsMax: 40 });
  const socket = await server.open("POST / HTTP/1.1\r\nhost: a\r\ncontent-length: 9\r\n\r\n1");
  assert.match(Buffer.concat(await socket.toArray()).toString(), "408");
  assert.equal(server.logged, []);
});

test("serveApp stops a stream whose client does not read, and then drops it", async () => {
  const ended = Promise.withResolvers<number>();
  async function* endless(): AsyncGenerator<Uint8Array> {
    let mebibytes = 0;
    try {
      for (; mebibytes < 1000; mebibytes++) yield new Uint8Array(2 ** 20);
    } finally {
      ended.resolve(mebibytes);
    }
  }
  await using server = await serve(() => ({ status: 200, body: endless() }), { idleMsMax: 100 });
  const socket = await server.open("GET / HTTP/1.1\r\nhost: a\r\n\r\n");
  assert.ok((await ended.promise) < 50);
  assert.equal(server.logged, []);
  socket.destroy();
});

test("serveApp handles pipelined requests one by one, and drops a flood of them", async () => {
  let [running, most] = [0, 0];
  await using server = await serve(async ({ path }) => {
    most = Math.max(most, ++running);
    await new Promise(setImmediate);
    running--;
    return { status: 200, body: path };
  });
  const get = (path: string, more = ""): string => `GET ${path} HTTP/1.1\r\nhost: a\r\n${more}\r\n`;
  const socket = await server.open(get("/1") + get("/2") + get("/3", "connection: close\r\n"));
  assert.match(Buffer.concat(await socket.toArray()).toString(), /\n\/1.*\n\/2.*\n\/3$/s);
  await new Promise((resolve) =>
    server.open(get("/").repeat(300)).then((one) => one.resume().once("close", resolve)),
  );
  assert.equal([most, server.logged], [1, []]);
});

test("serveApp aborts a request's signal when its client leaves", async () => {
  const [started, aborted] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  await using server = await serve(async ({ signal }) => {
    started.resolve();
    await once(signal, "abort");
    aborted.resolve();
    throw signal.reason;
  });
  const socket = await server.open("GET / HTTP/1.1\r\nhost: a\r\n\r\n");
  await started.promise;
  socket.destroy();
  await aborted.promise;
  assert.equal(server.logged, []);
});

test("serveApp drops the slowest reader when unsent responses exceed the budget", async () => {
  const body = new Uint8Array(24 * 2 ** 20);
  const [held, dropped] = [Promise.withResolvers<void>(), Promise.withResolvers<unknown>()];
  const handle: HttpApp["handle"] = ({ path, signal }) => {
    if (path === "/slow") dropped.resolve(once(signal, "abort"));
    held.resolve();
    return { status: 200, body };
  };
  await using server = await serve(handle, { bodyBytesMax: 1.5 * body.length });
  const slow = await server.open("GET /slow HTTP/1.1\r\nhost: a\r\n\r\n");
  await held.promise;
  assert.is((await (await fetch(server.url)).bytes()).length, body.length);
  await dropped.promise;
  assert.ok(Buffer.concat(await slow.toArray().catch(() => [])).length < body.length);
});

test.run();
