// A broker rejects a client certificate with an alert that has no detail, so clients check theirs.

import type { TlsMaterial } from "../material.ts";
import { usageProblem } from "./key_usage.ts";
import { certificatesIn, periodProblem } from "./validity_period.ts";

/** The reasons for which any broker would reject the certificate. `nowMs`: wall clock. */
export function clientCertificateProblems(material: TlsMaterial, nowMs: number): string[] {
  const [leaf] = certificatesIn(material.certificates);
  const problems = [leaf && periodProblem(leaf, nowMs), usageProblem(material, "client")];
  return problems.filter((problem) => problem !== undefined);
}
