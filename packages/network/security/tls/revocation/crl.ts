// Parses certificate revocation lists (RFC 5280, section 5), and verifies their signatures.

import { constants, createHash, verify, type X509Certificate } from "node:crypto";
import type { Steps } from "@odradek/base/steps";
import {
  DER,
  type DerElement,
  derChildren,
  derElements,
  derObjectId,
  elementAt,
  expected,
  firstDer,
  NotDer,
} from "../der.ts";
import { canonicalName, certificateFields, nameText } from "../distinguished_name.ts";
import { UnusableStore } from "../stores/store.ts";

export interface Crl {
  /** The canonical name of the CA. */
  readonly issuer: string;
  /** The CRL in messages. */
  readonly title: string;
  /** The CA's name and the distribution point. */
  readonly scope: string;
  /** The public key that has verified the signature. Absent: the CA is unknown. */
  readonly signer?: string;
  readonly digest: string;
  readonly keyId: Uint8Array | undefined;
  readonly thisUpdateMs: number;
  /** Infinity if the CRL has none. */
  readonly nextUpdateMs: number;
  /** Hexadecimal. */
  readonly serials: ReadonlySet<string>;
  readonly signed: Uint8Array;
  readonly algorithm: DerElement;
  readonly signature: Uint8Array;
}

const [UTC_TIME, GENERALIZED_TIME] = [0x17, 0x18];
const AUTHORITY_KEY_ID = "2.5.29.35";
const DISTRIBUTION_POINT = "2.5.29.28";
const RSA_PSS = "1.2.840.113549.1.1.10";
/** By signature algorithm (RSA, ECDSA, DSA, EdDSA), and by the hash parameter of RSA-PSS. */
const DIGESTS: Readonly<Record<string, string | null>> = {
  "1.2.840.113549.1.1.5": "sha1",
  "1.2.840.113549.1.1.11": "sha256",
  "1.2.840.113549.1.1.12": "sha384",
  "1.2.840.113549.1.1.13": "sha512",
  "1.2.840.10045.4.3.2": "sha256",
  "1.2.840.10045.4.3.3": "sha384",
  "1.2.840.10045.4.3.4": "sha512",
  "2.16.840.1.101.3.4.3.2": "sha256",
  "1.3.101.112": null,
  "1.3.101.113": null,
  "2.16.840.1.101.3.4.2.1": "sha256",
  "2.16.840.1.101.3.4.2.2": "sha384",
  "2.16.840.1.101.3.4.2.3": "sha512",
};

/** Throws NotDer, or UnusableStore for a kind of CRL that is not supported. */
export function* parseCrl(element: DerElement): Steps<Crl> {
  const [signed, algorithm, signature] = derChildren(element, DER.sequence);
  const fields = derChildren(signed, DER.sequence);
  const [, name, thisUpdate, ...rest] = fields[0]?.tag === DER.integer ? fields.slice(1) : fields;
  const optional = (...tags: number[]) =>
    tags.includes(rest[0]?.tag ?? 0) ? rest.shift() : undefined;
  const nextUpdate = optional(UTC_TIME, GENERALIZED_TIME);
  const [entries, wrapped] = [optional(DER.sequence), optional(DER.explicit0)];
  if (rest.length > 0) throw new NotDer("unexpected field");
  const extensions = extensionsOf(wrapped && firstDer(wrapped.content, DER.sequence));
  const authority = extensions.get(AUTHORITY_KEY_ID);
  const identifiers = authority && derElements(firstDer(authority, DER.sequence).content);
  const keyId = identifiers?.find(({ tag }) => tag === DER.implicit0)?.content;
  const issuer = canonicalName(name);
  return {
    issuer,
    title: `the CRL of "${nameText(name)}"`,
    scope: `${issuer} ${extensions.get(DISTRIBUTION_POINT)}`,
    digest: createHash("sha256").update(element.whole).digest("hex"),
    keyId,
    thisUpdateMs: timeMs(thisUpdate),
    nextUpdateMs: nextUpdate === undefined ? Number.POSITIVE_INFINITY : timeMs(nextUpdate),
    serials: yield* revokedSerials(entries?.content),
    signed: expected(signed, DER.sequence).whole,
    algorithm: expected(algorithm, DER.sequence),
    signature: expected(signature, DER.bitString).content.subarray(1),
  };
}

