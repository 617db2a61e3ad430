// The way of a client from where this runs: bootstrap, metadata, and each address that is
// advertised. What was met on it may be kept, and judged later.

import { parseAddresses } from "@odradek/client";
import {
  bootstrapFindings,
  controllerFinding,
  type Finding,
  nodeFindings,
  notChecked,
  type NodeVisit,
  topicFindings,
} from "./findings.ts";
import {
  CONTROLLERS_DENIED,
  controllerTrouble,
  type Visit,
  visit,
  type VisitSettings,
} from "./visit.ts";
import { type WantedTopics, wantedTopics } from "./wanted_topics.ts";

/** Limit of each answer. A slower node is no use to a client either. */
export const ANSWER_MS_MAX = 5000;

export interface Way {
  readonly bootstraps: readonly Visit[];
  /** Nodes of the cluster that a bootstrap has told of; empty: none has. */
  readonly nodes: readonly NodeVisit[];
  /** Absent: the brokers reach a controller that leads. */
  readonly controllerTrouble?: string | undefined;
  /** Absent: there was no broker to ask. */
  readonly wanted?: WantedTopics | undefined;
}

export interface WayOptions {
  readonly settings: VisitSettings;
  /** The topic that a client wants to use. */
  readonly topic?: string | undefined;
}

/** `servers`: `host:port,…` */
export async function goTheWay(servers: string, { settings, topic }: WayOptions): Promise<Way> {
  const bootstraps = await Promise.all(parseAddresses(servers).map((one) => visit(one, settings)));
  const reached = reachedOf(bootstraps);
  if (reached?.told === undefined) return { bootstraps, nodes: [] };
  const known = reached.told.nodes.toSorted((a, b) => a.id - b.id);
  const [trouble, ...nodes] = await Promise.all([
    controllerTrouble(reached.address, settings),
    ...known.map(async (node) => ({ node, visit: await visit(node, settings, node.id) })),
  ]);
  const good = nodes.find(({ visit: { deadEnd, isMeant } }) => isMeant && deadEnd === undefined);
  const wanted =
    good && !isQuorumLost(trouble) ? await wantedTopics(good.node, settings, topic) : undefined;
  return { bootstraps, nodes, controllerTrouble: trouble, wanted };
}

export function isQuorumLost(trouble: Way["controllerTrouble"]): boolean {
  return trouble !== undefined && trouble !== CONTROLLERS_DENIED;
}

/** The bootstrap that has told of the cluster. */
export function reachedOf(bootstraps: readonly Visit[]): Visit | undefined {
  return bootstraps.find(({ told }) => told !== undefined);
}

export function wayFindings(way: Way, topic?: string): Finding[] {
  const findings = bootstrapFindings(way.bootstraps);
  const reached = reachedOf(way.bootstraps);
  if (reached === undefined) return findings;
  return [
    ...findings,
    controllerFinding(way.controllerTrouble),
    ...nodeFindings(way.nodes, reached),
    ...(way.wanted === undefined
      ? [notChecked(topic === undefined ? "new topics" : `topic ${topic}`, "no response")]
      : topicFindings(way.wanted, topic)),
  ];
}
