// Groups of other client libraries that read half of a topic before a backup, and the other half
// after the restore.

import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { connect } from "@odradek/client";
import { javaClient, otherClients } from "../clients/other_clients.ts";
import { startProgram } from "../clients/program.ts";
import type { TestCluster } from "../harness/cluster.ts";
import { unusable } from "../harness/command_line.ts";
import { ensureTopics } from "../harness/topics.ts";
import type { Verdicts } from "../harness/verdicts.ts";
import { until } from "../harness/wait.ts";

/** `name` is that of the library, and the group id. */
export interface Group {
  readonly name: string;
  readonly command: readonly string[];
}

export const GROUP_TOPIC = "orders";
export const HALF = 200;

export async function installGroup(name: string, parent: string): Promise<Group> {
  const client = name === "java" ? javaClient() : otherClients.find((one) => one.name === name);
  if (!client) throw unusable(`Unknown client "${name}": expected java, kcat or franz-go`);
  const folder = join(parent, name);
  await mkdir(folder);
  await client.install(folder);
  return { name, command: client.command(folder) };
}

export async function readFirstHalf(nodes: TestCluster, groups: readonly Group[]): Promise<void> {
  await using cluster = connect(nodes.addresses);
  await using producer = cluster.producer();
  await ensureTopics(cluster.admin, [{ name: GROUP_TOPIC, partitions: 1 }]);
  const record = { topic: GROUP_TOPIC, key: "k", value: "v", headers: [{ key: "n", value: "0" }] };
  const write = () => Promise.all(Array.from({ length: HALF }, () => producer.send(record)));
  await write();
  for (const group of groups) await consume(nodes, group, HALF);
  await write();
}

export async function readSecondHalf(
  nodes: TestCluster,
  groups: readonly Group[],
  verdicts: Verdicts,
): Promise<void> {
  for (const group of groups) {
    const offsets = await consume(nodes, group, 2 * HALF);
    const isExact = offsets.every((offset, i) => offset === HALF + i);
    const seen = `${offsets.length} records from offset ${offsets[0]}`;
    verdicts.add(`the ${group.name} group continues at offset ${HALF}`, isExact, seen);
  }
}

/** Returns the offsets that a member reads, and commits them. */
async function consume(nodes: TestCluster, group: Group, endOffset: number): Promise<number[]> {
  const offsets: number[] = [];
  const args = ["consume", nodes.addressOf(1), GROUP_TOPIC, group.name];
  const take = (line: string): void => void offsets.push(Number(line.split(" ")[2]));
  const member = startProgram(group.command, args, { take });
  using _ = { [Symbol.dispose]: member.kill };
  await until(`${group.name} reads up to offset ${endOffset}`, () => {
    member.check();
    return offsets.includes(endOffset - 1);
  });
  await member.stop();
  return offsets;
}
