// The integrity check of PKCS12 files: RFC 7292, and PBMAC1 of RFC 9579.

import { createHmac, hash as digest, timingSafeEqual } from "node:crypto";
import { DER, type DerElement, derChildren, derObjectId, expected, NotDer } from "../../der.ts";
import { UnsupportedAlgorithm } from "../store.ts";
import type { Decryption } from "./decrypt.ts";
import { hashOfHmac, pkcs12Key, pkcs12Secrets, readPbkdf2 } from "./key_derivation.ts";

const PBMAC1 = "1.2.840.113549.1.5.14";
/** The block size of SHA-512. HMAC would hash a longer key. */
const KEY_BYTES_MAX = 128;

const HASHES: Readonly<Record<string, string>> = {
  "1.2.840.113549.2.5": "md5",
  "1.3.14.3.2.26": "sha1",
  "2.16.840.1.101.3.4.2.1": "sha256",
  "2.16.840.1.101.3.4.2.2": "sha384",
  "2.16.840.1.101.3.4.2.3": "sha512",
  "2.16.840.1.101.3.4.2.4": "sha224",
  "2.16.840.1.101.3.4.2.5": "sha512-224",
  "2.16.840.1.101.3.4.2.6": "sha512-256",
};

/** Whether `mac`, a MacData, authenticates `content` with the password. */
export function isMacOf(mac: DerElement, content: Uint8Array, decryption: Decryption): boolean {
  const { password, budget } = decryption;
  const [digestInfo, salt, count] = derChildren(mac, DER.sequence);
  const [algorithm, value] = derChildren(digestInfo, DER.sequence);
  const stored = expected(value, DER.octetString).content;
  const verifies = (hash: string, key: Uint8Array): boolean => {
    const computed = createHmac(hash, key).update(content).digest();
    return computed.length === stored.length && timingSafeEqual(computed, stored);
  };
  const [name, parameters] = derChildren(algorithm, DER.sequence);
  const id = derObjectId(name);
  if (id === PBMAC1) {
    const [derivation, scheme] = derChildren(parameters, DER.sequence);
    const { derive, keyBytes = stored.length } = readPbkdf2(derivation, budget);
    if (keyBytes < 1 || keyBytes > KEY_BYTES_MAX) throw new NotDer(`MAC key of ${keyBytes} bytes`);
    return verifies(hashOfHmac(scheme), derive(password, keyBytes));
  }
  const hash = HASHES[id];
  if (hash === undefined) throw new UnsupportedAlgorithm(id);
  const salting = {
    hash,
    salt: expected(salt, DER.octetString).content,
    iterations: count === undefined ? 1 : budget.read(count),
  };
  const bytes = digest(hash, "", "buffer").length;
  return pkcs12Secrets(password).some((secret) =>
    verifies(hash, pkcs12Key(secret, salting, { purpose: "mac", bytes })),
  );
}
