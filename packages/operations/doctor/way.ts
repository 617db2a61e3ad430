// The way of a client from where this runs: bootstrap, metadata, and each address that is
// advertised. What was met on it may be kept, and judged later.

import { parseAddresses } from "@odradek/client";
import {
  CONTROLLERS_DENIED,
  controllerTrouble,
  type KnownNode,
  type Visit,
  visit,
  type VisitSettings,
} from "./visit.ts";
import { type WantedTopics, wantedTopics } from "./wanted_topics.ts";

/** Limit of each answer. A slower node is no use to a client either. */
export const ANSWER_MS_MAX = 5000;

export interface NodeVisit {
  readonly node: KnownNode;
  readonly visit: Visit;
  /** Whether this broker reaches an active controller. Absent if that was not checked. */
  readonly hasQuorum?: boolean;
}

export interface Way {
  readonly bootstraps: readonly Visit[];
  /** Nodes of the cluster that a bootstrap has told of; empty: none has. */
  readonly nodes: readonly NodeVisit[];
  /** Absent: the brokers reach a controller that leads. */
  readonly controllerTrouble?: string | undefined;
  /** Absent: there was no broker to ask. */
  readonly wanted?: WantedTopics | undefined;
  /** The topic that `wanted` is about, if the user has named one. */
  readonly topic?: string | undefined;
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
    ...known.map((node) => visitNode(node, settings)),
  ]);
  const good = nodes.find(({ visit: { deadEnd, isMeant } }) => isMeant && deadEnd === undefined);
  const wanted =
    good && !isQuorumLost(trouble) ? await wantedTopics(good.node, settings, topic) : undefined;
  return { bootstraps, nodes, controllerTrouble: trouble, wanted, topic };
}

async function visitNode(node: KnownNode, settings: VisitSettings): Promise<NodeVisit> {
  const found = { node, visit: await visit(node, settings, node.id) };
  if (found.visit.deadEnd !== undefined || !found.visit.isMeant) return found;
  const trouble = await controllerTrouble(node, settings);
  return trouble === CONTROLLERS_DENIED ? found : { ...found, hasQuorum: trouble === undefined };
}

export function isQuorumLost(trouble: Way["controllerTrouble"]): boolean {
  return trouble !== undefined && trouble !== CONTROLLERS_DENIED;
}

/** The bootstrap that has told of the cluster. */
export function reachedOf(bootstraps: readonly Visit[]): Visit | undefined {
  return bootstraps.find(({ told }) => told !== undefined);
}
