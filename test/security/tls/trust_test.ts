// Chains to CAs that share a subject or have expired, which Java accepts and OpenSSL does not.
// Runs in test:full.

import { once } from "node:events";
import net from "node:net";
import { Duplex } from "node:stream";
import { setImmediate } from "node:timers/promises";
import tls from "node:tls";
import type { Socket } from "@odradek/base";
import { plainOrTlsSockets } from "@odradek/kafkajs/connection/transport";
import {
  acceptTls,
  connectTls,
  type TlsMaterial,
  validateMaterial,
} from "@odradek/network/security/tls/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { TestCertificate } from "./pki.ts";
import { current, withEachTls } from "./transports.ts";
import { trustCases } from "./trust_cases.ts";

const ALGORITHMS = ["EC", "RSA PKCS#1", "RSA with PSS", "RSASSA-PSS", "Ed25519"] as const;
/** Lets a peer present a weak certificate. */
const ANY_STRENGTH = "DEFAULT@SECLEVEL=0";

function materialOf({ key, chain, pem }: TestCertificate, trusted: string): TlsMaterial {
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

/**
 * Resolves to the error of a handshake; empty once the peer's data has arrived. A failed signature
 * check can leave an error in OpenSSL's queue, which would end the first read.
 */
async function outcomeOf(handshake: Promise<Socket>): Promise<string> {
  try {
    const socket = await handshake;
    const { promise, resolve } = Promise.withResolvers<string>();
    socket.receive({
      received: () => resolve(""),
      drained: () => undefined,
      ended: (cause) => resolve(`ended without data: ${cause}`),
    });
    return await promise.finally(() => socket.destroy());
  } catch (error) {
    return (error as Error).message;
  }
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
  const server = tls.createServer({
    key: peer.key,
    cert: peer.chain || peer.pem,
    ciphers: ANY_STRENGTH,
  });
  server.on("secureConnection", (stream) =>
    stream
      .on("error", () => undefined)
      .resume()
      .write("."),
  );
  await once(server.listen(0, "127.0.0.1"), "listening");
  const address = { host: "127.0.0.1", port: (server.address() as net.AddressInfo).port };
  return { address, [Symbol.dispose]: () => void server.close() };
}

const all = suite("tls/trust");
const test = withEachTls(all);

for (const algorithm of ALGORITHMS) {
  const { cases, trusted, own, old, renewed, expired, issue } = trustCases(algorithm);

  test(`${algorithm}: a server trusts the clients that Java trusts`, async () => {
    const material = materialOf(own, trusted);
    let accepted = Promise.withResolvers<string>();
    const listening = await current.transport.listen({ host: "127.0.0.1", port: 0 }, (socket) =>
      accepted.resolve(outcomeOf(acceptTls(socket, material))),
    );
    try {
      for (const [index, [title, { key, chain, pem }, isTrusted]] of cases.entries()) {
        accepted = Promise.withResolvers<string>();
        const socket = net.connect(listening.address);
        const maxVersion = index % 3 === 0 ? "TLSv1.2" : "TLSv1.3";
        const identity = {
          key,
          cert: chain || pem,
          rejectUnauthorized: false,
          maxVersion,
        } as const;
        const client = tls.connect({
          socket: inPieces(socket),
          ...identity,
          ciphers: ANY_STRENGTH,
        });
        client.on("error", () => undefined).write(".");
        const outcome = await accepted.promise;
        socket.destroy();
        assert.match(outcome, isTrusted ? /^$/ : /is not trusted/, `${title}: ${outcome}`);
      }
    } finally {
      await listening.close();
    }
  });

  test(`${algorithm}: a client trusts the servers that Java trusts`, async () => {
    const material = materialOf(own, trusted);
    for (const [title, peer, isTrusted] of cases) {
      using server = await serving(peer);
      const socket = await current.transport.connect(server.address);
      const outcome = await outcomeOf(
        connectTls(socket, material, { ...server, checksHost: false }),
      );
      assert.match(outcome, isTrusted ? /^$/ : /server's certificate/, `${title}: ${outcome}`);
    }
  });

  all(`${algorithm}: kafkajs trusts them too, and still verifies the host name`, async () => {
    const connects = async (peer: TestCertificate, servername: string): Promise<boolean> => {
      using server = await serving(peer);
      const { promise, resolve } = Promise.withResolvers<boolean>();
      const ssl = { ca: [Buffer.from(trusted)], servername };
      const socket = plainOrTlsSockets({ ...server.address, ssl, onConnect: () => undefined });
      socket.on("data", () => resolve(true));
      socket.on("error", () => resolve(false));
      return await promise.finally(() => socket.destroy());
    };
    for (const [title, peer, isTrusted] of cases) {
      assert.is(await connects(peer, "localhost"), isTrusted, title);
    }
    assert.is(await connects(issue("a", expired), "elsewhere"), false);
  });

  all(
    `${algorithm}: an inter-broker listener trusts its own certificate of such a CA`,
    async () => {
      const settings = {
        ...materialOf(own, trusted),
        allowsOtherName: false,
        allowsFewerHosts: false,
      };
      const context = {
        listener: "SSL",
        peers: "brokers",
        listens: true,
        nowMs: Date.now(),
      } as const;
      for (const ca of [old, renewed, expired]) {
        await validateMaterial(materialOf(issue("a", ca), trusted), { ...context, settings });
      }
    },
  );

  test(`${algorithm}: a server sends the CA that has signed its certificate`, async () => {
    for (const ca of [old, renewed]) {
      const material = { ...materialOf(issue("a", ca), trusted), clientAuth: "none" } as const;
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
}

all.run();
