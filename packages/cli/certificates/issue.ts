// Makes certificates (RFC 5280) with elliptic keys, which cost a node less in each handshake than
// RSA. The library writes the format, Node makes the keys and signs.

import {
  createHash,
  createPrivateKey,
  type KeyObject,
  randomBytes,
  webcrypto,
  X509Certificate,
} from "node:crypto";
import { isIP } from "node:net";
import { reason } from "@odradek/base";
import { parseIpAddress } from "@odradek/base/texts/ip_address";
import { BitString, Integer, OctetString, Utf8String } from "asn1js";
import {
  AltName,
  AttributeTypeAndValue,
  AuthorityKeyIdentifier,
  BasicConstraints,
  Certificate,
  Extension,
  ExtKeyUsage,
  GeneralName,
  RelativeDistinguishedNames,
  Time,
  TimeType,
} from "pkijs";
import { Failure } from "../failure.ts";

/** A certificate with its key, both as PEM text. */
export interface Issued {
  readonly certificate: string;
  /** PKCS#8, the only form that Java reads. */
  readonly key: string;
}

export type CertificateKind = "ca" | "node" | "client";

export interface CertificateDraft {
  readonly kind: CertificateKind;
  /** The common name (CN). */
  readonly name: string;
  /** Names and addresses by which clients reach a node. */
  readonly hosts?: readonly string[];
  /** Wall clock, ms, as `untilMs`. */
  readonly nowMs: number;
  readonly untilMs: number;
}

const OIDS = {
  commonName: "2.5.4.3",
  subjectKeyIdentifier: "2.5.29.14",
  keyUsage: "2.5.29.15",
  subjectAltName: "2.5.29.17",
  basicConstraints: "2.5.29.19",
  authorityKeyIdentifier: "2.5.29.35",
  extKeyUsage: "2.5.29.37",
  serverAuth: "1.3.6.1.5.5.7.3.1",
  clientAuth: "1.3.6.1.5.5.7.3.2",
} as const;

const EC = { name: "ECDSA", namedCurve: "P-256" } as const;
/** Machines whose clocks are late accept the certificate as well. */
const BEFORE_MS = 3_600_000;
const SERIAL_BYTES = 16;

/** Signs with the key of `issuer`; without one the certificate signs itself. */
export async function issue(draft: CertificateDraft, issuer?: Issued): Promise<Issued> {
  const subject = new RelativeDistinguishedNames({
    typesAndValues: [
      new AttributeTypeAndValue({
        type: OIDS.commonName,
        value: new Utf8String({ value: draft.name }),
      }),
    ],
  });
  const pair = await webcrypto.subtle.generateKey(EC, true, ["sign", "verify"]);
  return await signed({ ...draft, subject, extensions: extensionsOf(draft), pair }, issuer);
}

/**
 * A certificate with the same name, hosts and purpose. It gets a new key, except for one that signs
 * others: with its old key, the certificates that it has signed stay valid.
 */
export async function renew(
  old: Issued,
  { nowMs, untilMs }: Pick<CertificateDraft, "nowMs" | "untilMs">,
  issuer?: Issued,
): Promise<Issued> {
  const { subject, extensions = [] } = read(old);
  const ofKeys: readonly string[] = [OIDS.subjectKeyIdentifier, OIDS.authorityKeyIdentifier];
  const kept = extensions.filter(({ extnID }) => !ofKeys.includes(extnID));
  const pair =
    issuer === undefined
      ? await pairOf(old)
      : await webcrypto.subtle.generateKey(EC, true, ["sign", "verify"]);
  return await signed({ nowMs, untilMs, subject, extensions: kept, pair }, issuer);
}

interface Unsigned {
  readonly nowMs: number;
  readonly untilMs: number;
  readonly subject: RelativeDistinguishedNames;
  readonly extensions: readonly Extension[];
  readonly pair: webcrypto.CryptoKeyPair;
}

/** RFC 5280, 4.1.2.5: UTCTime through 2049, then GeneralizedTime, both in whole seconds. */
function validityTime(ms: number): Time {
  const value = new Date(ms - (ms % 1000));
  const type = value.getUTCFullYear() < 2050 ? TimeType.UTCTime : TimeType.GeneralizedTime;
  return new Time({ type, value });
}

async function signed(
  { nowMs, untilMs, subject, extensions, pair }: Unsigned,
  issuer: Issued | undefined,
): Promise<Issued> {
  const by = issuer === undefined ? undefined : read(issuer);
  const certificate = new Certificate({
    version: 2,
    serialNumber: new Integer({ valueHex: serialNumber() }),
    subject,
    issuer: by?.subject ?? subject,
    notBefore: validityTime(nowMs - BEFORE_MS),
    notAfter: validityTime(untilMs),
  });
  await certificate.subjectPublicKeyInfo.importKey(pair.publicKey as CryptoKey);
  const own = keyIdentifier(certificate);
  certificate.extensions = [
    ...extensions,
    extension(OIDS.subjectKeyIdentifier, own),
    extension(
      OIDS.authorityKeyIdentifier,
      new AuthorityKeyIdentifier({
        keyIdentifier: by === undefined ? own : keyIdentifier(by),
      }).toSchema(),
    ),
  ];
  const signing = issuer === undefined ? pair.privateKey : (await pairOf(issuer)).privateKey;
  await certificate.sign(signing as CryptoKey, "SHA-256");
  const der = Buffer.from(certificate.toSchema(true).toBER());
  const key = await webcrypto.subtle.exportKey("pkcs8", pair.privateKey);
  return {
    certificate: pem("CERTIFICATE", der),
    key: pem("PRIVATE KEY", Buffer.from(key)),
  };
}

