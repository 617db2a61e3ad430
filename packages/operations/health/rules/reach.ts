// Rules about the bootstrap servers and brokers that a client cannot reach.

import { addressText } from "@odradek/base";
import type { ReportFacts } from "../../diagnosis/facts/facts.ts";
import type { Visit } from "../../doctor/visit.ts";
import { reachedOf, type Way } from "../../doctor/way.ts";
import type { FindingFields } from "../finding.ts";
import type { Rule } from "../rule.ts";
import {
  bootstrapFindings,
  bootstrapSubject,
  nodeFindings,
  nodeSubject,
  topicFindings,
} from "./connections.ts";
import { containerRemedy } from "./platforms/containers.ts";
import { podRemedy } from "./platforms/pod_remedies.ts";
import { lostVotersOf } from "./voters.ts";

/** Nodes fetch at least every half a second. */
const HEARD_MS = 2000;

export const unreachableBootstraps: Rule = (facts) => {
  const { way } = facts;
  if (way === undefined) return [];
  const ofBrokers = brokerFindings(way);
  const hint = reachedOf(way.bootstraps) === undefined ? `; ${WHEN_DEAD}` : "";
  return bootstrapFindings(way.bootstraps).flatMap((found) => {
    const visit = way.bootstraps.find((one) => bootstrapSubject(one) === found.subject) as Visit;
    // The finding about the broker at this address is more specific.
    if (ofBrokers.some(({ subject }) => subject.endsWith(` ${addressText(visit.address)}`)))
      return [];
    return { ...found, remedy: platformRemedy(facts, visit) ?? found.remedy + hint };
  });
};

export const downBrokers: Rule = (facts) => {
  const { way, quorum, changes } = facts;
  if (way === undefined) return [];
  const [findings, lost] = [brokerFindings(way), lostVotersOf(facts)];
  return way.nodes.flatMap(({ node, visit }) => {
    const found = findings.find(({ subject }) => subject === nodeSubject(node));
    // A lost voter is running, and waits for an active controller. `lostVoters` reports it.
    if (found === undefined || lost.has(node.id)) return [];
    const fencedMs = node.isFenced ? changes.fenced.get(node.id) : undefined;
    const sinceMs = heardOf(node.id, quorum) ?? fencedMs ?? null;
    return { ...found, sinceMs, remedy: platformRemedy(facts, visit, node.id) ?? found.remedy };
  });
};

export const uncreatableTopics: Rule = ({ way }) =>
  way?.wanted === undefined ? [] : topicFindings(way.wanted, way.topic);

function brokerFindings({ bootstraps, nodes }: Way): FindingFields[] {
  const reached = reachedOf(bootstraps);
  return reached === undefined ? [] : nodeFindings(nodes, reached);
}

function platformRemedy(facts: ReportFacts, visit: Visit, id?: number): string | undefined {
  const { host, port } = visit.address;
  const ofPod = podRemedy({ ...visit, host, id }, facts.kubernetes);
  return (
    ofPod ?? (visit.deadEnd === "refused" ? containerRemedy(port, facts.containers) : undefined)
  );
}

const WHEN_DEAD = "if it is down, odradek report --offline inspects its log.dirs";

/** When the active controller had its last request; null: it still has some, or does not know. */
function heardOf(id: number, quorum: ReportFacts["quorum"]): number | null {
  const { voters = [], observers = [], askedMs = 0 } = quorum ?? {};
  const heardMs = [...voters, ...observers].find((one) => one.id === id)?.fetchedAtMs;
  return heardMs === undefined || askedMs - heardMs < HEARD_MS ? null : heardMs;
}
