// Certificates that run out: those with which listeners show who a node is, and those in secrets of
// Kubernetes.

import type { ReportFacts } from "../../diagnosis/facts/facts.ts";
import type { FindingFields } from "../finding.ts";
import type { Rule } from "../rule.ts";

/** Authorities of a company take their time. */
const SOON_MS = 30 * 24 * 3600 * 1000;

interface Certificate extends Pick<FindingFields, "subject" | "remedy" | "files"> {
  readonly name: string;
  readonly notAfterMs: number;
}

function certificatesOf({ nodes, kubernetes }: ReportFacts): Certificate[] {
  const shown = [...nodes.values()].flatMap(({ id, certificates }) =>
    certificates.map(({ listener, notAfterMs }) => ({
      subject: `node ${id}`,
      name: `the certificate of listener ${listener}`,
      notAfterMs,
      remedy: "replace it; odradek certificates can issue a new one",
      files: [`metrics/${id}/first.txt`],
    })),
  );
  const kept = kubernetes.certificates.map(({ secret, subject, notAfterMs }) => ({
    subject: `secret ${secret}`,
    name: `the certificate of ${subject}`,
    notAfterMs,
    remedy: "renew it; Strimzi renews it automatically while its operator is running",
    files: ["reports/facts.json"],
  }));
  return [...shown, ...kept];
}

export const certificates: Rule = (facts) => {
  const { createdMs } = facts.manifest;
  return certificatesOf(facts)
    .filter(({ notAfterMs }) => notAfterMs - createdMs < SOON_MS)
    .map(({ name, notAfterMs, ...rest }) => {
      const isOver = notAfterMs < createdMs;
      const day = new Date(notAfterMs).toISOString().slice(0, 10);
      return {
        ...rest,
        severity: isOver ? "error" : "warning",
        message: `${name} ${isOver ? "expired" : "expires"} on ${day}`,
        sinceMs: isOver ? notAfterMs : null,
      };
    });
};
