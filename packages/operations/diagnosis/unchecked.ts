// Rules about what a report could not read, so that it is not mistaken for a healthy cluster.

import { CONTROLLERS_DENIED } from "../doctor/visit.ts";
import { QUORUM_DENIED, type Unknown } from "../snapshot/unknown.ts";
import { counted } from "../texts.ts";
import type { ReportFinding, Rule } from "./finding.ts";

/** The first sentence of the message is the fault, and the rest is the remedy. */
export function findingOfUnknown({ subject, message }: Unknown): ReportFinding {
  const [cause, ...rest] = message.split(". ");
  const fault = `not checked: ${cause}`;
  return { severity: "warning", subject, fault, sinceMs: null, remedy: rest.join(". "), files: [] };
}

export const unchecked: Rule = ({ unknown = [], way }) => {
  const quorum = way?.controllerTrouble === CONTROLLERS_DENIED ? [QUORUM_DENIED] : [];
  return [...quorum, ...unknown].map(findingOfUnknown);
};

/** One failed sample is enough: `stuckGroups` needs both. */
export const unreadGroups: Rule = ({ groups, manifest }) => {
  const unread = groups.filter(({ offsets }) => offsets?.some(({ error }) => error) ?? true);
  const names = [...new Set(unread.map(({ groupId }) => groupId))].sort();
  if (names.length === 0) return [];
  return [
    {
      severity: "warning",
      subject: "groups",
      fault: `not checked: the offsets of ${counted("group", names)} could not be read`,
      sinceMs: null,
      remedy: "check that this user has Describe on them, and that their coordinators are running",
      files: manifest.files.flatMap(({ file }) => (/^groups\/groups-/.test(file) ? file : [])),
    },
  ];
};
