// Tests the S3 driver behind an HTTP proxy, with and without TLS.
// Runs in its own process.

import { randomBytes } from "node:crypto";
import { createServer } from "node:http";
import { createServer as createTlsServer } from "node:https";
import { connect } from "node:net";
import { setDefaultCACertificates } from "node:tls";
import { issue } from "@odradek/cli/certificates/issue";
import { getBytes } from "@odradek/tiered/objects/objects";
import { rejection } from "@odradek/tiered/testing/objects_contract";
import { listenOnLoopback, mock } from "@odradek/tiered/testing/s3_mock";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { LOOPBACK } from "../harness/ports.ts";

const test = suite("S3 through a proxy");

const AUTHORIZATION = `Basic ${btoa("user:hunter/2")}`;

test("plain requests go to the configured proxy, not to that of the environment", async () => {
  const urls: unknown[] = [];
  await using proxy = createServer(({ url, headers }, response) => {
    if (headers["proxy-authorization"] === AUTHORIZATION) urls.push(url);
    response.end();
  });
  const proxyUrl = `http://user:hunter%2F2@${LOOPBACK}:${await listenOnLoopback(proxy)}`;
  using direct = await mock((_, response) => response.end(), {}, { HTTP_PROXY: proxyUrl });
  await direct.delete("a");
  using s3 = await mock((_, response) => response.writeHead(400).end(), { proxyUrl });
  await s3.delete("a");
  assert.equal(urls, [`${s3.endpoint}/bucket/a?x-id=DeleteObject`]);
});

test("TLS is tunnelled, and an error does not show the proxy's password", async () => {
  const validity = { nowMs: Date.now(), untilMs: Date.now() + 3_600_000 };
  const ca = await issue({ kind: "ca", name: "ca", ...validity });
  const own = await issue({ kind: "node", name: "store", hosts: [LOOPBACK], ...validity }, ca);
  setDefaultCACertificates([ca.certificate]);
  const bytes = randomBytes(2 ** 20);
  await using store = createTlsServer({ cert: own.certificate, key: own.key }, (_, response) =>
    response.end(bytes),
  );
  const port = await listenOnLoopback(store);
  let tunnels = 0;
  await using proxy = createServer().on("connect", ({ headers }, socket) => {
    socket.on("error", () => undefined);
    if (headers["proxy-authorization"] !== AUTHORIZATION) {
      return void socket.end("HTTP/1.1 407 Denied\r\n\r\n");
    }
    tunnels++;
    socket.write("HTTP/1.1 200 OK\r\n\r\n");
    const upstream = connect(port, LOOPBACK).on("error", () => socket.destroy());
    socket.pipe(upstream).pipe(socket);
  });
  const address = `${LOOPBACK}:${await listenOnLoopback(proxy)}`;
  const endpoint = `https://${LOOPBACK}:${port}`;
  const open = (password: string) =>
    mock(() => undefined, { endpoint, proxyUrl: `http://user:${password}@${address}` });
  using s3 = await open("hunter%2F2");
  for (let i = 0; i < 3; i++) {
    assert.ok(bytes.equals(await getBytes(s3, "a", { length: bytes.length })));
  }
  assert.is(tunnels, 1);
  using denied = await open("hunter3");
  const { message } = await rejection(denied.delete("a"));
  assert.match(message, /407.*rsm.config.storage.s3.proxy.url/);
  assert.not.match(message, "hunter");
});

test.run();
