// A cluster that runs, at least in part: who belongs to it, and who of them has answered.

import { type Address, addressText } from "@odradek/base";
import { Admin, type Cluster, type DescribedQuorum, type TopicView } from "@odradek/client";
import type { Link } from "@odradek/client/cluster/link";
import { openLink, type VisitSettings } from "../../doctor/visit.ts";
import { ANSWER_MS_MAX, goTheWay, reachedOf, type Way } from "../../doctor/way.ts";
import type { ListTopics } from "../../topic_metadata.ts";

export interface ReportedNode {
  readonly id: number;
  readonly role: "broker" | "controller";
  readonly address: Address;
  /** Why it need not be asked: it has not answered, or another one is there. */
  readonly trouble?: string | undefined;
}

export interface LiveCluster {
  readonly cluster: Cluster;
  readonly admin: Admin;
  /** `host:port,…`, as they were given. */
  readonly servers: string;
  readonly settings: VisitSettings;
  /** False: none of the addresses has told of a cluster, and asking more is no use. */
  readonly isReached: boolean;
  /** Absent: the cluster was asked by its controllers. */
  readonly way?: Way | undefined;
  /** Brokers, and controllers that are nothing else. */
  readonly nodes: readonly ReportedNode[];
  /** Whether steps read only what the health rules need, which costs a broker far less. */
  readonly isBrief?: boolean;
  /** All topics, asked for once. */
  topics(): Promise<readonly TopicView[]>;
}

export interface ReachOptions {
  /** The topic that a client wants to use. */
  readonly topic?: string | undefined;
  readonly isBrief?: boolean;
  readonly listTopics?: ListTopics | undefined;
  /** Whether to look for dedicated controllers. Default: true. */
  readonly withControllers?: boolean;
}

/** Nothing that the cluster does keeps it from resolving. */
export async function reachCluster(
  cluster: Cluster,
  servers: string,
  { topic, listTopics, isBrief = false, withControllers = true }: ReachOptions = {},
): Promise<LiveCluster> {
  const settings = { ...cluster.settings, ...cluster.route, clock: cluster.clock };
  const admin = new Admin(cluster);
  const { ofControllers } = cluster.settings;
  const probe = isBrief ? { ...settings, requestTimeoutMs: ANSWER_MS_MAX } : settings;
  const way = ofControllers ? undefined : await goTheWay(servers, { settings: probe, topic });
  const brokers = way === undefined ? [] : brokersOf(way);
  const isReached = way === undefined || reachedOf(way.bootstraps) !== undefined;
  const quorum =
    isReached && withControllers ? await admin.describeQuorum().catch(() => undefined) : undefined;
  const ids = new Set(brokers.map(({ id }) => id));
  const controllers = quorum === undefined ? [] : controllersOf(quorum);
  let topics: Promise<readonly TopicView[]> | undefined;
  return {
    cluster,
    admin,
    servers,
    settings,
    isReached,
    way,
    isBrief,
    nodes: [...brokers, ...controllers.filter(({ id }) => !ids.has(id))],
    topics: () => (topics ??= listTopics?.() ?? admin.listTopics()),
  };
}

function brokersOf({ nodes }: Way): ReportedNode[] {
  return nodes.map(({ node: { id, host, port }, visit: { deadEnd, why, isMeant } }) => {
    const trouble =
      deadEnd !== undefined
        ? why
        : isMeant
          ? undefined
          : "a different node responds at this address";
    return { id, role: "broker", address: { host, port }, trouble };
  });
}

function controllersOf({ endpoints }: DescribedQuorum): ReportedNode[] {
  return [...endpoints].flatMap(([id, [first = ""]]) => {
    const [, host, port] = /:\/\/\[?(.*?)\]?:(\d+)$/.exec(first) ?? [];
    if (host === undefined) return [];
    return [{ id, role: "controller" as const, address: { host, port: Number(port) } }];
  });
}

export function nodeName({ id, role }: ReportedNode): string {
  return `${role} ${id}`;
}

export function nodeSource(node: ReportedNode): string {
  return `${nodeName(node)} at ${addressText(node.address)}`;
}

/**
 * On a connection of its own, since answers come in the order of requests. Throws at once for a
 * node that has not answered before.
 */
export async function onLink<T>(
  { cluster, settings }: LiveCluster,
  node: ReportedNode,
  use: (link: Link) => Promise<T>,
): Promise<T> {
  if (node.trouble !== undefined) throw new Error(node.trouble);
  const expected = cluster.expectedNode(node.id, node.role);
  const link = await openLink(node.address, { ...settings, expected });
  try {
    return await use(link);
  } finally {
    link.close();
  }
}
