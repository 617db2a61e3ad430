// Rules about what lies on the disks of nodes: damaged logs, and records with a single copy.

import type { FindingFields } from "../finding.ts";
import type { Rule } from "../rule.ts";
import { counted, placeName } from "../../texts.ts";

export const damagedLogs: Rule = ({ nodes }) =>
  [...nodes.values()].flatMap(({ id, isLive, damaged }): FindingFields[] => {
    const [first] = damaged;
    if (first === undefined) return [];
    const logs = counted(
      "log",
      damaged.map(({ replica }) => replica),
    );
    const start = `${isLive ? "restart" : "start"} it`;
    return [
      {
        severity: "error",
        subject: `node ${id}`,
        message: `${logs} damaged; the first: ${first.problem}`,
        sinceMs: null,
        remedy:
          `${start}: recovery rebuilds indexes and truncates incomplete writes; for a corrupt ` +
          "batch earlier in the log, see docs/recover/scrubbing.md; keep the directory, which " +
          "may have the only copy",
        files: damaged.slice(0, 1).map(({ file }) => file),
      },
    ];
  });

/** Also how it looks when all controllers have lost their disks, and a new cluster has begun. */
export const strayLogs: Rule = ({ nodes }) =>
  [...nodes.values()].flatMap(({ id, strays }): FindingFields[] =>
    strays.length === 0
      ? []
      : [
          {
            severity: "warning",
            subject: `node ${id}`,
            message:
              "it set aside stray logs that are not in the cluster metadata: " +
              `${counted("log", strays)}`,
            sinceMs: null,
            remedy:
              "if topics are missing, the controllers have lost their disks: stop all nodes, " +
              "and restore all of them from one backup; otherwise remove these directories " +
              "once their records are not needed (docs/recover/disks.md)",
            files: [`nodes/${id}/storage/directories.json`],
          },
        ],
  );

/** When no node can report the leader: as the newest metadata log of a dead node has it. */
export const lastReplicas: Rule = ({ lastMetadata }) => {
  const alone = (lastMetadata?.partitions ?? []).flatMap((one) => {
    const { isr, eligibleLeaderReplicas: eligible = [] } = one;
    const [only, ...others] = new Set([...isr, ...eligible]);
    return only === undefined || others.length > 0 || one.replicas.length < 2
      ? []
      : { only, ...one };
  });
  return [...Map.groupBy(alone, ({ only }) => only)].map(
    ([node, some]): FindingFields => ({
      severity: "warning",
      subject: `node ${node}`,
      message: `only it has all committed records of ${counted("partition", some.map(placeName))}`,
      sinceMs: null,
      remedy:
        "start it before you discard any disk, and do not format it: the other replicas may " +
        "lack records",
      files: [`nodes/${lastMetadata?.node}/metadata/partitions.jsonl`],
    }),
  );
};
