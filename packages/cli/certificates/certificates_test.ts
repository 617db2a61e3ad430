// Certificates as Node, and so OpenSSL, judges them; and the command that makes them.

import { createPrivateKey, X509Certificate } from "node:crypto";
import { once } from "node:events";
import { readFile, stat } from "node:fs/promises";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { connect, createServer, type TLSSocket } from "node:tls";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { run } from "../program.ts";
import { MemoryTerminal } from "../testing/memory_terminal.ts";
import { addressBytes } from "./issue.ts";

const test = suite("certificates");

function made(dir: string, verb: string, ...args: readonly string[]): Promise<string> {
  return ran([verb, "--dir", dir, ...args]);
}

function renewed(dir: string, ...names: readonly string[]): Promise<string> {
  return made(dir, "renew", ...names);
}

async function ran(args: readonly string[]): Promise<string> {
  const terminal = new MemoryTerminal();
  const code = await run(["certificates", ...args], terminal);
  return code === 0 ? terminal.output : `${code}: ${terminal.remarks.join("\n")}`;
}

test("certificates makes an authority, and what nodes and clients need", () =>
  inTemporaryDirectory(async (dir) => {
    assert.match(
      await made(dir, "ca"),
      /^# .*ca\.pem is valid until \d{4}-\d\d-\d\d\. Distribute it to/,
    );
    const host = "kafka-1.example.com,localhost,127.0.0.1,::1";
    const node = await made(dir, "node", "--name", "kafka-1", "--host", host);
    assert.match(
      node,
      /^# .*Settings for this node's server\.properties:\nssl\.keystore\.type=PEM$/m,
    );
    assert.match(node, `ssl.keystore.location=${join(dir, "kafka-1.pem")}\n`);
    assert.match(await made(dir, "client", "--name", "alice"), "\nsecurity.protocol=SSL\n");

    const [ca, own, client] = (await Promise.all(
      ["ca", "kafka-1", "alice"].map((name) => readFile(join(dir, `${name}.pem`), "utf8")),
    )) as [string, string, string];
    const certificate = new X509Certificate(own);
    const authority = new X509Certificate(ca);
    assert.ok(authority.ca && certificate.checkIssued(authority));
    assert.ok(certificate.verify(authority.publicKey));
    assert.ok(certificate.checkPrivateKey(createPrivateKey(own)));
    assert.is(certificate.checkHost("localhost"), "localhost");
    assert.is(certificate.checkIP("::1"), "::1");
    assert.is(certificate.subject, "CN=kafka-1");
    assert.is((await stat(join(dir, "ca.key"))).mode & 0o777, 0o600);
    assert.is(await nameSeen({ ca, own, client }), "alice");

    const table = await made(dir, "list");
    assert.match(table, /^alice +client +\d{4}-\d\d-\d\d *$/m);
    assert.match(table, /^kafka-1 +node +\S+ +kafka-1\.example\.com, localhost, 127\.0\.0\.1, /m);
  }));

/** Whom a node sees that wants certificates of its clients. */
async function nameSeen(pems: Readonly<Record<"ca" | "own" | "client", string>>): Promise<string> {
  const { ca, own, client } = pems;
  const server = createServer({ key: own, cert: own, ca, requestCert: true });
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  const socket = connect({ port, host: "127.0.0.1", ca, key: client, cert: client });
  try {
    const [[accepted]] = await Promise.all([
      once(server, "secureConnection") as Promise<[TLSSocket]>,
      once(socket, "secureConnect"),
    ]);
    assert.ok(accepted.authorized);
    return String(accepted.getPeerCertificate().subject.CN);
  } finally {
    socket.destroy();
    server.close();
  }
}

test("a certificate can be valid beyond 2049", () =>
  inTemporaryDirectory(async (dir) => {
    await made(dir, "ca", "--days", "36500");
    await made(dir, "node", "--name", "n", "--host", "localhost", "--days", "10950");
    const ca = new X509Certificate(await readFile(join(dir, "ca.pem")));
    const node = new X509Certificate(await readFile(join(dir, "n.pem")));
    const daysLeft = ({ validToDate }: X509Certificate) =>
      Math.round((validToDate.getTime() - Date.now()) / 86_400_000);
    assert.equal([daysLeft(ca), daysLeft(node)], [36500, 10950]);
    assert.ok(node.verify(ca.publicKey));
    assert.not.match(ca.validTo, ".", "RFC 5280 allows no fraction of a second");
  }));

test("certificates renew keeps names, and what the authority has signed", () =>
  inTemporaryDirectory(async (dir) => {
    await made(dir, "ca", "--days", "10");
    await made(dir, "node", "--name", "n", "--host", "localhost", "--days", "900");
    const read = async (name: string): Promise<X509Certificate> =>
      new X509Certificate(await readFile(join(dir, `${name}.pem`)));
    const [ca, old] = [await read("ca"), await read("n")];
    assert.is(old.validTo, ca.validTo, "none outlives its authority");
    assert.match(await renewed(dir, "ca", "n"), /n\.pem is valid until .* without a restart/);
    const [newCa, fresh] = [await read("ca"), await read("n")];
    assert.ok(newCa.validToDate > ca.validToDate && fresh.validToDate > old.validToDate);
    assert.ok(old.verify(newCa.publicKey) && old.checkIssued(newCa));
    assert.equal([fresh.subject, fresh.subjectAltName], [old.subject, old.subjectAltName]);
    assert.not.ok(fresh.publicKey.equals(old.publicKey));
  }));

test("certificates says what is missing, and what is in its way", () =>
  inTemporaryDirectory(async (dir) => {
    assert.match(await made(dir, "client", "--name", "a"), "create it with `odradek");
    await made(dir, "ca");
    assert.match(await made(dir, "ca"), "renew it with `odradek certificates renew ca`");
    assert.match(await made(dir, "client", "--name", "../a"), 'Cannot use the name "../a"');
    assert.match(await made(dir, "client", "--name", "ca"), 'Cannot use the name "ca"');
    assert.match(
      await renewed(dir, "b"),
      "`odradek certificates list` shows the existing certificates",
    );
  }));

test("addressBytes reads both kinds of addresses", () => {
  const bytes = (address: string): string => Buffer.from(addressBytes(address)).toString("hex");
  assert.is(bytes("10.0.0.255"), "0a0000ff");
  assert.is(bytes("::1"), "00000000000000000000000000000001");
  assert.is(bytes("::"), "00000000000000000000000000000000");
  assert.is(bytes("2001:db8::7:0"), "20010db8000000000000000000070000");
  assert.is(bytes("::ffff:10.0.0.1"), "00000000000000000000ffff0a000001");
});

test.run();
