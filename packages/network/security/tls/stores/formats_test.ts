// Binary stores from OpenSSL and Java, against what Java reads in them; damaged and costly ones.

import { createPrivateKey, X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { tlsSettings } from "../../../testing/tls_files.ts";
import { DER } from "../der.ts";
import { loadMaterial } from "../load_material.ts";
import { materialWarnings } from "../validation/validate.ts";
import { encodeDer } from "./ber.ts";
import { IterationBudget } from "./encryption/iteration_budget.ts";
import { readStore, readTrustStore, STORE_BYTES_MAX } from "./read_store.ts";
import { UnusableStore } from "./store.ts";

const test = suite("tls/stores/formats");

interface Vector {
  readonly name: string;
  readonly password: string | null;
  /** Null: the file is read as a truststore. */
  readonly keyPassword: string | null;
  readonly chains: readonly (readonly string[])[];
  readonly trusted: readonly string[];
  readonly file: string;
}

const VECTORS = readFileSync(
  new URL("../../../testdata/java_stores.jsonl", import.meta.url),
  "utf8",
)
  .trimEnd()
  .split("\n")
  .map((line) => JSON.parse(line) as Vector);

function fileOf(name: string): Buffer {
  return Buffer.from(VECTORS.find((one) => one.name === name)?.file ?? "", "base64");
}

function fingerprints(pem: string): string[] {
  const certificates = pem.match(/-----BEGIN[^-]+-----[^-]+-----END[^-]+-----/g) ?? [];
  return certificates.map((one) =>
    new X509Certificate(one).fingerprint.replaceAll(":", "").toLowerCase(),
  );
}

function problemOf(bytes: Uint8Array, store: string | undefined, key?: string): string {
  try {
    readStore(bytes, { store, key });
    return "none";
  } catch (error) {
    if (!(error instanceof UnusableStore)) throw error;
    return `${error.suspect}: ${error.message}`;
  }
}

for (const { name, password, keyPassword, chains, trusted } of VECTORS) {
  test(`readStore reads ${name}`, () => {
    const passwords = { store: password ?? undefined, key: keyPassword ?? undefined };
    const store = (keyPassword === null ? readTrustStore : readStore)(fileOf(name), passwords);
    assert.equal(fingerprints(store.trusted).sort(), trusted.toSorted());
    if (keyPassword === null) return;
    assert.ok(chains.map(String).includes(String(fingerprints(store.chain))));
    assert.ok(new X509Certificate(store.chain).checkPrivateKey(createPrivateKey(store.key ?? "")));
  });
}

test("a keystore with several keys causes a warning", async () => {
  const several = VECTORS.filter(({ chains }) => chains.length > 1);
  assert.ok(several.length > 0);
  for (const { name, password, keyPassword } of several) {
    const passwords = { password: password ?? undefined, keyPassword: keyPassword ?? undefined };
    const keys = { store: "ssl.keystore.location", password: "", keyPassword: "" };
    const keyStore = { location: name, keys, ...passwords };
    const settings = tlsSettings({ keyStore, trustStore: undefined });
    const material = await loadMaterial(settings, { readWhole: async (path) => fileOf(path) });
    const purpose = { listener: "A", peers: "clients", listens: true } as const;
    const warnings = await materialWarnings(material, { ...purpose, settings, nowMs: Date.now() });
    assert.match(warnings.join(), /has \d private keys, but only the (RSA|EC) key of "CN=/, name);
  }
});

test("readStore names the password that is wrong", () => {
  const names = ["JKS", "JCEKS", "PKCS12", "openssl -legacy", "openssl PBE-SHA1-RC4-128"];
  for (const name of [...names, "openssl -nomac -certpbe PBE-SHA1-RC4-128"]) {
    assert.match(problemOf(fileOf(name), "wrong"), /^password: it does not open the store/, name);
    assert.match(problemOf(fileOf(name), "changeit", "wrong"), /^key password: it does not/, name);
  }
});

test("readStore needs no password for a store whose password is empty", () => {
  assert.is(problemOf(fileOf("openssl -legacy empty password"), undefined), "none");
});

test("readTrustStore does not need the password of a key", () => {
  for (const type of ["PKCS12", "JKS", "JCEKS"]) {
    const { trusted } = readTrustStore(fileOf(`${type} key password`), { store: "changeit" });
    assert.is(fingerprints(trusted).length, 1);
  }
});

test("readStore reports a truncated store as such, not as a wrong password", () => {
  for (const name of ["JKS", "JCEKS secret keys", "PKCS12", "BER"]) {
    const problem = problemOf(fileOf(name).subarray(0, -30), "changeit");
    assert.match(problem, /^file: it is damaged or truncated/, name);
  }
});

test("readStore limits iteration counts before it derives a key", () => {
  const der = (tag: number, ...parts: Uint8Array[]) => encodeDer(tag, Buffer.concat(parts));
  const hex = (text: string): Buffer => Buffer.from(text, "hex");
  const tripleDes = hex("060a2a864886f70d010c0103");
  const parameters = der(DER.sequence, hex("040100"), hex("02047fffffff"));
  const key = der(DER.sequence, der(DER.sequence, tripleDes, parameters), hex("040100"));
  const label = "ENCRYPTED PRIVATE KEY-----";
  const pem = `-----BEGIN ${label}\n${Buffer.from(key).toString("base64")}\n-----END ${label}`;
  assert.match(problemOf(Buffer.from(pem), "a"), "is 2147483647, expected 1 to 5000000");
  const budget = new IterationBudget();
  for (let i = 0; i < 3; i++) budget.charge(5_000_000);
  assert.throws(() => budget.charge(1), /more than 15000000 iterations in total/);
});

test("readStore limits size, nesting and the number of elements", () => {
  const table: readonly [bytes: Buffer, message: string][] = [
    [Buffer.alloc(STORE_BYTES_MAX + 1), "it has 4194305 bytes, and the limit is 4194304"],
    [Buffer.from("3080".repeat(100_000), "hex"), "more than 32 levels of nesting"],
    [Buffer.from(`3080${"0500".repeat(300_000)}`, "hex"), "more than 200000 elements"],
    [Buffer.from("feedfeed00000002ffffffff", "hex"), "more than 100000 entries"],
  ];
  for (const [bytes, message] of table) assert.match(problemOf(bytes, undefined), message);
});

test("readTrustStore throws only UnusableStore, wherever a file is damaged", async () => {
  const files = ["BER at all levels", "JCEKS secret keys", "PKCS12 without password"].map(fileOf);
  const damage = fc.tuple(fc.constantFrom(...files), fc.nat(), fc.nat(255));
  await fc.assert(
    fc.property(damage, ([file, at, byte]) => {
      try {
        readTrustStore(Uint8Array.from(file).with(at % file.length, byte), { store: undefined });
      } catch (error) {
        assert.instance(error, UnusableStore);
      }
    }),
    { seed: 1, numRuns: 150 },
  );
});

test.run();
