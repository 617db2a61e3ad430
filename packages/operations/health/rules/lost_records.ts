// Rules about replicas that have lost committed records, as their brokers have recorded it.

import { LOSS_MARK_PREFIX } from "@odradek/metadata/directories";
import { parseLossMark, type RecordLoss } from "@odradek/metadata/elections/loss_marks";
import type { ReportFacts } from "../../diagnosis/facts/facts.ts";
import {
  CORRUPT,
  SCRUBBED_SEGMENT,
  STARTED_INCOMPLETE,
  TRUNCATED,
  WITHHELD,
} from "../../diagnosis/facts/logged.ts";
import type { FindingFields } from "../finding.ts";
import type { Rule } from "../rule.ts";
import { counted, placeName } from "../../texts.ts";

/** The marks of deleted topics do not count. */
export const lostRecords: Rule = ({ nodes, partitions, markedPartitions = [] }) =>
  [...nodes.values()].flatMap(({ id, lossMarks }): FindingFields[] => {
    if (lossMarks.length === 0) return [];
    const losses = lossMarks.flatMap(({ name }) => parseLossMark(name) ?? []);
    const marked = Map.groupBy(losses, ({ topicId, partition }) => `${topicId}.${partition}`);
    const lost = [...partitions, ...markedPartitions].flatMap((one) => {
      const key = `${one.topicId}.${one.partition}`;
      const own = marked.get(key);
      // Both lists can have the partition.
      marked.delete(key);
      return own === undefined ? [] : [`${placeName(one)}${offsetsText(own)}`];
    });
    if (lost.length === 0) return [];
    const patterns = new Set(lossMarks.map(({ path }) => `${path}/${LOSS_MARK_PREFIX}*`));
    return [
      {
        severity: "error",
        subject: `node ${id}`,
        message:
          `${counted("partition", lost)} continued from an empty, truncated or outdated replica, ` +
          "so records may be lost",
        sinceMs: null,
        remedy:
          "bring back the original volume, restore a backup, or resend the records " +
          `(docs/recover/disks.md); to clear this, delete ${[...patterns].join(" ")} on that node`,
        files: [`nodes/${id}/storage/directories.json`],
      },
    ];
  });

/** Empty if no mark of the partition has offsets. */
function offsetsText(losses: readonly RecordLoss[]): string {
  const ranges = losses
    .toSorted((a, b) => (a.fromOffset ?? 0) - (b.fromOffset ?? 0))
    .flatMap(({ fromOffset, toOffset }) => {
      if (fromOffset === undefined) return [];
      return toOffset === undefined ? `from ${fromOffset}` : `${fromOffset} to ${toOffset - 1}`;
    });
  return ranges.length === 0 ? "" : ` at offsets ${ranges.join(" and ")}`;
}

export const truncatedReplicas: Rule = (facts) =>
  findings(facts, TRUNCATED, (replicas) => ({
    severity: "error",
    message: `committed records were truncated from ${replicas}`,
    remedy:
      "a leader without these records was elected, so they are lost: the node's log lists the " +
      "offsets; have the producers resend them",
  }));

export const incompleteReplicas: Rule = (facts) =>
  findings(facts, STARTED_INCOMPLETE, (replicas) => ({
    severity: "warning",
    message: `${replicas} started empty or truncated`,
    remedy:
      "the records are fetched again from other replicas; a partition with no other replica " +
      "has lost them, unless you restore its directory",
  }));

export const corruptReplicas: Rule = (facts) =>
  findings(facts, CORRUPT, (replicas) => ({
    severity: "error",
    message: `damage in ${replicas} has not been repaired`,
    remedy:
      "start the other replicas, from which the scrubber repairs it; without one, restore a " +
      "backup or skip the batch (docs/recover/scrubbing.md)",
  }));

export const withheldReplicas: Rule = (facts) =>
  findings(facts, WITHHELD, (replicas) => ({
    severity: "warning",
    message: `${replicas} may lack records and cannot be elected`,
    remedy:
      "start the other replicas; for a partition that stays without a leader, restore the " +
      "original directory, or run an unclean leader election and lose records " +
      "(docs/recover/disks.md)",
  }));

/**
 * One finding for each log with matching lines. The pattern's first group names the replica; a line
 * in which its second group matches withdraws the earlier ones about that replica, except those
 * about another segment.
 */
function findings(
  { logged }: ReportFacts,
  pattern: RegExp,
  describe: (replicas: string) => Pick<FindingFields, "severity" | "message" | "remedy">,
): FindingFields[] {
  return [...Map.groupBy(logged, ({ file }) => file)].flatMap(([file, lines]) => {
    const open = new Map<string, { name: string; sinceMs: number }>();
    for (const { msg, timeMs } of lines) {
      const [, name, ended] = pattern.exec(msg) ?? [];
      if (name === undefined) continue;
      const key = SCRUBBED_SEGMENT.exec(msg)?.[1] ?? name;
      if (ended !== undefined) for (const one of [key, name]) open.delete(one);
      else if (!open.has(key)) open.set(key, { name, sinceMs: timeMs });
    }
    const [first] = open.values();
    if (first === undefined) return [];
    const names = [...new Set(open.values().map(({ name }) => name))];
    const node = /^nodes\/([^/]+)\//.exec(file)?.[1];
    const subject = node === undefined ? file : `node ${node}`;
    const { sinceMs } = first;
    return { ...describe(counted("replica", names)), subject, sinceMs, files: [file] };
  });
}
