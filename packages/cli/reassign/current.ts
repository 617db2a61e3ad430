// Where partitions lie now.

import { type Admin, unwrap } from "@odradek/client";
import { Failure } from "../failure.ts";
import { isMissingTopic } from "../topics/missing.ts";
import type { ReassignContext } from "./flags.ts";
import { ANY, nameOf, type Placement, type PlacedPartition } from "./placement.ts";
import { liveBrokers } from "./unresponsive.ts";

/** Shown among the results, as Kafka's tool does. */
export function failed(what: string): Failure {
  return new Failure(`Error: ${what}`, { to: "stdout" });
}

/** All partitions of these topics, in order. Failure for one that there is not. */
export async function partitionsOf(
  admin: Admin,
  topics: readonly string[],
): Promise<PlacedPartition[]> {
  const described = await admin.describeTopics([...new Set(topics)]);
  return [...described].flatMap(([topic, outcome]) => {
    if (isMissingTopic(outcome)) throw failed(`Topic ${topic} not found.`);
    return unwrap(outcome).partitions.map(({ partition, replicas }) => ({
      topic,
      partition,
      replicas,
    }));
  });
}

/** Adds the log directories of the replicas on live brokers. */
export async function withLogDirs(
  context: ReassignContext,
  partitions: readonly PlacedPartition[],
): Promise<Placement[]> {
  const directories = await directoriesOn(context, new Set(partitions.flatMap((p) => p.replicas)));
  return partitions.map((one) => ({
    ...one,
    logDirs: one.replicas.map((id) => directories.get(`${id} ${nameOf(one)}`) ?? ANY),
  }));
}

/** By broker and partition: `1 t-0`. */
async function directoriesOn(
  context: ReassignContext,
  ids: ReadonlySet<number>,
): Promise<ReadonlyMap<string, string>> {
  const found = new Map<string, string>();
  const live = await liveBrokers(context);
  await Promise.all(live.filter((id) => ids.has(id)).map(async (id) => {
    for (const { path, replicas } of await context.admin.describeLogDirs(id)) {
      for (const one of replicas) if (!one.isFuture) found.set(`${id} ${nameOf(one)}`, path);
    }
  }));
  return found;
}
