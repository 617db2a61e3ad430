// Creates CAs, certificates and CRLs with any dates.

import { createPublicKey, generateKeyPairSync, randomBytes, sign } from "node:crypto";
import { pemOf } from "@odradek/network/security/tls/stores/store";

export const DAY_MS = 86_400_000;

function der(tag: number, ...parts: readonly (Uint8Array | string)[]): Buffer {
  const content = Buffer.concat(parts.map((part) => Buffer.from(part)));
  const { length } = content;
  const digits = [length >> 16, length >> 8, length].filter((digit) => digit > 0);
  const long = [0x80 + digits.length, ...digits.map((digit) => digit & 0xff)];
  return Buffer.concat([Buffer.of(tag, ...(length < 0x80 ? [length] : long)), content]);
}

const sequence = (...parts: Uint8Array[]): Buffer => der(0x30, ...parts);
const oid = (hex: string): Buffer => der(6, Buffer.from(hex, "hex"));
const TRUE = der(1, Buffer.of(0xff));
const ECDSA_WITH_SHA256 = sequence(oid("2a8648ce3d040302"));
const IS_CA = sequence(oid("551d13"), TRUE, der(4, sequence(TRUE)));
const HOSTS = sequence(der(0x82, "localhost"), der(0x87, Buffer.of(127, 0, 0, 1)));
const FOR_LOOPBACK = sequence(oid("551d11"), der(4, HOSTS));
const DELTA = der(0xa0, sequence(sequence(oid("551d1b"), TRUE, der(4, der(2, Buffer.of(1))))));

const extension = (id: string, value: Buffer): Buffer => sequence(oid(id), TRUE, der(4, value));

/** All are critical. */
export const EXTENSIONS = {
  ca: IS_CA,
  /** A CA that may not sign other CAs. */
  lastCa: extension("551d13", sequence(TRUE, der(2, Buffer.of(0)))),
  onlyOtherDomain: extension("551d1e", sequence(der(0xa0, sequence(der(0x82, "example.org"))))),
  codeSigning: extension("551d25", sequence(oid("2b06010505070303"))),
  crlSigning: extension("551d0f", der(3, Buffer.of(1, 2))),
  unknownCritical: extension("2a0304", der(5)),
} as const;

function inDays(days: number): Buffer {
  const digits = new Date(Date.now() + days * DAY_MS).toISOString().replace(/\D/g, "");
  return der(0x17, `${digits.slice(2, 14)}Z`);
}

export class TestCertificate {
  readonly pem: string;
  /** The certificate and its intermediates. */
  readonly chain: string;
  readonly key: string;
  readonly #commonName: string;
  readonly #name: Buffer;
  readonly #serial = der(2, Buffer.of(0, 0x80), randomBytes(8));

  /** A name that ends with "CA" creates a CA. Given a certificate, signs its name and key again. */
  constructor(
    subject: string | TestCertificate,
    issuer?: TestCertificate,
    daysOrExtensions: number | { readonly extensions: readonly Buffer[] } = 90,
  ) {
    const { days = 90, extensions = [] }: { days?: number; extensions?: readonly Buffer[] } =
      typeof daysOrExtensions === "number" ? { days: daysOrExtensions } : daysOrExtensions;
    const isNew = typeof subject === "string";
    const name = isNew ? subject : subject.#commonName;
    this.#commonName = name;
    const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
    this.key = isNew ? `${privateKey.export({ type: "pkcs8", format: "pem" })}` : subject.key;
    this.#name = sequence(der(0x31, sequence(oid("550403"), der(12, name))));
    const ofCa = extensions.length > 0 ? extensions : [IS_CA];
    const signer = issuer ?? this;
    const signed = signer.#sign(
      ...[der(0xa0, der(2, Buffer.of(2))), this.#serial, ECDSA_WITH_SHA256, signer.#name],
      ...[sequence(inDays(-9), inDays(days)), this.#name],
      createPublicKey(this.key).export({ type: "spki", format: "der" }),
      der(0xa3, sequence(...(name.endsWith("CA") ? ofCa : [FOR_LOOPBACK, ...extensions]))),
    );
    this.pem = pemOf("CERTIFICATE", signed);
    this.chain = issuer === undefined ? "" : this.pem + issuer.chain;
  }

  /** Valid for a week. `padding`: the number of further entries. */
  derCrl(
    revoked: readonly TestCertificate[],
    { ageDays = 0, isDelta = false, padding = 0 } = {},
  ): Buffer {
    const entries = revoked.map((one) => sequence(one.#serial, inDays(-1)));
    if (padding > 0) {
      const entry = sequence(der(2, Buffer.alloc(16, 1)), inDays(-1));
      const more = Buffer.alloc(padding * entry.length, entry);
      for (let i = 0; i < padding; i++) more.writeUInt32BE(i, i * entry.length + 8);
      entries.unshift(more);
    }
    return this.#sign(
      ...[
        der(2, Buffer.of(1)),
        ECDSA_WITH_SHA256,
        this.#name,
        inDays(-ageDays),
        inDays(7 - ageDays),
      ],
      ...(entries.length > 0 ? [sequence(...entries)] : []),
      ...(isDelta ? [DELTA] : []),
    );
  }

  crl(...revoked: TestCertificate[]): string {
    return pemOf("X509 CRL", this.derCrl(revoked));
  }

  #sign(...fields: Uint8Array[]): Buffer {
    const content = sequence(...fields);
    return sequence(
      content,
      ECDSA_WITH_SHA256,
      der(3, Buffer.of(0), sign("sha256", content, this.key)),
    );
  }
}
