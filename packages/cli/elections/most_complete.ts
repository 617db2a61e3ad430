// leader-election --election-type most-complete: shows the replicas of offline partitions, and with
// --execute elects the most complete ones.

import type { TopicPartition } from "@odradek/base";
import { executeRecovery } from "@odradek/operations/elections/execute";
import {
  type PlannedElection,
  type ElectionOptions,
  type ElectionPlan,
  readRecoveryPlan,
} from "@odradek/operations/elections/plan";
import { partitionName } from "@odradek/operations/snapshot/snapshot";
import { NONE, printTable } from "../groups/table.ts";
import type { OperationFlags, PlannedCommand } from "../operations/run_operation.ts";
import type { Terminal } from "../terminal.ts";

type Survivor = PlannedElection["replicas"][number];

const TITLES = ["PARTITION", "REPLICA", "STATE", "LAST-EPOCH", "LOG-END-OFFSET", "NOTE"];

/** What a replica whose log could not be read may have. */
const UNREAD: Readonly<Record<Survivor["standing"], string>> = {
  "in-sync": "had all committed records",
  "last-leader": "was in sync until it crashed; may have all records",
  "out-of-sync": "was out of sync; may have more than the others",
};

export function mostCompleteElection(
  partitions: readonly TopicPartition[] | "all",
  { allowUnknown, allowDataLoss, execute }: OperationFlags & ElectionOptions,
): PlannedCommand<ElectionPlan> {
  const options = { allowUnknown, allowDataLoss, isPreview: execute !== true };
  return {
    plan: (context) => readRecoveryPlan(context, partitions, options),
    printDetails: printReplicas,
    execute: (plan, context) => executeRecovery(context, plan),
  };
}

function printReplicas({ partitions }: ElectionPlan, terminal: Terminal): void {
  if (partitions.length === 0) return;
  const rows = partitions.flatMap((partition) =>
    partition.replicas.map((one) => [
      partitionName(partition),
      one.broker,
      one.state,
      one.lastEpoch ?? NONE,
      one.endOffset ?? NONE,
      noteOf(one, partition),
    ]),
  );
  const columns = TITLES.map((title) => ({ title, width: 0, isRagged: title === "NOTE" }));
  printTable(terminal, columns, rows);
  terminal.print("");
}

function noteOf(replica: Survivor, { candidate, replicas }: PlannedElection): string {
  if (replica.broker === candidate) return "to be elected";
  if (replica.endOffset === null) return UNREAD[replica.standing];
  if (replica.state === "withheld") return "copied or incomplete; cannot be elected";
  const chosenEnd = replicas.find(({ broker }) => broker === candidate)?.endOffset ?? 0;
  return replica.endOffset > chosenEnd ? "longer, but from an older epoch" : NONE;
}
