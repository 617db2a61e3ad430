// Key stores and trust stores in every format that users have.

import { X509Certificate } from "node:crypto";
import { readFile } from "node:fs/promises";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { contextOf } from "../material.ts";
import { readStore } from "./read_store.ts";
import { UnusableStore } from "./store.ts";

const test = suite("tls/stores");

const FOLDER = new URL("../../../testdata/tls/", import.meta.url);
const read = async (name: string): Promise<Uint8Array> => await readFile(new URL(name, FOLDER));
const PASSWORD = { store: "changeit" };

const KEY_STORES = [
  "server.pem",
  "server_encrypted.pem",
  "server.p12",
  "server_keytool.p12",
  "server_rc2.p12",
  "server.jks",
];

for (const name of KEY_STORES) {
  test(`readStore finds the key and its certificate in ${name}`, async () => {
    const { key, chain: certificates } = readStore(await read(name), PASSWORD);
    assert.is(new X509Certificate(certificates).subject, "O=Odradek\nCN=server");
    // Node refuses a key that is not the certificate's.
    contextOf({
      key,
      certificates,
      protocols: ["TLSv1.3"],
      ciphers: [],
      clientAuth: "none",
    });
  });
}

for (const name of ["ca.pem", "trust.p12", "trust_openssl.p12", "trust.jks"]) {
  test(`readStore finds the trusted certificate in ${name}`, async () => {
    const { key, trusted } = readStore(await read(name), PASSWORD);
    assert.is(key, undefined);
    assert.is(new X509Certificate(trusted).subject, "CN=test authority");
  });
}

test("a trust store of JKS needs no password", async () => {
  const { trusted } = readStore(await read("trust.jks"), { store: undefined });
  assert.is(new X509Certificate(trusted).subject, "CN=test authority");
});

test("a key store does not make the authority trusted that signed its key", async () => {
  for (const name of ["server.p12", "server.jks"]) {
    const { trusted } = readStore(await read(name), PASSWORD);
    assert.is(trusted.match(/BEGIN/g)?.length, 1);
    assert.is(new X509Certificate(trusted).subject, "O=Odradek\nCN=server");
  }
});

const PROBLEMS: readonly [name: string, password: string | undefined, suspect: string][] = [
  ["server.p12", "wrong", "password"],
  ["server.p12", undefined, "password"],
  ["trust.p12", undefined, "password"],
  ["server.jks", "wrong", "password"],
  ["server.jks", undefined, "password"],
  ["server_encrypted.pem", "wrong", "key password"],
  ["server_encrypted.pem", undefined, "key password"],
  ["server_rc2.p12", "wrong", "password"],
  ["make.sh", "changeit", "file"],
];

for (const [name, store, suspect] of PROBLEMS) {
  test(`readStore of ${name} with ${store ?? "no password"} blames the ${suspect}`, async () => {
    const bytes = await read(name);
    assert.throws(
      () => readStore(bytes, { store }),
      (error: unknown) => error instanceof UnusableStore && error.suspect === suspect,
    );
  });
}

test("readStore takes PEM as one line of a configuration file", async () => {
  const text = new TextDecoder().decode(await read("server.pem")).replaceAll("\n", " ");
  const { key, chain } = readStore(new TextEncoder().encode(text), { store: undefined });
  assert.ok(key?.startsWith("-----BEGIN PRIVATE KEY-----\n"));
  assert.is(new X509Certificate(chain).subject, "O=Odradek\nCN=server");
});

test("readStore never fails but by UnusableStore, wherever a file is damaged", async () => {
  for (const name of ["trust.p12", "trust.jks", "server.jks"]) {
    const bytes = await read(name);
    for (let at = 0; at < bytes.length; at += 31) {
      const damaged = Uint8Array.from(bytes);
      damaged[at] = (damaged[at] ?? 0) ^ 0xff;
      const cut = bytes.subarray(0, at);
      for (const one of [damaged, cut]) {
        try {
          readStore(one, { store: undefined, key: "changeit" });
        } catch (error) {
          assert.instance(error, UnusableStore);
        }
      }
    }
  }
});

test.run();
