// Validates a certification path whose signatures are already verified (RFC 5280, section 6.1).
// Whatever is not implemented here, such as name constraints, makes the path invalid.

import type { X509Certificate } from "node:crypto";
import {
  DER,
  derChildren,
  type DerElement,
  derNumber,
  derObjectId,
  expected,
  firstDer,
} from "../der.ts";
import { certificateFields } from "../distinguished_name.ts";
import { allowsRole } from "../validation/key_usage.ts";

export type PeerRole = "client" | "server";

const EXTENSIONS_TAG = 0xa3;
const BASIC_CONSTRAINTS = "2.5.29.19";
const KEY_USAGE = "2.5.29.15";
const NAME_CONSTRAINTS = "2.5.29.30";
/** The two above, the extended key usage, alternative names and certificate policies. */
const MAY_BE_CRITICAL = [BASIC_CONSTRAINTS, KEY_USAGE, "2.5.29.37", "2.5.29.17", "2.5.29.32"];
/** The bits digitalSignature and keyAgreement; for a server also keyEncipherment. */
const KEY_USAGE_BITS = { client: 0x88, server: 0xa8 } as const;
/** RSA and ECDSA with SHA-224 to SHA-512, Ed25519 and Ed448. */
const STRONG_SIGNATURE =
  /^(1\.2\.840\.113549\.1\.1\.1[1-4]|1\.2\.840\.10045\.4\.3\.[1-4]|1\.3\.101\.11[23])$/;
const RSA_PSS = "1.2.840.113549.1.1.10";
const SHA_2 = /^2\.16\.840\.1\.101\.3\.4\.2\.[1-4]$/;
const RSA_BITS_MIN = 2048;
/** The names of curves have their size in bits. */
const STRONG_CURVE = /(22[4-9]|2[3-9]\d|[3-5]\d\d)[a-z]\d$/;

interface Extension {
  readonly isCritical: boolean;
  readonly value: Uint8Array;
}

/**
 * Undefined if the path is valid, otherwise the problem as Node.js or OpenSSL names it. `path` runs
 * from the peer's certificate to the one that `anchor` has signed. Throws NotDer.
 */
export function pathProblem(
  path: readonly X509Certificate[],
  anchor: X509Certificate,
  { role, nowMs }: { readonly role: PeerRole; readonly nowMs: number },
): string | undefined {
  const isPinned = path[0]?.raw.equals(anchor.raw) === true;
  for (const [depth, certificate] of (isPinned ? path : [...path, anchor]).entries()) {
    const extensions = extensionsOf(certificate);
    const problem =
      (depth === 0 ? keyUsageCode(extensions, role) : issuerCode(certificate, depth, anchor)) ??
      extensionCode(extensions) ??
      (allowsRole(certificate, role) ? undefined : "INVALID_PURPOSE") ??
      (hasStrongKey(certificate) ? undefined : "certificate key too weak");
    if (problem !== undefined) return problem;
  }
  // A pinned certificate is trusted for its bytes, not for its signature.
  if (!isPinned && !path.every(hasStrongSignature)) return "CA signature digest algorithm too weak";
  return path.map((one) => periodCode(one, nowMs)).find((code) => code !== undefined);
}

/** Undefined within the validity period. `nowMs`: wall clock. */
export function periodCode(certificate: X509Certificate, nowMs: number): string | undefined {
  if (!(nowMs >= certificate.validFromDate.getTime())) return "CERT_NOT_YET_VALID";
  return nowMs <= certificate.validToDate.getTime() ? undefined : "CERT_HAS_EXPIRED";
}

function keyUsageCode(extensions: Map<string, Extension>, role: PeerRole): string | undefined {
  const usage = extensions.get(KEY_USAGE);
  if (usage === undefined) return undefined;
  const [, bits = 0] = firstDer(usage.value, DER.bitString).content;
  return (bits & KEY_USAGE_BITS[role]) === 0 ? "INVALID_PURPOSE" : undefined;
}

function issuerCode(
  issuer: X509Certificate,
  depth: number,
  anchor: X509Certificate,
): string | undefined {
  const extensions = extensionsOf(issuer);
  // A certificate of version 1 has no extensions, and is a CA only as a self-signed anchor.
  if (issuer === anchor && extensions.size === 0 && issuer.checkIssued(issuer)) return undefined;
  const constraints = extensions.get(BASIC_CONSTRAINTS);
  if (!issuer.ca || constraints === undefined) return "INVALID_CA";
  const [, limit] = derChildren(firstDer(constraints.value, DER.sequence), DER.sequence);
  return limit !== undefined && depth - 1 > derNumber(limit) ? "PATH_LENGTH_EXCEEDED" : undefined;
}

function extensionCode(extensions: Map<string, Extension>): string | undefined {
  const unsupported = extensions
    .entries()
    .find(
      ([id, { isCritical }]) =>
        id === NAME_CONSTRAINTS || (isCritical && !MAY_BE_CRITICAL.includes(id)),
    );
  return (
    unsupported && `extension ${unsupported[0]} is unsupported with an expired or ambiguous CA`
  );
}

function extensionsOf({ raw }: X509Certificate): Map<string, Extension> {
  const field = certificateFields(raw).find(({ tag }) => tag === EXTENSIONS_TAG);
  const list = field && derChildren(derChildren(field, EXTENSIONS_TAG)[0], DER.sequence);
  return new Map(
    list?.map((extension) => {
      const [id, ...rest] = derChildren(extension, DER.sequence);
      const value = expected(rest.pop(), DER.octetString).content;
      return [derObjectId(id), { isCritical: Boolean(rest[0]?.content[0]), value }];
    }),
  );
}

/** Whether the key reaches OpenSSL's security level 2, which Node.js requires. */
export function hasStrongKey({ publicKey }: X509Certificate): boolean {
  const { modulusLength, namedCurve = "" } = publicKey.asymmetricKeyDetails ?? {};
  if (modulusLength !== undefined) return modulusLength >= RSA_BITS_MIN;
  return publicKey.asymmetricKeyType !== "ec" || STRONG_CURVE.test(namedCurve);
}

function hasStrongSignature({ raw }: X509Certificate): boolean {
  const [id, parameters] = derChildren(certificateFields(raw)[1], DER.sequence);
  const algorithm = derObjectId(id);
  return algorithm === RSA_PSS ? SHA_2.test(pssHash(parameters)) : STRONG_SIGNATURE.test(algorithm);
}

/** Empty for the default, which is SHA-1. */
function pssHash(parameters: DerElement | undefined): string {
  const [hash] = derChildren(parameters, DER.sequence);
  if (hash?.tag !== DER.explicit0) return "";
  return derObjectId(derChildren(derChildren(hash, DER.explicit0)[0], DER.sequence)[0]);
}
