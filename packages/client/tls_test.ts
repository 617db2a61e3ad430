// How the client connects by TLS: whom it trusts, what it shows, and what it says if that fails.

import { statSync } from "node:fs";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { type AddressInfo, createServer } from "node:net";
import { fileURLToPath } from "node:url";
import { type Address, Fault, systemClock } from "@odradek/base";
import { apiVersionsEndpoint } from "@odradek/network/api_versions";
import { allowAll } from "@odradek/network/context";
import { Dispatch } from "@odradek/network/dispatch";
import type { Endpoint } from "@odradek/network/endpoint";
import { Listener } from "@odradek/network/listener";
import { listenerTls } from "@odradek/network/security/tls/mod";
import { tcpTransport } from "@odradek/network/transport";
import pino from "pino";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { Admin } from "./admin/admin.ts";
import { connect } from "./connect.ts";
import type { ClientTls } from "./tls_settings.ts";

const test = suite("tls");

const file = (name: string): string =>
  fileURLToPath(new URL(`../network/testdata/tls/${name}`, import.meta.url));
const bytes = (name: string): Promise<Uint8Array> => readFile(file(name));
const pem = (name: string): Promise<string> => readFile(file(name), "utf8");

const logger = pino({ level: "silent" });
const keys = { store: "a", password: "b", keyPassword: "c" };

/** Answers ApiVersions. */
async function listen(
  clientAuth: "required" | "none",
  keyStore = "server.pem",
): Promise<[Listener, Address]> {
  const config = {};
  const tls = await listenerTls({
    listener: "TEST",
    config: () => config,
    settings: () => ({
      keyStore: { location: file(keyStore), keys },
      trustStore: { location: file("ca.pem"), keys },
      protocols: ["TLSv1.2", "TLSv1.3"],
      ciphers: [],
      clientAuth,
      allowsOtherName: false,
      allowsFewerHosts: false,
    }),
    files: {
      readWhole: (path) => readFile(path),
      modifiedMs: (path) => statSync(path).mtimeMs,
    },
    logger,
    mapping: (subject) => subject,
  });
  const features = { supported: new Map(), finalized: new Map(), epoch: -1 };
  const endpoints: Endpoint[] = [];
  endpoints.push(
    apiVersionsEndpoint(
      () => endpoints,
      () => features,
    ),
  );
  const dispatch = new Dispatch({ endpoints, hooks: allowAll, logger, fatal: assert.unreachable });
  const limits = { requestBytesMax: 10_000 };
  const rest = { dispatch, limits, idleMsMax: 600_000, clock: systemClock, logger };
  const listener = new Listener({ name: "TEST", securityProtocol: "SSL", tls, ...rest });
  return [listener, await listener.listen(tcpTransport(), { host: "127.0.0.1", port: 0 })];
}

/** "ok", or how the client fails, which it must do at once. */
async function attempt(
  { port }: Address,
  tls: ClientTls | boolean,
  host = "127.0.0.1",
): Promise<string> {
  const cluster = connect(`${host}:${port}`, { tls, callTimeoutMs: 5000 });
  const beganMs = performance.now();
  try {
    await new Admin(cluster).apiVersions();
    return "ok";
  } catch (error) {
    assert.ok(performance.now() - beganMs < 1000, `${error}`);
    return error instanceof Fault ? `${error.kind}: ${error.message}` : String(error);
  } finally {
    cluster.close();
  }
}

async function end(listener: Listener): Promise<void> {
  await listener.close();
  listener.destroy();
}

test("connect trusts brokers whose certificate the authority has signed", async () => {
  const [listener, address] = await listen("none");
  assert.is(await attempt(address, { ca: await pem("ca.pem") }), "ok");
  assert.is(await attempt(address, { ca: [await bytes("ca.pem"), await pem("ca.pem")] }), "ok");
  assert.match(await attempt(address, { ca: {} as never }), /tls.ca: expected a PEM string/);
  for (const name of ["trust.p12", "trust.jks"]) {
    assert.is(await attempt(address, { ca: await bytes(name), passphrase: "changeit" }), "ok");
  }
  assert.match(await attempt(address, true), /^configuration: .*certificate is not trusted/);
  await end(listener);
});

test("verifyHostname: false accepts another host, but no other CA", async () => {
  const [listener, address] = await listen("none", "alice.pem");
  const ca = await pem("ca.pem");
  const mismatch = /^configuration: .*127\.0\.0\.1/;
  assert.match(await attempt(address, { ca }), mismatch);
  assert.is(await attempt(address, { ca, verifyHostname: false }), "ok");
  assert.match(await attempt(address, { verifyHostname: false }), /certificate is not trusted/);
  await end(listener);
});

test("connect shows the client's certificate, and says if one is wanted", async () => {
  const [listener, address] = await listen("required");
  const ca = await pem("ca.pem");
  assert.is(await attempt(address, { ca, cert: await pem("alice.pem") }), "ok");
  const utf16 = Buffer.from(`\uFEFF${await pem("alice.pem")}`, "utf16le");
  assert.is(await attempt(address, { ca, cert: utf16 }), "ok");
  assert.match(await attempt(address, { ca }), /^configuration: .*certificate/i);
  const stranger = await pem("mallory.pem");
  assert.match(await attempt(address, { ca, cert: stranger }), /^configuration: /);
  await end(listener);
});

test("connect says where one side speaks TLS and the other does not", async () => {
  // As Kafka and other servers answer what is no TLS.
  const alert = Uint8Array.fromHex("15030300020250");
  const server = createServer((socket) => socket.end(alert)).listen(0, "127.0.0.1");
  await once(server, "listening");
  const secure = server.address() as Address & AddressInfo;
  assert.match(
    await attempt(secure, false),
    /^configuration: .*requires TLS, but the client uses plaintext/,
  );
  server.close();
});

test("connect refuses certificates and keys that cannot be used", async () => {
  const unreachable = { host: "127.0.0.1", port: 1 };
  const cannot = /^configuration: Cannot use tls/;
  assert.match(await attempt(unreachable, { ca: "no certificate" }), cannot);
  assert.match(await attempt(unreachable, { key: "x" }), /tls\.key: it requires tls\.cert$/);
});

test.run();
