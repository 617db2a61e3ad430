// PEM and DER files as users save them, and the cause that is reported for unusable ones.

import { createPrivateKey, X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { readStore, readTrustStore } from "./read_store.ts";
import { pemOf, UnusableStore } from "./store.ts";

const test = suite("tls/stores/pem");

const read = (name: string): string =>
  readFileSync(new URL(`../../../testdata/tls/${name}`, import.meta.url), "utf8");
const SERVER = read("server.pem");
const CA = read("ca.pem");
const KEY = createPrivateKey(SERVER);
const PLAIN = KEY.export({ format: "pem", type: "pkcs8" }) as string;
const CERTIFICATE = new X509Certificate(SERVER).toString();
const NO_PASSWORD = { store: undefined };

const encrypted = (type: "sec1" | "pkcs8", cipher: string): string =>
  KEY.export({ format: "pem", type, cipher, passphrase: "secret" }) as string;
const TRADITIONAL = encrypted("sec1", "aes-256-cbc");
const utf16 = (text: string): Buffer => Buffer.from(text, "utf16le");

const READABLE: Readonly<Record<string, string | Buffer>> = {
  "UTF-8 with a byte order mark": `\uFEFF${SERVER}`,
  "UTF-16LE with CRLF": utf16(`\uFEFF${SERVER.replaceAll("\n", "\r\n")}`),
  "UTF-16BE": utf16(`\uFEFF${SERVER}`).swap16(),
  "a comment in Latin-1": Buffer.from(`# M\xfcller\n${SERVER}`, "latin1"),
  "a comment that starts with 0": `0 s:CN=server\n${SERVER}`,
  "a comment that mentions BEGIN": `# Paste from -----BEGIN CERTIFICATE----- on\n${SERVER}`,
  "a block that is commented out": CA.replaceAll(/^(?=.)/gm, "# ") + SERVER,
  "a Proc-Type key": TRADITIONAL + CERTIFICATE,
  "a Proc-Type key with CRLF": (TRADITIONAL + CERTIFICATE).replaceAll("\n", "\r\n"),
  "a Proc-Type key on one line": (TRADITIONAL + CERTIFICATE).replaceAll("\n", " "),
  "a key with Triple DES": encrypted("pkcs8", "des-ede3-cbc") + CERTIFICATE,
  "a key with a cipher that only OpenSSL has": encrypted("pkcs8", "aria-128-cbc") + CERTIFICATE,
};

for (const [what, file] of Object.entries(READABLE)) {
  test(`readStore reads PEM: ${what}`, () => {
    const { key, chain } = readStore(Buffer.from(file), { store: undefined, key: "secret" });
    assert.equal([key, chain], [PLAIN, CERTIFICATE]);
  });
}

test("readTrustStore reads DER certificates", () => {
  const der = Buffer.concat([CA, CERTIFICATE].map((one) => new X509Certificate(one).raw));
  assert.is(readTrustStore(der, NO_PASSWORD).trusted, CA + CERTIFICATE);
});

test("readTrustStore ignores the keys in PEM", () => {
  assert.is(readTrustStore(Buffer.from(TRADITIONAL + PLAIN + CA), NO_PASSWORD).trusted, CA);
});

const block = (body: string): string =>
  `-----BEGIN PRIVATE KEY-----\n${body}\n-----END PRIVATE KEY-----\n`;

const UNUSABLE: readonly [file: string | Buffer, password: string | undefined, problem: RegExp][] =
  [
    [PLAIN.replaceAll("\n", "\\n"), undefined, /^file: .* line 1 has \\n in place of line breaks/],
    [`\n\n${block("")}`, undefined, /^file: the PRIVATE KEY block in line 3 is empty/],
    [block("<your-key-here>"), "secret", /^file: .* has characters that are not Base64/],
    [block("AAAA"), "secret", /^file: its private key is damaged or of an unknown type/],
    [PLAIN.slice(0, 100), undefined, /^file: .* has no END line/],
    [PLAIN.replaceAll("PRIVATE", "OPENSSH PRIVATE"), undefined, /^file: .* is an SSH key/],
    [PLAIN.replaceAll("PRIVATE", "ENCRYPTED PRIVATE"), "secret", /^file: .* is damaged/],
    [utf16(SERVER), undefined, /^file: it is not in PEM, .* save PEM as UTF-8/],
    [PLAIN + PLAIN, undefined, /^file: it has 2 private keys/],
    [TRADITIONAL, undefined, /^key password: its private key is encrypted/],
    [TRADITIONAL, "wrong", /^key password: it does not decrypt the private key/],
    [TRADITIONAL.replace("AES-256", "IDEA"), "secret", /^file: .* unsupported algorithm IDEA-CBC/],
    [pemOf("CERTIFICATE", Buffer.alloc(9)) + CA, undefined, /^file: .* line 1 is damaged/],
    [CA + CA.slice(0, 200), undefined, /^file: the CERTIFICATE block .* has no END line/],
    [pemOf("CERTIFICATE REQUEST", Buffer.alloc(9)), undefined, /not a certificate or private key/],
    [pemOf("PKCS7", Buffer.alloc(9)), undefined, /^file: it is a PKCS#7 bundle/],
    [Buffer.from(SERVER).toString("base64"), undefined, /^file: it is Base64 without a BEGIN line/],
    [KEY.export({ format: "der", type: "pkcs8" }), undefined, /^file: it is a private key in DER/],
    ["\n", undefined, /^file: it is empty/],
    [Buffer.from("00000002ffd8d8d8d8", "hex"), undefined, /^file: it is not in PEM, PKCS12, JKS/],
    [Buffer.from("fffe00d8", "hex"), undefined, /^file: it is not in PEM, PKCS12, JKS/],
  ];

for (const [file, key, problem] of UNUSABLE) {
  test(`readStore reports ${problem.source}`, () => {
    assert.throws(
      () => readStore(Buffer.from(file), { store: undefined, key }),
      (error: unknown) => {
        assert.instance(error, UnusableStore);
        const { suspect, message } = error as UnusableStore;
        assert.match(`${suspect}: ${message}`, problem);
        return true;
      },
    );
  });
}

test.run();