function read({ certificate }: Issued): Certificate {
  return Certificate.fromBER(new Uint8Array(new X509Certificate(certificate).raw));
}

function extensionsOf({ kind, hosts = [] }: CertificateDraft): Extension[] {
  if (kind === "ca") {
    return [
      extension(OIDS.basicConstraints, new BasicConstraints({ cA: true }).toSchema(), true),
      // To sign certificates, and lists of revoked ones.
      extension(OIDS.keyUsage, bits(0b0000_0110, 1), true),
    ];
  }
  // A node connects to the others as their client, with the same certificate.
  const keyPurposes = kind === "node" ? [OIDS.serverAuth, OIDS.clientAuth] : [OIDS.clientAuth];
  const altNames = hosts.map((host) =>
    isIP(host) === 0
      ? new GeneralName({ type: 2, value: host })
      : new GeneralName({ type: 7, value: new OctetString({ valueHex: addressBytes(host) }) }),
  );
  return [
    extension(OIDS.basicConstraints, new BasicConstraints({ cA: false }).toSchema(), true),
    extension(OIDS.keyUsage, bits(0b1000_0000, 7), true),
    extension(OIDS.extKeyUsage, new ExtKeyUsage({ keyPurposes }).toSchema()),
    ...(altNames.length === 0
      ? []
      : [extension(OIDS.subjectAltName, new AltName({ altNames }).toSchema())]),
  ];
}

function extension(extnID: string, value: { toBER(): ArrayBuffer }, critical = false): Extension {
  return new Extension({ extnID, critical, extnValue: value.toBER() });
}

function bits(byte: number, unusedBits: number): BitString {
  return new BitString({ valueHex: new Uint8Array([byte]).buffer, unusedBits });
}

function keyIdentifier({ subjectPublicKeyInfo }: Certificate): OctetString {
  const { valueHexView } = subjectPublicKeyInfo.subjectPublicKey.valueBlock;
  const digest = createHash("sha1").update(valueHexView).digest();
  return new OctetString({ valueHex: new Uint8Array(digest).buffer });
}

/** Positive, and not guessed. */
function serialNumber(): ArrayBuffer {
  const bytes = new Uint8Array(randomBytes(SERIAL_BYTES));
  bytes[0] = ((bytes[0] ?? 0) & 0x3f) | 0x40;
  return bytes.buffer;
}

/** The keys of a certificate, also of one that another program has made. */
async function pairOf({ certificate, key }: Issued): Promise<webcrypto.CryptoKeyPair> {
  const privateKey = readKey(key);
  const algorithm = algorithmOf(privateKey);
  const { publicKey } = new X509Certificate(certificate);
  const load = async (form: "pkcs8" | "spki", bytes: Buffer, use: "sign" | "verify") =>
    await webcrypto.subtle.importKey(form, new Uint8Array(bytes), algorithm, true, [use]);
  return {
    privateKey: await load("pkcs8", privateKey.export({ type: "pkcs8", format: "der" }), "sign"),
    publicKey: await load("spki", publicKey.export({ type: "spki", format: "der" }), "verify"),
  };
}

function readKey(pem: string): KeyObject {
  try {
    return createPrivateKey(pem);
  } catch (cause) {
    const remedy = "it must be a PEM file without a password (openssl pkey -in OLD -out NEW)";
    throw new Failure(`Cannot use the private key of the CA: ${reason(cause)}; ${remedy}`, {
      cause,
    });
  }
}

const CURVES: Readonly<Record<string, string>> = {
  prime256v1: "P-256",
  secp384r1: "P-384",
  secp521r1: "P-521",
};

function algorithmOf({ asymmetricKeyType, asymmetricKeyDetails }: KeyObject) {
  if (asymmetricKeyType === "rsa") return { name: "RSASSA-PKCS1-v1_5", hash: "SHA-256" };
  const namedCurve = CURVES[asymmetricKeyDetails?.namedCurve ?? ""];
  if (namedCurve !== undefined) return { name: "ECDSA", namedCurve };
  throw new Failure(`Cannot sign with a key of type ${asymmetricKeyType}: it must be RSA or EC`);
}

const PEM_COLUMNS = /.{1,64}/g;

function pem(label: string, der: Buffer): string {
  const lines = der.toString("base64").match(PEM_COLUMNS) ?? [];
  return [`-----BEGIN ${label}-----`, ...lines, `-----END ${label}-----`, ""].join("\n");
}

/** For an address that `isIP` accepts. TLS clients compare all 16 bytes of `::ffff:10.0.0.1`. */
export function addressBytes(address: string): Uint8Array {
  const bytes = parseIpAddress(address);
  if (bytes === undefined) throw new Failure(`Invalid IP address ${address}`);
  const isMapped = bytes.length === 4 && isIP(address) === 6;
  return isMapped ? Uint8Array.of(...new Uint8Array(10), 0xff, 0xff, ...bytes) : bytes;
}
