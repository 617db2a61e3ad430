// The validity periods of certificates. All times are wall clock, in ms.

import { X509Certificate } from "node:crypto";
import { subjectOf } from "../distinguished_name.ts";

/** The certificates of a keystore and a truststore, in PEM. */
interface Stores {
  readonly certificates?: string | undefined;
  readonly trusted?: string | undefined;
}

/** The same lead time as the alert CertificateExpiration. */
const EXPIRY_WARNING_MS = 30 * 86_400_000;
const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

/** Skips damaged entries, which OpenSSL tolerates in a truststore. */
export function certificatesIn(pem = ""): X509Certificate[] {
  return (pem.match(CERTIFICATE) ?? []).flatMap((block) => {
    try {
      return new X509Certificate(block);
    } catch {
      return [];
    }
  });
}

/** When the first certificate of the keystore's chain expires. Undefined without a keystore. */
export function expiryMs({ certificates }: Stores): number | undefined {
  const all = certificatesIn(certificates).map(({ validToDate }) => validToDate.getTime());
  return all.length === 0 ? undefined : Math.min(...all);
}

/** Describes a certificate that is outside its validity period; undefined if it is valid. */
export function periodProblem(certificate: X509Certificate, nowMs: number): string | undefined {
  const { validFromDate: from, validToDate: to } = certificate;
  if (nowMs > to.getTime()) return `${nameOf(certificate)} expired on ${dateText(to)}`;
  if (nowMs < from.getTime()) return `${nameOf(certificate)} is not valid until ${dateText(from)}`;
  return undefined;
}

/** One line for each certificate of the chain that is not valid, or expires within 30 days. */
export function periodWarnings(material: Stores, nowMs: number): string[] {
  return chainWithIssuer(material).flatMap((certificate) => {
    const { validToDate: to } = certificate;
    const expiresSoon = to.getTime() - nowMs < EXPIRY_WARNING_MS;
    const soon = expiresSoon ? `${nameOf(certificate)} expires on ${dateText(to)}` : [];
    return periodProblem(certificate, nowMs) ?? soon;
  });
}

/**
 * The keystore's chain, and the CA of the truststore that issued it. Other entries of the
 * truststore are left out, because bundles of public CAs always contain expired ones.
 */
export function chainWithIssuer({ certificates, trusted }: Stores): X509Certificate[] {
  const chain = certificatesIn(certificates);
  const last = chain.at(-1);
  if (last === undefined || last.issuer === last.subject) return chain;
  const issuers = certificatesIn(trusted)
    .filter((ca) => last.checkIssued(ca) && last.verify(ca.publicKey))
    .sort((a, b) => b.validToDate.getTime() - a.validToDate.getTime());
  return [...chain, ...issuers.slice(0, 1)];
}

function nameOf({ raw }: X509Certificate): string {
  return `the certificate "${subjectOf(raw)}"`;
}

function dateText(date: Date): string {
  return date.toISOString().replace(".000Z", "Z");
}
