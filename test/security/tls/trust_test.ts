// Chains to CAs that share a subject or have expired, which Java accepts and OpenSSL does not.

import { once } from "node:events";
import net from "node:net";
import { Duplex } from "node:stream";
import { setImmediate } from "node:timers/promises";
import tls from "node:tls";
import { plainOrTlsSockets } from "@odradek/kafkajs/connection/transport";
import {
  acceptTls,
  connectTls,
  type TlsMaterial,
  validateMaterial,
} from "@odradek/network/security/tls/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { EXTENSIONS, TestCertificate } from "./pki.ts";
import { current, withEachTls } from "./transports.ts";

const issue = (name: string, ca?: TestCertificate, days = 90) =>
  new TestCertificate(name, ca, days);
const having = (name: string, ca: TestCertificate, ...extensions: Buffer[]) =>
  new TestCertificate(name, ca, { extensions });
const [old, renewed, stranger] = [issue("Same CA"), issue("Same CA"), issue("Same CA")];
const [expired, plain] = [issue("Expired CA", undefined, -1), issue("Plain CA")];
const expiredIssuing = issue("Issuing CA", issue("Unknown CA"), -1);
const [pinned, alsoPinned] = [issue("pinned"), issue("pinned")];
const expiredPinned = issue("old pinned", undefined, -1);
const TRUSTED = [old, renewed, expired, plain, expiredIssuing, pinned, alsoPinned, expiredPinned]
  .map(({ pem }) => pem)
  .join("");
const own = issue("own", plain);

const CASES: readonly (readonly [string, TestCertificate, boolean])[] = [
  ...[old, renewed, expired, expiredIssuing].flatMap((ca, i) => {
    const last = having("Last CA", ca, EXTENSIONS.lastCa);
    const limited = having("Limited CA", ca, EXTENSIONS.ca, EXTENSIONS.onlyOtherDomain);
    const cases = [
      ["a leaf", issue("a", ca), true],
      ["a leaf of an intermediate", issue("a", last), true],
      ["an expired leaf", issue("a", ca, -1), false],
      ["an expired intermediate", issue("a", issue("Old CA", ca, -1)), false],
      ["a leaf of a leaf", issue("a", issue("b", ca)), false],
      ["too long a path", issue("a", issue("Further CA", last)), false],
      ["a violated name constraint", issue("a", limited), false],
      ["another extended key usage", having("a", ca, EXTENSIONS.codeSigning), false],
      ["another key usage", having("a", ca, EXTENSIONS.crlSigning), false],
      ["an unknown critical extension", having("a", ca, EXTENSIONS.unknownCritical), false],
    ] as const;
    return cases.map(([what, ...rest]) => [`${what}, CA ${i}`, ...rest] as const);
  }),
  ["an untrusted CA of the same name", issue("a", stranger), false],
  ["a trusted leaf", pinned, true],
  ["another of the same name", alsoPinned, true],
  ["an untrusted one of that name", issue("pinned"), false],
  ["a leaf of a trusted leaf", issue("a", alsoPinned), false],
  ["an expired trusted leaf", expiredPinned, false],
];

function materialOf({ key, chain, pem }: TestCertificate, trusted = TRUSTED): TlsMaterial {
  const protocols = ["TLSv1.2", "TLSv1.3"];
  return {
    key,
    certificates: chain || pem,
    trusted,
    protocols,
    ciphers: [],
    clientAuth: "required",
  };
}

/** Resolves to the error of a handshake; empty after a success. */
function outcomeOf(handshake: Promise<{ destroy(): void }>): Promise<string> {
  return handshake.then(
    (socket) => (socket.destroy(), ""),
    (error: Error) => error.message,
  );
}

/** Sends small pieces, so that the server verifies in mid-handshake. */
function inPieces(socket: net.Socket): Duplex {
  const send = async (bytes: Buffer): Promise<void> => {
    for (let at = 0; at < bytes.length; at += 50) {
      socket.write(bytes.subarray(at, at + 50));
      await setImmediate().then(() => setImmediate());
    }
  };
  const stream = new Duplex({
    read() {},
    write: (bytes, _, done) => void send(bytes).then(() => done()),
  });
  socket.setNoDelay().on("data", (bytes) => stream.push(bytes));
  socket.on("error", () => undefined);
  return stream;
}

