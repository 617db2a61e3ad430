// The health rules of `health --cluster`, `doctor`, `report`, the console and the migration checks.
// A new entry appears in all of them, and in docs/reference/health_rules.md.

import type { ReportFacts } from "../diagnosis/facts/facts.ts";
import { errorsFirst, type Finding, finding } from "./finding.ts";
import { withoutHiddenNames } from "./hidden_names.ts";
import type { HealthRule, RuleScope } from "./rule.ts";
import { certificates } from "./rules/certificates.ts";
import {
  deniedClients,
  metBounds,
  refusedWrites,
  rejectedProducers,
  throttledClients,
} from "./rules/clients.ts";
import { loggedErrors, uncleanEnds } from "./rules/ends.ts";
import {
  fencedTopics,
  incompleteRestores,
  oldVoters,
  stuckUploads,
  unhealthyBackups,
  unhealthyMirrors,
  unreadableExtensions,
} from "./rules/features.ts";
import { hangingTransactions, overdueTransactions, stuckGroups } from "./rules/groups.ts";
import { refusedLogins, unavailableAuthentication } from "./rules/logins.ts";
import { damagedLogs, lastReplicas, strayLogs } from "./rules/logs.ts";
import {
  corruptReplicas,
  incompleteReplicas,
  lostRecords,
  truncatedReplicas,
  withheldReplicas,
} from "./rules/lost_records.ts";
import { clocks, diskSpace, limits, offlineLogDirs, otherVolumes } from "./rules/machines.ts";
import { offline, underMinIsr, underReplicated, unreachableLeaders } from "./rules/partitions.ts";
import { containers } from "./rules/platforms/containers.ts";
import { pods, resources } from "./rules/platforms/kubernetes.ts";
import { isolatedBrokers, laggingVoters, noQuorum } from "./rules/quorum.ts";
import { downBrokers, uncreatableTopics, unreachableBootstraps } from "./rules/reach.ts";
import { singlePointsOfFailure } from "./rules/redundancy.ts";
import {
  differentSettings,
  disabledCleanup,
  guardExemptions,
  tinyMessageLimits,
} from "./rules/settings.ts";
import { hiddenTopics, unreadDetails, unreadGroups, unreadState } from "./rules/unchecked.ts";
import { lostVoters } from "./rules/voters.ts";

