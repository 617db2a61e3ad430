// The arithmetic of SCRAM (RFC 5802, section 3). Servers, clients and tools share it, so that what
// one of them makes of a password the others can check.

import { createHash, createHmac, pbkdf2Sync, timingSafeEqual } from "node:crypto";
import type { Random } from "@odradek/base";

/** The mechanisms, with their numbers in requests and in the metadata log (KIP-554). */
export const SCRAM_MECHANISMS = { "SCRAM-SHA-256": 1, "SCRAM-SHA-512": 2 } as const;
export type ScramMechanism = keyof typeof SCRAM_MECHANISMS;

const HASHES = {
  "SCRAM-SHA-256": { name: "sha256", bytes: 32 },
  "SCRAM-SHA-512": { name: "sha512", bytes: 64 },
} as const;

/** The allowed iteration counts. Kafka's tools use the minimum. */
export const SCRAM_ITERATIONS = { min: 4096, max: 16_384 } as const;

const TEXT_BYTES = 17;

/** The salt and the iteration count of a credential. */
export interface ScramSalting {
  readonly salt: Uint8Array;
  readonly iterations: number;
}

/** What a broker stores of a password: enough to verify a client, not to authenticate as it. */
export interface ScramKeys {
  readonly storedKey: Uint8Array;
  readonly serverKey: Uint8Array;
}

/** All that a broker keeps of a user for one mechanism. */
export interface StoredScram extends ScramSalting, ScramKeys {}

export function isScramMechanism(name: string): name is ScramMechanism {
  return Object.hasOwn(SCRAM_MECHANISMS, name);
}

export function scramMechanismOf(number: number): ScramMechanism | undefined {
  const names = Object.keys(SCRAM_MECHANISMS) as ScramMechanism[];
  return names.find((name) => SCRAM_MECHANISMS[name] === number);
}

/** Length of a key and of a proof. */
export function scramKeyBytes(mechanism: ScramMechanism): number {
  return HASHES[mechanism].bytes;
}

/** 130 random bits as a string: a salt or a nonce, in the form that Kafka's tools give them. */
export function randomText(random: Random): string {
  return scramText(random.bytes(TEXT_BYTES));
}

export function randomSalt(random: Random): Uint8Array {
  return new Uint8Array(Buffer.from(randomText(random)));
}

/** Encodes the first 17 of some random bytes as a string. */
export function scramText(bytes: Uint8Array): string {
  const number = BigInt(`0x${Buffer.from(bytes.subarray(0, TEXT_BYTES)).toString("hex")}`);
  return (number >> 6n).toString(36);
}

/**
 * `Hi(password, salt, i)`. The password is taken as it is, as Java clients do: the preparation that
 * the RFC asks for would lock out those whose passwords it changes.
 */
export function saltedPassword(
  mechanism: ScramMechanism,
  password: string,
  { salt, iterations }: ScramSalting,
): Uint8Array {
  const { name, bytes } = HASHES[mechanism];
  return new Uint8Array(pbkdf2Sync(password, salt, iterations, bytes, name));
}

export function scramKeys(mechanism: ScramMechanism, salted: Uint8Array): ScramKeys {
  return {
    storedKey: hash(mechanism, keyed(mechanism, salted, "Client Key")),
    serverKey: keyed(mechanism, salted, "Server Key"),
  };
}

/** Proves to a server that the client knows the password. `authMessage`: as the RFC composes it. */
export function clientProof(
  mechanism: ScramMechanism,
  salted: Uint8Array,
  authMessage: string,
): Uint8Array {
  const clientKey = keyed(mechanism, salted, "Client Key");
  return xor(clientKey, keyed(mechanism, hash(mechanism, clientKey), authMessage));
}

/** Whether a proof is that of the password from which a stored key was made. */
export function isProof(
  mechanism: ScramMechanism,
  storedKey: Uint8Array,
  { proof, authMessage }: { readonly proof: Uint8Array; readonly authMessage: string },
): boolean {
  const { bytes } = HASHES[mechanism];
  if (proof.length !== bytes || storedKey.length !== bytes) return false;
  const clientKey = xor(proof, keyed(mechanism, storedKey, authMessage));
  return timingSafeEqual(hash(mechanism, clientKey), storedKey);
}

/** Proves to a client that the server knows its credentials. */
export function serverSignature(
  mechanism: ScramMechanism,
  serverKey: Uint8Array,
  authMessage: string,
): Uint8Array {
  return keyed(mechanism, serverKey, authMessage);
}

/** A user's name as messages of SCRAM have it. */
export function saslNameOf(user: string): string {
  return user.replaceAll("=", "=3D").replaceAll(",", "=2C");
}

/** The user's name; undefined if another `=` is in it. */
export function userOf(saslName: string): string | undefined {
  if (/=(?!2C|3D)/.test(saslName)) return undefined;
  return saslName.replaceAll("=2C", ",").replaceAll("=3D", "=");
}

function keyed(mechanism: ScramMechanism, key: Uint8Array, text: string): Uint8Array {
  return new Uint8Array(createHmac(HASHES[mechanism].name, key).update(text).digest());
}

function hash(mechanism: ScramMechanism, bytes: Uint8Array): Uint8Array {
  return new Uint8Array(createHash(HASHES[mechanism].name).update(bytes).digest());
}

function xor(one: Uint8Array, other: Uint8Array): Uint8Array {
  return one.map((byte, i) => byte ^ (other[i] ?? 0));
}
