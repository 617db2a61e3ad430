// The extended key usage of a certificate, which peers check during the handshake.

import { subjectOf } from "../distinguished_name.ts";
import type { TlsMaterial } from "../material.ts";
import { certificatesIn } from "./validity_period.ts";

const USAGES = { server: "1.3.6.1.5.5.7.3.1", client: "1.3.6.1.5.5.7.3.2" } as const;

/** Describes a certificate that may not be used in a role; without the extension it has both. */
export function usageProblem(
  { certificates }: TlsMaterial,
  role: keyof typeof USAGES,
): string | undefined {
  const [leaf] = certificatesIn(certificates);
  const usages = leaf?.keyUsage as readonly string[] | undefined;
  if (leaf === undefined || usages === undefined || usages.includes(USAGES[role])) return undefined;
  return `the certificate "${subjectOf(leaf.raw)}" lacks the extended key usage ${role}Auth`;
}
