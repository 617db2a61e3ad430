// Rules about what could not be read, so that it is not mistaken for a healthy cluster.

import type { ReportFacts } from "../../diagnosis/facts/facts.ts";
import type { ManifestFile } from "../../diagnosis/facts/manifest.ts";
import { CONTROLLERS_DENIED } from "../../doctor/visit.ts";
import { QUORUM_DENIED, type Unknown } from "../../snapshot/unknown.ts";
import { counted } from "../../texts.ts";
import { type Finding, type FindingFields, finding } from "../finding.ts";
import type { Rule } from "../rule.ts";

/** The first sentence of the message is the cause, and the rest is the remedy. */
export function describeUnknown({ subject, message }: Unknown): FindingFields {
  const [cause = "", ...rest] = message.split(". ");
  return { severity: "unknown", subject, message: cause, remedy: rest.join(". ") };
}

const OUTAGE_CODES: readonly string[] = ["node-down", "no-quorum", "broker-without-quorum"];

/** Adds what a more recent probe could not read, unless the findings already explain it. */
export function withUnknown(findings: readonly Finding[], unknown: readonly Unknown[]): Finding[] {
  if (findings.some(({ code }) => OUTAGE_CODES.includes(code))) return [...findings];
  const added = unknown
    .map((one) =>
      one.cause === "quorum"
        ? finding("no-quorum", { ...describeUnknown(one), severity: "error" })
        : finding("not-checked", describeUnknown(one)),
    )
    .filter(({ message }) => !findings.some((known) => known.message === message));
  return [...added, ...findings];
}

export const hiddenTopics: Rule = ({ unknown = [] }) => unknown.map(describeUnknown);

export const unreadState: Rule = (facts) => [
  ...(facts.way?.controllerTrouble === CONTROLLERS_DENIED ? [describeUnknown(QUORUM_DENIED)] : []),
  ...failedReads(facts, ({ subjects = [] }) => subjects),
];

/** Clients often cannot reach dedicated controllers, whose files a report only lists as missing. */
export const unreadDetails: Rule = (facts) =>
  failedReads(facts, ({ file, source, subjects }) =>
    subjects === undefined && source.startsWith("broker ") ? file.split("/", 1) : [],
  );

/** One finding per subject. It omits unreachable brokers, which are errors already. */
function failedReads(
  { manifest, way }: ReportFacts,
  subjectsOf: (file: ManifestFile) => readonly string[],
): FindingFields[] {
  const down = (way?.nodes ?? []).filter(({ visit }) => visit.deadEnd || !visit.isMeant);
  const findings = new Map<string, FindingFields>();
  for (const file of manifest.files) {
    const { error, source } = file;
    if (error === null || down.some(({ node }) => source.startsWith(`broker ${node.id} `)))
      continue;
    const remedy = error.includes("does not support reports")
      ? `check the log and metrics of ${source} with its own tools`
      : `check this user's permissions, and that ${failedNode(source, error)} responds`;
    for (const subject of subjectsOf(file)) {
      findings.set(subject, { severity: "unknown", subject, message: error, remedy });
    }
  }
  return [...findings.values()];
}

/** A step's source is a node or the bootstrap servers, but its requests can go to any broker. */
function failedNode(source: string, error: string): string {
  const [, address] = /\b(?:from|to|at) (\S+:\d+)\b/.exec(error) ?? [];
  if (address !== undefined) return source.endsWith(` ${address}`) ? source : address;
  return /^(?:broker|controller) /.test(source) ? source : "every broker";
}

/** One failed sample is enough: `stuckGroups` needs both. */
export const unreadGroups: Rule = ({ groups, manifest }) => {
  const unread = groups.filter(({ offsets }) => offsets?.some(({ error }) => error) ?? true);
  const names = [...new Set(unread.map(({ groupId }) => groupId))].sort();
  if (names.length === 0) return [];
  return [
    {
      severity: "unknown",
      subject: "groups",
      message: `the offsets of ${counted("group", names)} could not be read`,
      sinceMs: null,
      remedy: "check that this user has Describe on them, and that their coordinators are running",
      files: manifest.files.flatMap(({ file }) => (/^groups\/groups-/.test(file) ? file : [])),
    },
  ];
};
