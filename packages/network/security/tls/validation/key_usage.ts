// The extended key usage of a certificate, which peers check during the handshake.

import type { X509Certificate } from "node:crypto";
import { subjectOf } from "../distinguished_name.ts";
import { certificatesIn } from "./validity_period.ts";

const USAGES = { server: "1.3.6.1.5.5.7.3.1", client: "1.3.6.1.5.5.7.3.2" } as const;

/** A certificate without the extension allows both roles. */
export function allowsRole(certificate: X509Certificate, role: keyof typeof USAGES): boolean {
  const usages: readonly string[] | undefined = certificate.keyUsage;
  return usages?.includes(USAGES[role]) ?? true;
}

/** Describes a certificate that may not be used in a role. */
export function usageProblem(
  { certificates }: { readonly certificates?: string | undefined },
  role: keyof typeof USAGES,
): string | undefined {
  const [leaf] = certificatesIn(certificates);
  if (leaf === undefined || allowsRole(leaf, role)) return undefined;
  return `the certificate "${subjectOf(leaf.raw)}" lacks the extended key usage ${role}Auth`;
}
