// Decrypts and parses private keys. Each function returns unencrypted PKCS#8 in PEM, or throws
// UnusableStore with the cause that it has established.

import { createPrivateKey, getCiphers, type PrivateKeyInput } from "node:crypto";
import { DER, derChildren, expected } from "../der.ts";
import { readBerSequence } from "./ber.ts";
import { decrypt } from "./encryption/decrypt.ts";
import type { IterationBudget } from "./encryption/iteration_budget.ts";
import { pemOf, UnsupportedAlgorithm, UnusableStore } from "./store.ts";

/** `key`: unencrypted PEM, or DER of PKCS#8. */
export function readPlainKey(key: string | Uint8Array): string {
  try {
    return exported(typeof key === "string" ? { key } : pkcs8(key));
  } catch (cause) {
    const why = "its private key is damaged or of an unknown type";
    throw new UnusableStore("file", `${why}; export the key again`, { cause });
  }
}

/** `der`: an EncryptedPrivateKeyInfo (RFC 5958). Without a password, the empty one is tried. */
export function readEncryptedKey(
  der: Uint8Array,
  password: string | undefined,
  budget: IterationBudget,
): string {
  const [algorithm, content] = derChildren(readBerSequence(der), DER.sequence);
  const encrypted = { algorithm, bytes: expected(content, DER.octetString).content };
  let plain: Uint8Array | undefined;
  try {
    plain = decrypt(encrypted, { password: password ?? "", budget }, wholeSequence);
  } catch (error) {
    if (!(error instanceof UnsupportedAlgorithm)) throw error;
    return readWithOpenSsl(pemOf("ENCRYPTED PRIVATE KEY", der), password, error);
  }
  if (plain === undefined) throw wrongKeyPassword(password);
  return readPlainKey(plain);
}

/** `pem`: a key in OpenSSL's traditional format, whose DEK-Info header names `cipher`. */
export function readTraditionalKey(
  pem: string,
  cipher: string,
  password: string | undefined,
): string {
  if (!getCiphers().includes(cipher.toLowerCase())) throw new UnsupportedAlgorithm(cipher);
  try {
    return exported({ key: pem, passphrase: password ?? "" });
  } catch {
    throw wrongKeyPassword(password);
  }
}

/** OpenSSL knows some algorithms that Java does not, such as scrypt and Camellia. */
function readWithOpenSsl(pem: string, password: string | undefined, unknown: Error): string {
  try {
    return exported({ key: pem, passphrase: password ?? "" });
  } catch (error) {
    const { code } = error as { readonly code?: string };
    throw code === "ERR_OSSL_BAD_DECRYPT" ? wrongKeyPassword(password) : unknown;
  }
}

/** Throws for the garbage that a wrong password yields. */
function wholeSequence(plain: Uint8Array): Uint8Array {
  const sequence = readBerSequence(plain);
  const [version, algorithm] = derChildren(sequence, DER.sequence);
  expected(version, DER.integer);
  expected(algorithm, DER.sequence);
  return sequence.whole;
}

function wrongKeyPassword(password: string | undefined): UnusableStore {
  const why =
    password === undefined
      ? "its private key is encrypted; set the key password"
      : "it does not decrypt the private key; correct it";
  return new UnusableStore("key password", why);
}

function pkcs8(der: Uint8Array): PrivateKeyInput {
  return { key: Buffer.from(der), format: "der", type: "pkcs8" };
}

function exported(input: PrivateKeyInput): string {
  return createPrivateKey(input).export({ format: "pem", type: "pkcs8" }) as string;
}
