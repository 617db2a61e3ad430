// Password-based encryption of keys and certificates: the schemes of PKCS#5 (RFC 8018), PKCS12 (RFC
// 7292), JKS and JCEKS.

import { createDecipheriv, hash as digest, timingSafeEqual } from "node:crypto";
import { DER, type DerElement, derChildren, derObjectId, expected } from "../../der.ts";
import { UnsupportedAlgorithm } from "../store.ts";
import type { IterationBudget } from "./iteration_budget.ts";
import {
  jceksKey,
  pbkdf1,
  pkcs12Key,
  pkcs12Secrets,
  readPbkdf2,
  type Salting,
} from "./key_derivation.ts";
import { decryptRc2 } from "./rc2.ts";
import { decryptRc4 } from "./rc4.ts";

interface Cipher {
  readonly keyBytes: number;
  readonly decrypt: (encrypted: Uint8Array, key: Uint8Array, iv: Uint8Array) => Uint8Array;
}

const aes = (keyBytes: number): Cipher => native(`aes-${keyBytes * 8}-cbc`, keyBytes, keyBytes);
/** DES and two-key Triple DES are Triple DES with a repeated key. */
const des = (keyBytes: number): Cipher => native("des-ede3-cbc", keyBytes, 24);
const rc2 = (keyBytes: number): Cipher => ({ keyBytes, decrypt: decryptRc2 });
const rc4 = (keyBytes: number): Cipher => ({ keyBytes, decrypt: decryptRc4 });

function native(name: string, keyBytes: number, repeatedBytes: number): Cipher {
  return {
    keyBytes,
    decrypt(encrypted, key, iv) {
      const decipher = createDecipheriv(name, Buffer.alloc(repeatedBytes, key), iv);
      return Buffer.concat([decipher.update(encrypted), decipher.final()]);
    },
  };
}

const PBES2 = "1.2.840.113549.1.5.13";
const JKS = "1.3.6.1.4.1.42.2.17.1.1";
const JCEKS = "1.3.6.1.4.1.42.2.19.1";

const PBES2_CIPHERS: Readonly<Record<string, Cipher>> = {
  "2.16.840.1.101.3.4.1.2": aes(16),
  "2.16.840.1.101.3.4.1.22": aes(24),
  "2.16.840.1.101.3.4.1.42": aes(32),
  "1.2.840.113549.3.7": des(24),
  "1.3.14.3.2.7": des(8),
};

const PKCS12_CIPHERS: Readonly<Record<string, Cipher>> = {
  "1.2.840.113549.1.12.1.1": rc4(16),
  "1.2.840.113549.1.12.1.2": rc4(5),
  "1.2.840.113549.1.12.1.3": des(24),
  "1.2.840.113549.1.12.1.4": des(16),
  "1.2.840.113549.1.12.1.5": rc2(16),
  "1.2.840.113549.1.12.1.6": rc2(5),
};

const PBES1_SCHEMES: Readonly<Record<string, readonly [hash: string, cipher: Cipher]>> = {
  "1.2.840.113549.1.5.3": ["md5", des(8)],
  "1.2.840.113549.1.5.6": ["md5", rc2(8)],
  "1.2.840.113549.1.5.10": ["sha1", des(8)],
  "1.2.840.113549.1.5.11": ["sha1", rc2(8)],
};

export interface Encrypted {
  /** An AlgorithmIdentifier. */
  readonly algorithm: DerElement | undefined;
  readonly bytes: Uint8Array;
}

export interface Decryption {
  readonly password: string;
  readonly budget: IterationBudget;
}

/**
 * Returns the parsed plaintext; undefined: the password is wrong or the bytes are damaged. A wrong
 * password can yield valid padding, and RC4 has none, so `parse` must throw for garbage.
 */
export function decrypt<T>(
  encrypted: Encrypted,
  decryption: Decryption,
  parse: (plain: Uint8Array) => T,
): T | undefined {
  for (const attempt of attemptsFor(encrypted, decryption)) {
    try {
      return parse(attempt());
    } catch {
      // The next attempt encodes the password differently.
    }
  }
  return undefined;
}

type Attempt = () => Uint8Array;

function attemptsFor({ algorithm, bytes }: Encrypted, decryption: Decryption): Attempt[] {
  const { password, budget } = decryption;
  const [name, parameters] = derChildren(algorithm, DER.sequence);
  const id = derObjectId(name);
  if (id === PBES2) return [pbes2(parameters, bytes, decryption)];
  if (id === JKS) return [() => decryptJks(bytes, password)];
  const salting = (hash: string): Salting => {
    const [salt, count] = derChildren(parameters, DER.sequence);
    return { hash, salt: expected(salt, DER.octetString).content, iterations: budget.read(count) };
  };
  const pkcs12Cipher = PKCS12_CIPHERS[id];
  if (pkcs12Cipher !== undefined) {
    const sha1 = salting("sha1");
    return pkcs12Secrets(password).map((secret) => () => {
      const key = pkcs12Key(secret, sha1, { purpose: "key", bytes: pkcs12Cipher.keyBytes });
      return pkcs12Cipher.decrypt(bytes, key, pkcs12Key(secret, sha1, { purpose: "iv", bytes: 8 }));
    });
  }
  const [hash, cipher] = id === JCEKS ? ["md5", des(24)] : (PBES1_SCHEMES[id] ?? []);
  if (hash === undefined || cipher === undefined) throw new UnsupportedAlgorithm(id);
  const derived = (id === JCEKS ? jceksKey : pbkdf1)(password, salting(hash));
  const iv = derived.subarray(cipher.keyBytes, cipher.keyBytes + 8);
  return [() => cipher.decrypt(bytes, derived.subarray(0, cipher.keyBytes), iv)];
}

function pbes2(
  parameters: DerElement | undefined,
  bytes: Uint8Array,
  { password, budget }: Decryption,
): Attempt {
  let [derivation, scheme] = derChildren(parameters, DER.sequence);
  // Old Java versions repeated the algorithm identifier inside of its own parameters.
  if (derivation?.tag === DER.objectId) [derivation, scheme] = derChildren(scheme, DER.sequence);
  const pbkdf2 = readPbkdf2(derivation, budget);
  const [name, iv] = derChildren(scheme, DER.sequence);
  const cipher = PBES2_CIPHERS[derObjectId(name)];
  if (cipher === undefined) throw new UnsupportedAlgorithm(derObjectId(name));
  const { content } = expected(iv, DER.octetString);
  return () => cipher.decrypt(bytes, pbkdf2.derive(password, cipher.keyBytes), content);
}

const SHA1_BYTES = 20;

/** `bytes`: a salt, the key XORed with a chain of SHA-1 hashes, and a checksum. */
function decryptJks(bytes: Uint8Array, password: string): Uint8Array {
  const secret = Buffer.from(password, "utf16le").swap16();
  const sha1 = (input: Uint8Array): Uint8Array =>
    digest("sha1", Buffer.concat([secret, input]), "buffer");
  let stream = bytes.subarray(0, SHA1_BYTES);
  const key = Uint8Array.from(bytes.subarray(SHA1_BYTES, -SHA1_BYTES), (byte, at) => {
    if (at % SHA1_BYTES === 0) stream = sha1(stream);
    return byte ^ (stream[at % SHA1_BYTES] ?? 0);
  });
  if (timingSafeEqual(sha1(key), bytes.subarray(-SHA1_BYTES))) return key;
  throw new RangeError("wrong checksum");
}
