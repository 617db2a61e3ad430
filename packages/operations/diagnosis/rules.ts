// All rules by which a report is judged. Each has a test of its own name in rules_test.ts.

import { certificates } from "./certificates.ts";
import { loggedErrors, uncleanEnds } from "./ends.ts";
import { containers } from "./platforms/containers.ts";
import { deniedClients, metBounds, refusedWrites, throttledClients } from "./clients.ts";
import type { ReportFacts } from "./facts/facts.ts";
import type { ReportFinding, Rule } from "./finding.ts";
import { hangingTransactions, overdueTransactions, stuckGroups } from "./groups.ts";
import { pods, resources } from "./platforms/kubernetes.ts";
import { refusedLogins } from "./logins.ts";
import { damagedLogs, lastReplicas, strayLogs } from "./logs.ts";
import { incompleteReplicas, truncatedReplicas, withheldReplicas } from "./lost_records.ts";
import { clocks, disks, limits } from "./machines.ts";
import { offline, underMinIsr, underReplicated } from "./partitions.ts";
import { quorum, unreachable } from "./reach.ts";
import { differentSettings, guardExemptions } from "./settings.ts";
import { stuckUploads } from "./tiered_storage.ts";
import { unchecked, unreadGroups } from "./unchecked.ts";
import { lostVoters } from "./voters.ts";

/** What is upstream of other faults comes first. */
export const RULES: Readonly<Record<string, Rule>> = {
  lostVoters,
  unreachable,
  quorum,
  uncleanEnds,
  containers,
  pods,
  resources,
  stuckUploads,
  disks,
  damagedLogs,
  truncatedReplicas,
  withheldReplicas,
  incompleteReplicas,
  offline,
  underMinIsr,
  hangingTransactions,
  overdueTransactions,
  certificates,
  lastReplicas,
  strayLogs,
  underReplicated,
  clocks,
  limits,
  stuckGroups,
  refusedLogins,
  deniedClients,
  refusedWrites,
  throttledClients,
  metBounds,
  differentSettings,
  guardExemptions,
  loggedErrors,
  unchecked,
  unreadGroups,
};

/** Errors first. Pure. */
export function findingsOf(facts: ReportFacts): ReportFinding[] {
  const all = Object.values(RULES).flatMap((rule) => rule(facts));
  const isError = ({ severity }: ReportFinding): boolean => severity === "error";
  return [...all.filter(isError), ...all.filter((one) => !isError(one))];
}
