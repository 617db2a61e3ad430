// The functions that derive keys from passwords: PBKDF1 and PBKDF2 (RFC 8018), that of PKCS12 (RFC
// 7292, appendix B) and that of JCEKS.

import { hash as digest, pbkdf2Sync } from "node:crypto";
import { DER, type DerElement, derChildren, derNumber, derObjectId, expected } from "../../der.ts";
import { UnsupportedAlgorithm } from "../store.ts";
import type { IterationBudget } from "./iteration_budget.ts";

const PBKDF2 = "1.2.840.113549.1.5.12";
const SCRYPT = "1.3.6.1.4.1.11591.4.11";

const HMACS: Readonly<Record<string, string>> = {
  "1.2.840.113549.2.7": "sha1",
  "1.2.840.113549.2.8": "sha224",
  "1.2.840.113549.2.9": "sha256",
  "1.2.840.113549.2.10": "sha384",
  "1.2.840.113549.2.11": "sha512",
  "1.2.840.113549.2.12": "sha512-224",
  "1.2.840.113549.2.13": "sha512-256",
};

export interface Salting {
  readonly hash: string;
  readonly salt: Uint8Array;
  readonly iterations: number;
}

/** The hash function of an HMAC's AlgorithmIdentifier. */
export function hashOfHmac(algorithm: DerElement | undefined): string {
  const id = derObjectId(derChildren(algorithm, DER.sequence)[0]);
  const hash = HMACS[id];
  if (hash === undefined) throw new UnsupportedAlgorithm(id);
  return hash;
}

export interface Pbkdf2 {
  /** Undefined: the file does not state the key length. */
  readonly keyBytes: number | undefined;
  derive(password: string, keyBytes: number): Uint8Array;
}

/** Reads the key derivation function of PBES2 or PBMAC1. */
export function readPbkdf2(algorithm: DerElement | undefined, budget: IterationBudget): Pbkdf2 {
  const [name, parameters] = derChildren(algorithm, DER.sequence);
  const id = derObjectId(name);
  const [salt, count, ...rest] = derChildren(parameters, DER.sequence);
  // OpenSSL gets the keys that are not supported here, so the cost of scrypt is checked first.
  if (id === SCRYPT) budget.charge(derNumber(count) * derNumber(rest[0]) * derNumber(rest[1]));
  if (id !== PBKDF2) throw new UnsupportedAlgorithm(id);
  const iterations = budget.read(count);
  const length = rest.find(({ tag }) => tag === DER.integer);
  const hmac = rest.find(({ tag }) => tag === DER.sequence);
  const hash = hmac === undefined ? "sha1" : hashOfHmac(hmac);
  const { content } = expected(salt, DER.octetString);
  return {
    keyBytes: length && derNumber(length),
    derive: (password, keyBytes) => pbkdf2Sync(password, content, iterations, keyBytes, hash),
  };
}

export function pbkdf1(password: string, { hash, salt, iterations }: Salting): Uint8Array {
  return iterated(Buffer.concat([Buffer.from(password), salt]), { hash, iterations });
}

/** Returns 24 bytes of a Triple DES key, then 8 of the IV. */
export function jceksKey(password: string, { hash, salt, iterations }: Salting): Uint8Array {
  const secret = Buffer.from(password);
  const [first, second] = [Buffer.from(salt.subarray(0, 4)), Buffer.from(salt.subarray(4))];
  if (first.equals(second)) first.reverse();
  const halves = [first, second].map((half) =>
    iterated(Buffer.concat([half, secret]), { hash, iterations }, secret),
  );
  return Buffer.concat(halves);
}

/**
 * The byte strings that tools make of a password for `pkcs12Key`, the standard one first. Some
 * omit the terminator of an empty password, and OpenSSL 1.0 widened each byte of UTF-8.
 */
export function pkcs12Secrets(password: string): Uint8Array[] {
  const widened = Buffer.from(password).toString("latin1");
  const strings = new Set([`${password}\0`, password === "" ? "" : `${widened}\0`]);
  return [...strings].map((one) => Buffer.from(one, "utf16le").swap16());
}

const PURPOSES = { key: 1, iv: 2, mac: 3 } as const;

export function pkcs12Key(
  secret: Uint8Array,
  { hash, salt, iterations }: Salting,
  { purpose, bytes }: { readonly purpose: keyof typeof PURPOSES; readonly bytes: number },
): Uint8Array {
  const block = /^sha(384|512)/.test(hash) ? 128 : 64;
  const prefix = Buffer.alloc(block, PURPOSES[purpose]);
  const input = Buffer.concat([filled(salt, block), filled(secret, block)]);
  let derived = Buffer.alloc(0);
  while (derived.length < bytes) {
    const key = iterated(Buffer.concat([prefix, input]), { hash, iterations });
    derived = Buffer.concat([derived, key]);
    const addend = Buffer.alloc(block, key);
    for (let at = 0; at < input.length; at += block) add(input.subarray(at, at + block), addend);
  }
  return derived.subarray(0, bytes);
}

/** Hashes `input`, then each result followed by `suffix`. */
function iterated(
  input: Uint8Array,
  { hash, iterations }: Omit<Salting, "salt">,
  suffix: Uint8Array = new Uint8Array(),
): Uint8Array {
  const first = digest(hash, input, "buffer");
  const state = Buffer.concat([first, suffix]);
  // A short string is much cheaper to allocate than a Buffer, and JCEKS takes 400,000 of them.
  for (let i = 1; i < iterations; i++) state.write(digest(hash, state, "hex"), "hex");
  return state.subarray(0, first.length);
}

/** Repeats `bytes` up to the next multiple of `block`. */
function filled(bytes: Uint8Array, block: number): Uint8Array {
  return Buffer.alloc(Math.ceil(bytes.length / block) * block, bytes);
}

/** Adds `addend` + 1 to `number`. Both are big-endian and have the same length. */
function add(number: Uint8Array, addend: Uint8Array): void {
  let carry = 1;
  for (let at = number.length - 1; at >= 0; at--) {
    carry += (number[at] ?? 0) + (addend[at] ?? 0);
    number[at] = carry & 0xff;
    carry >>= 8;
  }
}
