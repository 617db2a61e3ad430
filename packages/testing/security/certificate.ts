// Self-signed certificates (RFC 5280) for the loopback address. The few fields are encoded here,
// because a certificate library would be larger than the rest of the package.

import { generateKeyPairSync, randomBytes, sign, X509Certificate } from "node:crypto";

/** A certificate and its private key, as PEM strings. */
export interface KeyPair {
  readonly cert: string;
  readonly key: string;
}

const TAGS = { integer: 2, bits: 3, octets: 4, oid: 6, utf8: 12, sequence: 0x30, set: 0x31 };
const UTC_TIME = 0x17;
const GENERALIZED_TIME = 0x18;
const VERSION_3 = der(0xa0, der(TAGS.integer, Buffer.of(2)));
const ECDSA_WITH_SHA256 = sequence(oid("2a8648ce3d040302"));
const COMMON_NAME = oid("550403");
const SUBJECT_ALT_NAME = oid("551d11");
/** Wide enough for tests that fake the date or advance the broker's clock. */
const VALIDITY = sequence(der(UTC_TIME, "700101000000Z"), der(GENERALIZED_TIME, "22000101000000Z"));
/** The DNS name localhost, and the IP address 127.0.0.1. */
const HOSTS = sequence(der(0x82, "localhost"), der(0x87, Buffer.of(127, 0, 0, 1)));

/** Generates a new key, so that no private key is published with the package. */
export function selfSigned(commonName: string): KeyPair {
  const { publicKey, privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const name = sequence(der(TAGS.set, sequence(COMMON_NAME, der(TAGS.utf8, commonName))));
  const content = sequence(
    VERSION_3,
    der(TAGS.integer, Buffer.of(1), randomBytes(15)),
    ECDSA_WITH_SHA256,
    name,
    VALIDITY,
    name,
    publicKey.export({ type: "spki", format: "der" }),
    der(0xa3, sequence(sequence(SUBJECT_ALT_NAME, der(TAGS.octets, HOSTS)))),
  );
  const signature = der(TAGS.bits, Buffer.of(0), sign("sha256", content, privateKey));
  return {
    cert: new X509Certificate(sequence(content, ECDSA_WITH_SHA256, signature)).toString(),
    key: privateKey.export({ type: "pkcs8", format: "pem" }).toString(),
  };
}

/** A DER element with less than 64 KiB of content. */
function der(tag: number, ...parts: readonly (Uint8Array | string)[]): Buffer {
  const content = Buffer.concat(parts.map((part) => Buffer.from(part)));
  const { length } = content;
  const long = length < 0x100 ? [0x81, length] : [0x82, length >> 8, length & 0xff];
  return Buffer.concat([Buffer.of(tag, ...(length < 0x80 ? [length] : long)), content]);
}

function sequence(...parts: readonly Uint8Array[]): Buffer {
  return der(TAGS.sequence, ...parts);
}

function oid(hex: string): Buffer {
  return der(TAGS.oid, Buffer.from(hex, "hex"));
}
