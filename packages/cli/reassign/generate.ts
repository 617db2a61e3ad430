// reassign-partitions --generate: a proposal that spreads topics over brokers. Nothing moves.

import type { Admin } from "@odradek/client";
import { findHiddenTopics } from "@odradek/operations/snapshot/hidden_topics";
import { warnOfUnknown } from "../operations/unknown.ts";
import { failed, partitionsOf, withLogDirs } from "./current.ts";
import type { ReassignContext } from "./flags.ts";
import { ANY, type PlacedPartition, placementsJson, readTopics } from "./placement.ts";
import { type Host, proposeAssignment } from "./proposal.ts";
import { checkBrokers } from "./unresponsive.ts";

const NAMES_MAX = 10;

export async function generate(context: ReassignContext): Promise<void> {
  const { cluster, admin, flags, terminal } = context;
  const { topicsToMoveJsonFile: file, brokerList = "", disableRackAware = false } = flags;
  const ids = brokersIn(brokerList);
  const topics = file === undefined
    ? (await admin.listTopics()).map(({ name }) => name)
    : await readTopics(file, terminal);
  const hosts = await hostsOf(admin, ids, disableRackAware);
  const partitions = await partitionsOf(admin, topics);
  checkReplicationFactors(partitions, hosts.length);
  if (file === undefined) warnOfUnknown(await findHiddenTopics(cluster), terminal);
  await checkBrokers(context);
  const current = placementsJson(await withLogDirs(context, partitions));
  const spreadOut = proposeAssignment(await withoutLeaving(admin, partitions), hosts)
    .map((one) => ({ ...one, logDirs: one.replicas.map(() => ANY) }));
  const proposed = placementsJson(spreadOut);
  if (flags.json === true) return terminal.print(JSON.stringify({ current, proposed }));
  terminal.print(terminal.paint("title", "Current partition replica assignment"));
  terminal.print([JSON.stringify(current), ""]);
  terminal.print(terminal.paint("title", "Proposed partition reassignment configuration"));
  terminal.print(JSON.stringify(proposed));
}

/** Throws Failure, naming the topics, if a partition has more replicas than there are brokers. */
export function checkReplicationFactors(
  partitions: readonly PlacedPartition[],
  brokers: number,
): void {
  const factors = new Map<string, number>();
  let largest = 0;
  for (const { topic, replicas } of partitions) {
    if (replicas.length <= brokers) continue;
    factors.set(topic, Math.max(replicas.length, factors.get(topic) ?? 0));
    largest = Math.max(largest, replicas.length);
  }
  if (factors.size === 0) return;
  const named = [...factors].slice(0, NAMES_MAX).map(([topic, factor]) => `${topic} (${factor})`);
  const more = factors.size > NAMES_MAX ? ` and ${factors.size - NAMES_MAX} more` : "";
  throw failed(
    `Replication factor: ${largest} larger than available brokers: ${brokers}. Topics with too ` +
      `many replicas: ${named.join(", ")}${more}; add brokers to --broker-list, or select other ` +
      "topics with --topics-to-move-json-file",
  );
}

function brokersIn(list: string): number[] {
  const ids = list.split(",").map((text) => text.trim());
  const odd = ids.find((id) => !/^\d+$/.test(id));
  if (odd !== undefined)
    throw failed(`--broker-list must be comma-separated broker ids, not "${odd}"`);
  if (new Set(ids).size === ids.length) return ids.map(Number);
  throw failed(`Broker list contains duplicate entries: ${list}`);
}

async function hostsOf(
  admin: Admin,
  ids: readonly number[],
  isRackless: boolean,
): Promise<Host[]> {
  const { nodes } = await admin.describeCluster();
  const unknown = ids.find((id) => !nodes.some((node) => node.id === id));
  if (unknown !== undefined) throw failed(`Unknown broker id ${unknown}`);
  const hosts = nodes.filter(({ id }) => ids.includes(id))
    .map(({ id, rack }) => ({ id, rack: isRackless ? null : rack }));
  const count = hosts.filter(({ rack }) => rack !== null).length;
  if (count === 0 || count === hosts.length) return hosts;
  throw failed(
    "Not all brokers have rack information. Add --disable-rack-aware in command line to make " +
      "replica assignment without rack information.",
  );
}

/** Replicas that are on their way out do not count. */
async function withoutLeaving(
  admin: Admin,
  partitions: readonly PlacedPartition[],
): Promise<PlacedPartition[]> {
  const moves = new Map(
    (await admin.listReassignments("all")).map((move) => [`${move.topic} ${move.partition}`, move]),
  );
  return partitions.map((one) => {
    const removing = moves.get(`${one.topic} ${one.partition}`)?.removing ?? [];
    return { ...one, replicas: one.replicas.filter((id) => !removing.includes(id)) };
  });
}
