// Requests about partitions go to their leaders: one to each, for all partitions that it leads.

import type { TopicPartition } from "@odradek/base";
import type { Connections } from "./connections.ts";
import { BrokerRefused } from "../refused.ts";

/** A partition without a leader is refused. Throws as `askLeader`, and Fault "network". */
export async function askLeaders<Item extends TopicPartition, Answer>(
  cluster: Connections,
  items: readonly Item[],
  askLeader: (
    leader: number,
    items: readonly Item[],
  ) => Promise<ReadonlyMap<Item, Answer | BrokerRefused>>,
): Promise<Map<Item, Answer | BrokerRefused>> {
  const answers = new Map<Item, Answer | BrokerRefused>();
  const byLeader = new Map<number, Item[]>();
  const errors = await loadTopics(cluster, items);
  for (const item of items) {
    try {
      if (errors.has(item.topic)) throw errors.get(item.topic);
      const { leader } = await cluster.partition(item);
      if (leader === undefined) throw new BrokerRefused("LEADER_NOT_AVAILABLE");
      byLeader.getOrInsert(leader, []).push(item);
    } catch (error) {
      if (!(error instanceof BrokerRefused)) throw error;
      answers.set(item, error);
    }
  }
  await Promise.all(
    [...byLeader].map(async ([leader, some]) => {
      for (const [item, one] of await askLeader(leader, some)) answers.set(item, one);
    }),
  );
  return answers;
}

/** Returns the errors by topic. Loaded in turn, each topic would request all earlier ones again. */
async function loadTopics(
  cluster: Connections,
  items: readonly TopicPartition[],
): Promise<Map<string, unknown>> {
  const errors = new Map<string, unknown>();
  const names = [...new Set(items.map(({ topic }) => topic))];
  const load = (name: string) => cluster.topic(name).catch((error) => errors.set(name, error));
  if (names.length > 1) await Promise.all(names.map(load));
  return errors;
}

/** As `askLeaders`, but what a leader fails with concerns only the partitions that it leads. */
export function askLeadersApart<Item extends TopicPartition, Answer>(
  cluster: Connections,
  items: readonly Item[],
  askLeader: (leader: number, items: readonly Item[]) => Promise<ReadonlyMap<Item, Answer | Error>>,
): Promise<Map<Item, Answer | Error>> {
  return askLeaders<Item, Answer | Error>(cluster, items, async (leader, some) => {
    try {
      return await askLeader(leader, some);
    } catch (error) {
      return new Map(some.map((one): [Item, Error] => [one, error as Error]));
    }
  });
}