/** Causes come before their effects. */
export const HEALTH_RULES: readonly HealthRule[] = [
  {
    code: "lost-voters",
    scope: "deep",
    summary: "There is no active controller, and voters have lost their metadata directories",
    check: lostVoters,
  },
  {
    code: "bootstrap",
    scope: "state",
    summary: "A bootstrap server is unreachable, or belongs to another cluster",
    check: unreachableBootstraps,
  },
  {
    code: "no-quorum",
    scope: "state",
    summary: "The brokers reach no active controller",
    check: noQuorum,
    migrationBlocker: "no-quorum",
  },
  {
    code: "broker-without-quorum",
    scope: "state",
    summary: "A broker reaches no active controller, although others do",
    check: isolatedBrokers,
    migrationBlocker: "no-quorum",
  },
  {
    code: "node-down",
    scope: "state",
    summary: "A broker is fenced, or unreachable at its advertised address",
    check: downBrokers,
    migrationBlocker: "node-down",
  },
  {
    code: "voter-lag",
    scope: "state",
    summary: "A voter has not caught up with the active controller for 2 s",
    check: laggingVoters,
    migrationBlocker: "voter-lag",
  },
  {
    code: "authentication",
    scope: "state",
    summary: "Signing keys, a keytab, a SASL config or the groups claim are missing or stale",
    check: unavailableAuthentication,
  },
  {
    code: "topic-creation",
    scope: "state",
    summary: "Internal or new topics cannot be created. Skipped without Create on the cluster",
    check: uncreatableTopics,
  },
  {
    code: "unclean-exit",
    scope: "deep",
    summary: "A node is stopped, or has crashed within a day",
    check: uncleanEnds,
  },
  {
    code: "container",
    scope: "report",
    summary: "A Docker container has exited, restarts or is unhealthy",
    check: containers,
  },
  {
    code: "pod",
    scope: "report",
    summary: "A pod is not ready, or was restarted",
    check: pods,
  },
  {
    code: "kubernetes-resource",
    scope: "report",
    summary: "A Kubernetes resource reports a problem",
    check: resources,
  },
  {
    code: "tiering",
    scope: "state",
    summary:
      "Uploads to tiered storage are halted, failing or over 15 minutes behind; or a read, " +
      "`tiered verify` or a new leader's listing found remote records unreadable",
    check: stuckUploads,
    doctor: { isAlwaysFault: true },
  },
  {
    code: "offline-log-dir",
    scope: "state",
    summary: "A log directory has failed",
    check: offlineLogDirs,
    migrationBlocker: "offline-log-dir",
  },
  {
    code: "disk-space",
    scope: "state",
    summary: "A log directory has less than 15 % and less than 50 GB free",
    check: diskSpace,
  },
  {
    code: "volume",
    scope: "deep",
    summary: "The volume of a metadata directory or a stopped node has failed, or is nearly full",
    check: otherVolumes,
  },
  {
    code: "damaged-log",
    scope: "report",
    summary: "The files of a replica are damaged",
    check: damagedLogs,
  },
  {
    code: "lost-records",
    scope: "state",
    summary: "An election or a start has lost committed records. Kafka's brokers do not report it",
    check: lostRecords,
  },
  {
    code: "truncated-replica",
    scope: "deep",
    summary: "Committed records were truncated",
    check: truncatedReplicas,
  },
  {
    code: "corrupt-replica",
    scope: "deep",
    summary: "A fetch or the scrubber has found damage that has not been repaired",
    check: corruptReplicas,
  },
  {
    code: "withheld-replica",
    scope: "deep",
    summary: "A replica may lack records, and cannot be elected",
    check: withheldReplicas,
  },
  {
    code: "incomplete-replica",
    scope: "deep",
    summary: "A replica started empty or truncated",
    check: incompleteReplicas,
  },
  {
    code: "offline-partition",
    scope: "state",
    summary: "A partition has no leader",
    check: offline,
    migrationBlocker: "under-replicated",
    doctor: { hop: "partitions" },
  },
  {
    code: "unreachable-leader",
    scope: "state",
    summary: "The leader of a partition is unreachable, but not fenced",
    check: unreachableLeaders,
    doctor: { hop: "partitions" },
  },
  {
    code: "under-min-isr",
    scope: "state",
    summary: "A partition is below `min.insync.replicas`",
    check: underMinIsr,
    migrationBlocker: "under-replicated",
    doctor: { hop: "partitions" },
  },
  {
    code: "restore",
    scope: "state",
    summary: "The restore of a topic is incomplete",
    check: incompleteRestores,
  },
  {
    code: "unreadable-state",
    scope: "state",
    summary: "A broker cannot read some of Odradek's own state in the metadata",
    check: unreadableExtensions,
  },
  {
    code: "old-voter",
    scope: "state",
    summary: "A voter runs a release before 0.5.0, or Kafka beside mirrors or tiered topics",
    check: oldVoters,
  },
  {
    code: "mirror",
    scope: "state",
    summary: "A mirroring link is halted, failing, paused or over a minute behind",
    check: unhealthyMirrors,
  },
  {
    code: "fenced-topic",
    scope: "state",
    summary: "A topic rejects producers, because a switch or a resync is incomplete",
    check: fencedTopics,
  },
  {
    code: "backup",
    scope: "state",
    summary: "Backups are enabled, but missing, overdue, failing or damaged",
    check: unhealthyBackups,
  },
  {
    code: "hanging-transaction",
    scope: "deep",
    summary: "A partition has an open transaction that its coordinator does not know",
    check: hangingTransactions,
  },
  {
    code: "overdue-transaction",
    scope: "deep",
    summary: "A transaction is open long after its timeout",
    check: overdueTransactions,
  },
  {
    code: "certificate",
    scope: "deep",
    summary: "A certificate has expired, or expires within 30 days",
    check: certificates,
  },
  {
    code: "last-replica",
    scope: "report",
    summary: "Only one node of a stopped cluster has all committed records of a partition",
    check: lastReplicas,
  },
  {
    code: "stray-directory",
    scope: "state",
    summary: "A broker has `-stray` directories. Kafka's brokers do not report theirs",
    check: strayLogs,
  },
  {
    code: "under-replicated",
    scope: "state",
    summary: "A replica is out of sync, and is not being added by a reassignment",
    check: underReplicated,
    migrationBlocker: "under-replicated",
    doctor: { hop: "partitions" },
  },
  {
    code: "single-point-of-failure",
    scope: "state",
    summary: "The loss of one node would stop the cluster or lose records. Not on a single node",
    check: singlePointsOfFailure,
  },
  {
    code: "clock-skew",
    scope: "deep",
    summary: "A node's clock is off by a second or more",
    check: clocks,
  },
  {
    code: "file-limit",
    scope: "deep",
    summary: "A node's file descriptor limit is below 4,096",
    check: limits,
  },
  {
    code: "stuck-group",
    scope: "deep",
    summary: "A group keeps rebalancing, or makes no progress despite its lag",
    check: stuckGroups,
  },
  {
    code: "failed-authentication",
    scope: "deep",
    summary: "A user or host has repeatedly failed to authenticate within an hour",
    check: refusedLogins,
  },
  {
    code: "denied-client",
    scope: "deep",
    summary: "ACLs have denied requests within an hour",
    check: deniedClients,
  },
  {
    code: "rejected-writes",
    scope: "deep",
    summary: "A topic rejects writes",
    check: refusedWrites,
  },
  {
    code: "throttled-client",
    scope: "deep",
    summary: "A quota delays a client's responses by a second or more",
    check: throttledClients,
  },
  {
    code: "rejected-producers",
    scope: "state",
    summary: "A broker rejects new producers at its limit of producer states or transactional ids",
    check: rejectedProducers,
  },
  {
    code: "client-limit",
    scope: "deep",
    summary: "Clients keep reaching a limit, as on connections, request size or producer ids",
    check: metBounds,
  },
  {
    code: "config-drift",
    scope: "deep",
    summary: "A config differs between brokers",
    check: differentSettings,
  },
  {
    code: "cleanup-disabled",
    scope: "state",
    summary: "A broker has `odradek.log.cleanup.enable=false`",
    check: disabledCleanup,
  },
  {
    code: "tiny-message-limit",
    scope: "state",
    summary: "A broker's `message.max.bytes` or `max.decompressed.message.bytes` is below 100",
    check: tinyMessageLimits,
  },
  {
    code: "guard-exemption",
    scope: "state",
    summary: "`odradek.guards.exempt` is set",
    check: guardExemptions,
    doctor: { hop: "guards" },
  },
  {
    code: "logged-error",
    scope: "deep",
    summary: "A node has logged an error within an hour",
    check: loggedErrors,
  },
  {
    code: "hidden-topics",
    scope: "state",
    summary: "ACLs hide topics or their configs from this user",
    check: hiddenTopics,
    migrationBlocker: "hidden-topics",
    doctor: { hop: "partitions" },
  },
  {
    code: "not-checked",
    scope: "state",
    summary: "A request for the cluster's state was denied, failed or timed out",
    check: unreadState,
  },
  {
    code: "unread-details",
    scope: "deep",
    summary: "A broker's log, metrics, offsets or groups could not be read",
    check: unreadDetails,
  },
  {
    code: "unread-groups",
    scope: "deep",
    summary: "The offsets of a group could not be read",
    check: unreadGroups,
  },
];

export function rulesOf(...scopes: readonly RuleScope[]): HealthRule[] {
  return HEALTH_RULES.filter(({ scope }) => scopes.includes(scope));
}

/** Errors first. Pure. */
export function findingsOf(all: ReportFacts, rules = HEALTH_RULES): Finding[] {
  const facts = withoutHiddenNames(all);
  return errorsFirst(
    rules.flatMap(({ code, check }) => check(facts).map((one) => finding(code, one))),
  );
}
