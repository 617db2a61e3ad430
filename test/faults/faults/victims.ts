// Selects the nodes that a fault hits, at the moment of its injection.

import { type DescribedTopic, unwrap } from "@odradek/client";
import { passesTarget } from "../../harness/verdicts.ts";
import { eventually } from "../../harness/wait.ts";
import type { Run } from "../run.ts";
import { connectTo, type NodeSite, type Site } from "../site.ts";

export interface Victims {
  readonly site: NodeSite;
  readonly ids: readonly number[];
  /** For example, "broker 2". */
  readonly name: string;
}

export type Selector = (run: Run<NodeSite>) => Promise<Victims>;

export interface LeaderOf {
  /** Default: the first topic of the workloads. */
  readonly topic?: string;
  /** Modulo the number of partitions. Default: one chosen by the seed. */
  readonly partition?: number;
  /** Default: the deployment. */
  readonly site?: NodeSite;
}

export function node(id: number, site?: NodeSite): Selector {
  return async (run) => ({ site: site ?? run.deployment, ids: [id], name: `node ${id}` });
}

export function allNodes(of?: NodeSite): Selector {
  return async ({ deployment }) => {
    const site = of ?? deployment;
    return { site, ids: site.nodes.ids, name: "every node" };
  };
}

export function leader({ topic, partition, site: of }: LeaderOf = {}): Selector {
  return async (run) => {
    const site = of ?? run.deployment;
    const name = topic ?? mainTopic(run);
    const { length } = await partitionsOf(site, name);
    const index = partition === undefined ? run.random.below(length) : partition % length;
    const id = await eventually(async () => {
      const { leader = -1 } = (await partitionsOf(site, name))[index] ?? {};
      if (leader < 0) throw new Error(`${name}-${index} has no leader`);
      return leader;
    });
    return { site, ids: [id], name: `broker ${id}` };
  };
}

export function activeController(of?: NodeSite): Selector {
  return async ({ deployment }) => {
    const site = of ?? deployment;
    const id = await activeControllerOf(site);
    return { site, ids: [id], name: `controller ${id}` };
  };
}

export async function activeControllerOf(site: Site): Promise<number> {
  await using cluster = connectTo(site.operator);
  return (await cluster.admin.describeQuorum()).leaderId;
}

export function mainTopic({ topics: [first] }: Run): string {
  if (first === undefined) throw new Error("This fault needs a workload with a topic");
  return first.name;
}

/** The index is the partition. */
export async function partitionsOf(
  site: Site,
  topic: string,
): Promise<DescribedTopic["partitions"]> {
  await using cluster = connectTo(site.operator);
  return unwrap((await cluster.admin.describeTopics([topic])).get(topic)).partitions;
}

/** Returns a problem for each partition of the main topic that a victim still leads. */
export async function stillLed(run: Run, { site, ids }: Victims): Promise<string[]> {
  const problems = (await partitionsOf(site, mainTopic(run))).flatMap(({ leader = -1 }, i) =>
    ids.includes(leader) ? [`broker ${leader} still leads partition ${i}`] : [],
  );
  return passesTarget("failover within the fault's duration", problems.length === 0)
    ? []
    : problems;
}

/** Returns a problem for each partition of the main topic that has a victim in its ISR. */
export async function stillInSync(run: Run, { site, ids }: Victims): Promise<string[]> {
  return (await partitionsOf(site, mainTopic(run))).flatMap(({ inSyncReplicas }, i) =>
    inSyncReplicas
      .filter((id) => ids.includes(id))
      .map((id) => `node ${id} is still in the ISR of partition ${i}`),
  );
}

export function onlyNode({ ids, name }: Victims): number {
  if (ids.length !== 1) throw new Error(`This fault hits one node, not ${name}`);
  return ids[0] as number;
}
