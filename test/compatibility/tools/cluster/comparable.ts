// A text of a tool without what differs from run to run: times, offsets, ids, who leads the quorum,
// where the cluster is. What is left is the same for ours and for Apache Kafka's.

import type { Ended } from "../tools.ts";

const CHANGES: readonly (readonly [RegExp, string])[] = [
  [/(?<![\w.-])(?=[\w-]*[A-Z\d])[\w-]{22}(?![\w(-])/g, "ID"],
  [/\b\d{4}-\d\d-\d\d[ T]\d\d:\d\d:\d\d[:,.]\d{3}\b/g, "TIME"],
  [/^((?:LeaderId|LeaderEpoch|HighWatermark|MaxFollowerLag(?:TimeMs)?): +)-?\d+$/gm, "$1N"],
  [/\bEpoch: \d+$/gm, "Epoch: N"],
  [/\b([Cc]ontroller) [123]\b/g, "$1 N"],
  // Rows of the quorum's replicas; any voter may lead.
  [/^\d +\tID\t\d+ *\t\d+ *\t[^\t]+\t[^\t]+\t(Leader|Follower) *\t *$/gm, "N ID $1"],
  [/^(\d+) +\tID\t\d+ *\t\d+ *\t[^\t]+\t[^\t]+\t(Observer) *\t *$/gm, "$1 ID $2"],
  [/^\tat .*\n/gm, ""],
  // Which of the brokers it tries first is chance.
  [/^.* (?:Connection to node -\d|Bootstrap broker) .*\n/gm, ""],
  [/\(org\.apache\.kafka\.[\w.$]+\)$/gm, ""],
];

export function comparable({ code, output, errors }: Ended, folder: string): string {
  const text = [
    output,
    "--- stderr\n",
    errors,
    `--- exit ${code}\n`,
  ].join("");
  return CHANGES.reduce(
    (changed, [from, to]) => changed.replaceAll(from, to),
    SETS.reduce((changed, set) => changed.replaceAll(set, inOrder), text)
      .replaceAll(folder, "FOLDER"),
  );
}

/** In Java they have the order of a hash table, or that in which they grew. */
const SETS = [/(?<=\[)ReplicaKey\(.*?\)(?=\])/g, /(?<=\b(?:Isr|Elr): )[\d,]+/g];

function inOrder(members: string): string {
  const between = members.startsWith("ReplicaKey") ? ", " : ",";
  const each = between === "," ? members.split(between) : members.split(/, (?=ReplicaKey)/);
  return each.sort().join(between);
}
