// A rule about controllers that have lost the directory by which the others know them as voters.
// One joins again by itself once a controller leads; without most of them none ever does.

import type { ReportFacts } from "../../diagnosis/facts/facts.ts";
import { LOST_VOTER, type LoggedLine } from "../../diagnosis/facts/logged.ts";
import type { FindingFields } from "../finding.ts";
import type { Rule } from "../rule.ts";
import { nodeNames } from "../../texts.ts";

/** A node that looks for a leader asks voters again long before. */
const GAP_MS = 60_000;

/** Lines about each voter that is lost while no controller leads, the oldest first. */
export function lostVotersOf(facts: ReportFacts): ReadonlyMap<number, readonly LoggedLine[]> {
  const { logged, quorum, manifest } = facts;
  if ((quorum?.leaderId ?? -1) >= 0) return new Map();
  const byVoter = Map.groupBy(logged, ({ msg }) => Number(LOST_VOTER.exec(msg)?.[1] ?? -1));
  byVoter.delete(-1);
  const lost = [...byVoter].flatMap(([id, lines]): [number, readonly LoggedLine[]][] => {
    // One that was lost earlier, too, has joined again in between.
    const first = lines.findLastIndex(
      ({ timeMs }, i) => timeMs - (lines[i - 1]?.timeMs ?? 0) > GAP_MS,
    );
    const isOver = manifest.createdMs - (lines.at(-1)?.timeMs ?? 0) > GAP_MS;
    return isOver ? [] : [[id, lines.slice(first)]];
  });
  return new Map(lost.sort(([a], [b]) => a - b));
}

export const lostVoters: Rule = (facts) => {
  const lost = lostVotersOf(facts);
  const lines = [...lost.values()].flat();
  if (lines.length === 0) return [];
  const voters = Math.max(0, ...[...facts.nodes.values()].map((node) => node.voters ?? 0));
  const names = nodeNames([...lost.keys()]);
  const isMost = voters > 0 && (voters - lost.size) * 2 <= voters;
  const count = voters === 0 ? "" : ` (${lost.size} of ${voters} voters)`;
  const finding: FindingFields = {
    severity: "error",
    subject: "controllers",
    message:
      `there is no active controller, and ${names} restarted without the voter's metadata ` +
      `directory${count}: the volume was lost or emptied`,
    sinceMs: lines.reduce((first, { timeMs }) => Math.min(first, timeMs), Infinity),
    remedy: isMost ? REMEDY_MOST : REMEDY_FEW,
    files: [...new Set(lines.map(({ file }) => file))],
  };
  return [finding];
};

const REMEDY_MOST =
  "restore the original volumes of a majority of the voters; if they are lost, stop all " +
  "controllers and rebuild the quorum from a survivor with odradek quorum recover " +
  "(docs/recover/quorum.md)";

const REMEDY_FEW =
  "start the other controllers: once one is elected leader, a controller that lost its " +
  "directory rejoins";