async function serving(peer: TestCertificate) {
  const server = tls.createServer({ key: peer.key, cert: peer.chain || peer.pem });
  server.on("secureConnection", (stream) => stream.on("error", () => undefined).resume());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const address = { host: "127.0.0.1", port: (server.address() as net.AddressInfo).port };
  return { address, [Symbol.dispose]: () => void server.close() };
}

const all = suite("tls/trust");
const test = withEachTls(all);

test("a server trusts the clients that Java trusts", async () => {
  const material = materialOf(own);
  let accepted = Promise.withResolvers<string>();
  const listening = await current.transport.listen({ host: "127.0.0.1", port: 0 }, (socket) =>
    accepted.resolve(outcomeOf(acceptTls(socket, material))),
  );
  try {
    for (const [index, [title, { key, chain, pem }, isTrusted]] of CASES.entries()) {
      accepted = Promise.withResolvers<string>();
      const socket = net.connect(listening.address);
      const maxVersion = index % 3 === 0 ? "TLSv1.2" : "TLSv1.3";
      const identity = { key, cert: chain || pem, rejectUnauthorized: false, maxVersion } as const;
      const client = tls.connect({ socket: inPieces(socket), ...identity });
      client.on("error", () => undefined);
      const outcome = await accepted.promise;
      socket.destroy();
      assert.match(outcome, isTrusted ? /^$/ : /is not trusted/, `${title}: ${outcome}`);
    }
  } finally {
    await listening.close();
  }
});

test("a client trusts the servers that Java trusts", async () => {
  const material = materialOf(own);
  for (const [title, peer, isTrusted] of CASES) {
    using server = await serving(peer);
    const socket = await current.transport.connect(server.address);
    const outcome = await outcomeOf(connectTls(socket, material, { ...server, checksHost: false }));
    assert.match(outcome, isTrusted ? /^$/ : /server's certificate/, `${title}: ${outcome}`);
  }
});

all("kafkajs trusts them too, and still verifies the host name", async () => {
  const connects = async (peer: TestCertificate, servername: string): Promise<boolean> => {
    using server = await serving(peer);
    const { promise, resolve } = Promise.withResolvers<boolean>();
    const ssl = { ca: [Buffer.from(TRUSTED)], servername };
    const socket = plainOrTlsSockets({ ...server.address, ssl, onConnect: () => resolve(true) });
    socket.on("error", () => resolve(false));
    return await promise.finally(() => socket.destroy());
  };
  for (const [title, peer, isTrusted] of CASES) {
    assert.is(await connects(peer, "localhost"), isTrusted, title);
  }
  assert.is(await connects(issue("a", expired), "elsewhere"), false);
});

all("an inter-broker listener trusts its own certificate of such a CA", async () => {
  const settings = { ...materialOf(own), allowsOtherName: false, allowsFewerHosts: false };
  const context = { listener: "SSL", peers: "brokers", listens: true, nowMs: Date.now() } as const;
  for (const ca of [old, renewed, expired]) {
    await validateMaterial(materialOf(issue("a", ca)), { ...context, settings });
  }
});

test("a server sends the CA that has signed its certificate", async () => {
  for (const ca of [old, renewed]) {
    const material = { ...materialOf(issue("a", ca)), clientAuth: "none" } as const;
    const listening = await current.transport.listen(
      { host: "127.0.0.1", port: 0 },
      (socket) => void outcomeOf(acceptTls(socket, material)),
    );
    const client = tls.connect({ ...listening.address, rejectUnauthorized: false });
    await once(client, "secureConnect");
    const sent = client.getPeerX509Certificate()?.issuerCertificate?.toString();
    client.destroy();
    await listening.close();
    assert.is(sent?.trim(), ca.pem.trim());
  }
});

all.run();
