// Java accepts two kinds of trust anchor that OpenSSL does not. It tries every CA of the issuer's
// name, whereas OpenSSL tries one unless key identifiers distinguish them. It also ignores the
// validity period of an anchor. A chain to such an anchor is therefore validated here.

import type { X509Certificate } from "node:crypto";
import { canonicalName, certificateFields, subjectOf } from "../distinguished_name.ts";
import { certificatesIn } from "../validation/validity_period.ts";
import { hasStrongKey, type PeerRole, pathProblem, periodCode } from "./path.ts";

/** The default of Java's `jdk.tls.maxCertificateChainLength`. */
const CHAIN_LENGTH_MAX = 10;

export class TrustAnchors {
  readonly #all: readonly X509Certificate[];
  /** The anchors that share their subject with another one. */
  readonly #namesakes: ReadonlySet<X509Certificate>;

  constructor(pem: string) {
    this.#all = certificatesIn(pem);
    const bySubject = Map.groupBy(this.#all, ({ raw }) => canonicalName(certificateFields(raw)[4]));
    this.#namesakes = new Set([...bySubject.values()].filter(({ length }) => length > 1).flat());
  }

  /**
   * Reviews the `problem` that OpenSSL has found in a chain, which begins with the peer's own
   * certificate. Undefined: the chain is valid. Any other anchor leaves the problem as it is.
   */
  review(
    problem: string,
    sent: readonly X509Certificate[],
    { role, nowMs }: { readonly role: PeerRole; readonly nowMs: number },
  ): string | undefined {
    const isAffected = (anchor: X509Certificate): boolean =>
      this.#namesakes.has(anchor) || periodCode(anchor, nowMs) !== undefined;
    if (sent.length > CHAIN_LENGTH_MAX || !this.#all.some(isAffected)) return problem;
    const unused = new Set(sent);
    const path: X509Certificate[] = [];
    for (let last = sent[0]; last !== undefined; last = signersOf(last, unused)[0]) {
      path.push(last);
      unused.delete(last);
      const anchors = signersOf(last, this.#all);
      if (anchors.length === 0) continue;
      if (!anchors.some(isAffected)) break;
      const problems = anchors.map((anchor) => pathProblem(path, anchor, { role, nowMs }));
      return problems.includes(undefined) ? undefined : problems[0];
    }
    return problem;
  }

  /** One line for each anchor through which Java would accept a peer that is rejected here. */
  unusable(nowMs: number): string[] {
    return this.#all.flatMap((anchor) => {
      const name = `the trusted certificate "${subjectOf(anchor.raw)}"`;
      if (!hasStrongKey(anchor)) return `${name} has too small a key, so its peers are rejected`;
      if (anchor.ca || periodCode(anchor, nowMs) === undefined) return [];
      return `${name} is outside its validity period, so a peer that presents it is rejected`;
    });
  }

  /**
   * OpenSSL completes a single certificate from the truststore, and may send the wrong CA. This
   * appends the right ones if a subject is ambiguous.
   */
  completed(pem: string): string {
    const chain = this.#namesakes.size === 0 ? [] : certificatesIn(pem);
    if (chain.length !== 1) return pem;
    for (const certificate of chain) {
      const [signer] = signersOf(certificate, this.#all);
      const isNew = signer !== undefined && !chain.some(({ raw }) => raw.equals(signer.raw));
      if (isNew) chain.push(signer);
    }
    return chain.join("");
  }
}

function signersOf(
  certificate: X509Certificate,
  candidates: Iterable<X509Certificate>,
): X509Certificate[] {
  return [...candidates].filter(
    (ca) => certificate.checkIssued(ca) && certificate.verify(ca.publicKey),
  );
}