function* revokedSerials(entries: Uint8Array = new Uint8Array(0)): Steps<Set<string>> {
  const serials = new Set<string>();
  for (let at = 0; at < entries.length;) {
    const entry = elementAt(entries, at);
    const [serial, , extensions] = derChildren(entry, DER.sequence);
    if (extensions !== undefined) extensionsOf(extensions);
    serials.add(serialText(serial));
    at += entry.whole.length;
    yield;
  }
  return serials;
}

export function serialText(serial: DerElement | undefined): string {
  return Buffer.from(expected(serial, DER.integer).content)
    .toString("hex")
    .replace(/^(00)+\B/, "");
}

/** Rejects critical extensions, with which delta and indirect CRLs change what entries mean. */
function extensionsOf(list: DerElement | undefined): Map<string, Uint8Array> {
  const values = new Map<string, Uint8Array>();
  for (const extension of list === undefined ? [] : derChildren(list, DER.sequence)) {
    const fields = derChildren(extension, DER.sequence);
    const id = derObjectId(fields[0]);
    if (fields.length === 3 && fields[1]?.content[0] !== 0 && id !== DISTRIBUTION_POINT) {
      const remedy = "use complete CRLs, not delta or indirect ones";
      throw new UnusableStore("file", `a CRL has the unsupported extension ${id}; ${remedy}`);
    }
    values.set(id, expected(fields.at(-1), DER.octetString).content);
  }
  return values;
}

function timeMs(time: DerElement | undefined): number {
  const text = new TextDecoder().decode(time?.content);
  const century = time?.tag !== UTC_TIME ? "" : text < "50" ? "20" : "19";
  const parts = /^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)Z$/.exec(century + text) ?? [];
  const ms = Date.parse(`${parts.slice(1, 4).join("-")}T${parts.slice(4).join(":")}Z`);
  if (Number.isNaN(ms)) throw new NotDer("invalid date");
  return ms;
}

/** Whether the CRL claims to be from this CA. A renewed CA may have the same name and a new key. */
export function namesIssuer({ issuer, keyId, signer }: Crl, ca: X509Certificate): boolean {
  // A subject key identifier has this tag, and an authority key identifier has another.
  const subjectKeyId = keyId && Buffer.concat([Buffer.of(DER.octetString, keyId.length), keyId]);
  if (subjectKeyId !== undefined && !ca.raw.includes(subjectKeyId)) return false;
  if (signer !== undefined && signer !== publicKeyOf(ca)) return false;
  return canonicalName(certificateFields(ca.raw)[4]) === issuer;
}

export function publicKeyOf({ raw }: X509Certificate): string {
  return Buffer.from(expected(certificateFields(raw)[5], DER.sequence).whole).toString("base64");
}

/** Whether both are versions of one list. By default, `openssl ca` writes no key identifier. */
export function isSameList(one: Crl, other: Crl): boolean {
  if (one.scope !== other.scope) return false;
  if (one.signer && other.signer) return one.signer === other.signer;
  return `${one.keyId}` === `${other.keyId}`;
}

/** Throws NotDer, or UnusableStore for an unknown algorithm. */
export function isSignedBy(crl: Crl, { publicKey: key }: X509Certificate): boolean {
  const [type, parameters] = derElements(crl.algorithm.content);
  const isPss = derObjectId(type) === RSA_PSS;
  const [hash] = isPss ? derChildren(derChildren(parameters, DER.sequence)[0], DER.explicit0) : [];
  const id = derObjectId(isPss ? derChildren(hash, DER.sequence)[0] : type);
  const digest = DIGESTS[id];
  if (digest === undefined) {
    const why = `${crl.title} has the unsupported signature algorithm ${id}`;
    throw new UnusableStore("file", `${why}; sign it with SHA-256`);
  }
  try {
    const padding = isPss && { padding: constants.RSA_PKCS1_PSS_PADDING };
    return verify(digest, crl.signed, { key, ...padding }, crl.signature);
  } catch {
    // The key is of another type.
    return false;
  }
}
