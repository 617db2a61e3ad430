// What a consumer is to read. It waits for a topic that is not there and never makes one: a name
// may be mistyped.

import { BrokerRefused, type Cluster, type TopicView } from "@odradek/client";
import { checkPartition } from "@odradek/operations/groups/topics";
import { Failure } from "../failure.ts";
import { topicPattern } from "../flags/topic_pattern.ts";
import type { ConsumeFlags } from "./consume_flags.ts";

export interface Readable {
  /** The topics have been made since: nobody has missed the first of their records. */
  readonly areNew: boolean;
  readonly topics: readonly TopicView[];
}

type Wanted = Pick<ConsumeFlags, "topic" | "include" | "partition" | "tail" | "until">;

/** What has kept it from them, if the signal aborts. Failure for a partition that there is not. */
export async function readable(
  cluster: Cluster,
  { topic, include, partition, tail, until }: Wanted,
  signal: AbortSignal,
): Promise<Readable | Error> {
  let failure: Error | undefined;
  let areNew = false;
  const find = async (): Promise<TopicView[]> => {
    try {
      if (topic === undefined) return await matching(cluster, include ?? "");
      return [await cluster.topic(topic)];
    } catch (error) {
      failure = error as Error;
      areNew ||= error instanceof BrokerRefused && error.error === "UNKNOWN_TOPIC_OR_PARTITION";
      // These flags read only existing records, so there is nothing to wait for.
      if (areNew && (tail ?? until) !== undefined) {
        const what = topic === undefined ? `matches "${include}"` : `is named "${topic}"`;
        throw new Failure(`No topic ${what}: odradek topics list shows the topics`);
      }
      throw error;
    }
  };
  try {
    const topics = await cluster.persist(find, { signal, timeoutMs: Number.POSITIVE_INFINITY });
    for (const one of topics) checkPartition(one, partition);
    return { areNew, topics };
  } catch (error) {
    if (signal.aborted) return failure ?? error as Error;
    throw error;
  }
}

/** Those that brokers keep for themselves are read by their names alone, as Kafka has it. */
async function matching(cluster: Cluster, pattern: string): Promise<TopicView[]> {
  const isIncluded = topicPattern(pattern);
  const found = (await cluster.topics())
    .filter(({ name, isInternal }) => !isInternal && isIncluded(name));
  if (found.length > 0) return found;
  throw new BrokerRefused("UNKNOWN_TOPIC_OR_PARTITION", `No topic matches "${pattern}"`);
}
