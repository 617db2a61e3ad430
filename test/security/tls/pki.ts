// Creates CAs, certificates and CRLs with any dates.

import { constants, createPublicKey, generateKeyPairSync, randomBytes, sign } from "node:crypto";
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

const SHA_256 = sequence(oid("608648016503040201"), der(5));
const pss = (...parameters: Buffer[]): Buffer =>
  sequence(oid("2a864886f70d01010a"), sequence(...parameters));
const PSS_WITH_SHA_256 = pss(
  der(0xa0, SHA_256),
  der(0xa1, sequence(oid("2a864886f70d010108"), SHA_256)),
  der(0xa2, der(2, Buffer.of(32))),
);
const pkcs1 = (last: string): Buffer => sequence(oid(`2a864886f70d0101${last}`), der(5));
const rsaKey = (modulusLength: number) => () => generateKeyPairSync("rsa", { modulusLength });

/** A key type, and the signature algorithm that its owner uses. */
const ALGORITHMS = {
  EC: {
    generate: () => generateKeyPairSync("ec", { namedCurve: "P-256" }),
    id: sequence(oid("2a8648ce3d040302")),
    hash: "sha256",
  },
  Ed25519: {
    generate: () => generateKeyPairSync("ed25519"),
    id: sequence(oid("2b6570")),
    hash: null,
  },
  "RSA PKCS#1": { generate: rsaKey(2048), id: pkcs1("0b"), hash: "sha256" },
  "RSA with PSS": { generate: rsaKey(2048), id: PSS_WITH_SHA_256, hash: "sha256" },
  /** The key itself is restricted to PSS. */
  "RSASSA-PSS": {
    generate: () => generateKeyPairSync("rsa-pss", { modulusLength: 2048 }),
    id: PSS_WITH_SHA_256,
    hash: "sha256",
  },
  "RSA 3072": { generate: rsaKey(3072), id: pkcs1("0d"), hash: "sha512" },
  "RSA 1024": { generate: rsaKey(1024), id: pkcs1("0b"), hash: "sha256" },
  "PKCS#1 with SHA-1": { generate: rsaKey(2048), id: pkcs1("05"), hash: "sha1" },
  "PSS with SHA-1": { generate: rsaKey(2048), id: pss(), hash: "sha1" },
} as const;

export type Algorithm = keyof typeof ALGORITHMS;

export interface CertificateOptions {
  readonly days?: number;
  readonly extensions?: readonly Buffer[];
  /** Default: that of the issuer, or EC. */
  readonly algorithm?: Algorithm;
}

/** RSA keys are expensive, so issued certificates of one name share theirs. */
const sharedKeys = new Map<string, string>();

function keyFor(name: string, algorithm: Algorithm, isIssued: boolean): string {
  const generate = (): string =>
    `${ALGORITHMS[algorithm].generate().privateKey.export({ type: "pkcs8", format: "pem" })}`;
  if (!isIssued || algorithm === "EC") return generate();
  return sharedKeys.getOrInsertComputed(`${algorithm} ${name}`, generate);
}

function inDays(days: number): Buffer {
  const digits = new Date(Date.now() + days * DAY_MS).toISOString().replace(/\D/g, "");
  return der(0x17, `${digits.slice(2, 14)}Z`);
}

export class TestCertificate {
  readonly pem: string;
  /** The certificate and its intermediates. */
  readonly chain: string;
  readonly key: string;
  readonly #algorithm: Algorithm;
  readonly #commonName: string;
  readonly #name: Buffer;
  readonly #serial = der(2, Buffer.of(0, 0x80), randomBytes(8));

  /** A name that ends with "CA" creates a CA. Given a certificate, signs its name and key again. */
  constructor(
    subject: string | TestCertificate,
    issuer?: TestCertificate,
    daysOrOptions: number | CertificateOptions = 90,
  ) {
    const options = typeof daysOrOptions === "number" ? { days: daysOrOptions } : daysOrOptions;
    const { days = 90, extensions = [], algorithm = issuer ? issuer.#algorithm : "EC" } = options;
    const isNew = typeof subject === "string";
    const name = isNew ? subject : subject.#commonName;
    this.#commonName = name;
    this.#algorithm = isNew ? algorithm : subject.#algorithm;
    this.key = isNew ? keyFor(name, algorithm, issuer !== undefined) : subject.key;
    this.#name = sequence(der(0x31, sequence(oid("550403"), der(12, name))));
    const ofCa = extensions.length > 0 ? extensions : [IS_CA];
    const signer = issuer ?? this;
    const signed = signer.#sign(
      ...[
        der(0xa0, der(2, Buffer.of(2))),
        this.#serial,
        ALGORITHMS[signer.#algorithm].id,
        signer.#name,
      ],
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
        ALGORITHMS[this.#algorithm].id,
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
    const { id, hash } = ALGORITHMS[this.#algorithm];
    const padding = this.#algorithm.includes("PSS") && {
      padding: constants.RSA_PKCS1_PSS_PADDING,
      saltLength: constants.RSA_PSS_SALTLEN_DIGEST,
    };
    const signature = sign(hash, content, { key: this.key, ...padding });
    return sequence(content, id, der(3, Buffer.of(0), signature));
  }
}
