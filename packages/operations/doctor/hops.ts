// Arranges the findings of the health rules along a client's path. Unlike the other tools, doctor
// also lists the hops that work. Pure.

import type { ReportFacts } from "../diagnosis/facts/facts.ts";
import type { HealthRule } from "../health/rule.ts";
import {
  bootstrapFindings,
  bootstrapSubject,
  nodeSubject,
  topicSubject,
} from "../health/rules/connections.ts";
import { tieredPartitions } from "../tiered/problems.ts";
import { isQuorumLost, reachedOf, type Way } from "./way.ts";

/** A line of doctor's output, as `--json` prints it. */
export interface Hop {
  /** `bootstrap 127.0.0.1:9092`, `node 1 at broker-1:9092`, `controllers`. */
  readonly hop: string;
  /** The code of the health rule. Absent if there is no finding. */
  readonly code?: string;
  /** Null if no fault was found. */
  readonly fault: string | null;
  readonly remedy: string | null;
  /** Why the hop could not be checked, or only in part. */
  readonly notChecked?: string;
  /** A risk that does not affect clients, and so is not a fault. */
  readonly warning?: string;
  /** Only in JSON: further findings about this hop, none of them more severe. */
  readonly others?: readonly Hop[];
}

export function doctorHops(facts: ReportFacts, rules: readonly HealthRule[]): Hop[] {
  const found = rules.flatMap((rule) => hopsOf(rule, facts));
  if (facts.way === undefined) return found;
  const byName = Map.groupBy([...found, ...topicHops(facts, rules)], ({ hop }) => hop);
  const path = clientPath(facts.way, facts);
  return [
    ...path.flatMap((one) => {
      const findings = byName.get(one.hop) ?? [];
      // A warning must not replace the reason why a hop was checked only in part.
      const keepsCaveat = one.notChecked !== undefined && findings.every(({ warning }) => warning);
      return findings.length === 0 || keepsCaveat ? [one, ...findings] : findings;
    }),
    ...found.filter(({ hop }) => !path.some((one) => one.hop === hop)),
  ];
}

/** Scripts look a hop up by its name, so JSON has one entry for each, with a fault if any has. */
export function uniqueHops(hops: readonly Hop[]): Hop[] {
  const rank = ({ fault, notChecked }: Hop): number => (fault !== null ? 0 : notChecked ? 1 : 2);
  return [...Map.groupBy(hops, ({ hop }) => hop).values()].map((same) => {
    const [worst, ...others] = same.toSorted((a, b) => rank(a) - rank(b)) as [Hop, ...Hop[]];
    return others.length === 0 ? worst : { ...worst, others };
  });
}

function hopsOf({ code, check, doctor }: HealthRule, facts: ReportFacts): Hop[] {
  // That rule omits an address at which a broker has a finding, but here each has its own line.
  const findings =
    code === "bootstrap" ? bootstrapFindings(facts.way?.bootstraps ?? []) : check(facts);
  return findings.map(({ severity, subject, message, remedy }): Hop => {
    const hop = { hop: doctor?.hop ?? subject, code, fault: null, remedy: remedy || null };
    if (severity === "error" || doctor?.isAlwaysFault) return { ...hop, fault: message };
    if (severity === "warning") return { ...hop, warning: message };
    // No client works without the list of topics, which needs no permission.
    if (code === "not-checked" && subject === "partitions") {
      return { ...hop, fault: `cannot list the topics: ${message}` };
    }
    return { ...hop, remedy: null, notChecked: message };
  });
}

/** Groups and the named topic work only if their own partitions do. */
function topicHops(facts: ReportFacts, rules: readonly HealthRule[]): Hop[] {
  const named = facts.way?.topic;
  const topics = { groups: "__consumer_offsets", [topicSubject(named)]: named };
  return Object.entries(topics).flatMap(([hop, name]) => {
    const partitions = facts.partitions.filter(({ topic }) => topic === name);
    return rules
      .filter(({ doctor }) => doctor?.hop === "partitions")
      .flatMap((rule) => hopsOf(rule, { ...facts, partitions, unknown: [] }))
      .filter(({ warning }) => warning === undefined)
      .map((one) => ({ ...one, hop }));
  });
}

/** The hops that are printed even without a finding. */
function clientPath(way: Way, { logDirs, backups, mirrors }: ReportFacts): Hop[] {
  const bootstraps = way.bootstraps.map((visit) => passed(bootstrapSubject(visit)));
  if (reachedOf(way.bootstraps) === undefined) return bootstraps;
  const stale = "without an active controller, the leaders may be out of date";
  const down = way.nodes.find(
    ({ node, visit }) => !node.isFenced && (visit.deadEnd || !visit.isMeant),
  );
  const isTiered = tieredPartitions(logDirs).length > 0;
  return [
    ...bootstraps,
    passed("controllers", way.controllerTrouble),
    ...way.nodes.map(({ node }) => passed(nodeSubject(node))),
    passed("groups", way.wanted === undefined ? "no response" : way.wanted.unchecked),
    passed(topicSubject(way.topic), topicCaveat(way)),
    passed("partitions", isQuorumLost(way.controllerTrouble) ? stale : undefined),
    ...(isTiered ? [passed("tiered storage", down && `node ${down.node.id} is unreachable`)] : []),
    ...(backups ? [passed("backups")] : []),
    ...(mirrors?.length ? [passed("mirrors")] : []),
  ];
}

/** Why it is unknown whether this user's clients can use the named topic, or create topics. */
function topicCaveat({ wanted, topic }: Way): string | undefined {
  if (wanted === undefined) return "no response";
  const { named, access, isThere, unchecked } = wanted;
  if (named?.error === "POLICY_VIOLATION")
    return "a policy restricts them, so name one with --topic";
  if (access === "describe") return "this user lacks Read and Write on it";
  if (isThere || unchecked === undefined) return undefined;
  return topic === undefined ? unchecked : `it does not exist, and ${unchecked}`;
}

function passed(hop: string, notChecked?: string): Hop {
  return { hop, fault: null, remedy: null, ...(notChecked !== undefined && { notChecked }) };
}
