// Gets the high watermarks of partitions from their leaders, on this broker or on others.

import { Fault, type NodeId, safeInteger } from "@odradek/base";
import type { TopicImage } from "@odradek/metadata";
import { errorName } from "@odradek/protocol/errors";
import { ListOffsets } from "@odradek/protocol/messages/list_offsets";
import type { CallOutcome, Refused } from "../calls/refused.ts";
import { addLookup, foundAt, newLookups } from "../partitions/offset_lookups.ts";
import type { Services } from "./services.ts";

export type EndOffsetServices = Pick<Services, "links" | "nodeId" | "partitions">;

export interface PartitionOfTopic {
  readonly topic: TopicImage;
  readonly partition: number;
}

export type EndOffset = CallOutcome<{ readonly offset: number }>;

/** The oldest version that every supported broker serves with flexible fields. */
const VERSION = 6;
const LATEST = -1;
const CONSUMER = -1;
const NO_LEADER = -1;
const LEADER_UNAVAILABLE: Refused = { refused: "LEADER_NOT_AVAILABLE" };

/** The result has an entry for each of the given objects. */
export async function endOffsets<P extends PartitionOfTopic>(
  services: EndOffsetServices,
  partitions: readonly P[],
): Promise<Map<P, EndOffset>> {
  const ends = new Map<P, EndOffset>();
  const byLeader = Map.groupBy(partitions, (one) => one.topic.partitions[one.partition]?.leader);
  const calls = [...byLeader].map(async ([leader, led]) => {
    let found: readonly (EndOffset | undefined)[] = [];
    if (leader === services.nodeId) found = await localEnds(services, led);
    else if (leader !== undefined && leader !== NO_LEADER)
      found = await remoteEnds(services, leader, led);
    for (const [i, one] of led.entries()) ends.set(one, found[i] ?? LEADER_UNAVAILABLE);
  });
  await Promise.all(calls);
  return ends;
}

async function localEnds(
  { partitions }: EndOffsetServices,
  led: readonly PartitionOfTopic[],
): Promise<readonly EndOffset[]> {
  const lookups = newLookups({ replicaId: CONSUMER, isReadCommitted: false, version: VERSION });
  for (const { topic, partition } of led) {
    addLookup(lookups, { topicId: topic.id, partition, timestamp: LATEST, leaderEpoch: -1 });
  }
  const found = await partitions.offsets(lookups);
  return led.map((_, row) => foundAt(found, row));
}

/** Only a consumer's request returns the high watermark, so this broker needs Describe. */
async function remoteEnds(
  { links }: EndOffsetServices,
  leader: NodeId,
  led: readonly PartitionOfTopic[],
): Promise<(EndOffset | undefined)[]> {
  const topics = [...Map.groupBy(led, ({ topic }) => topic.name)].map(([name, some]) => ({
    name,
    partitions: [...new Set(some.map(({ partition }) => partition))].map((partitionIndex) => ({
      partitionIndex,
      timestamp: BigInt(LATEST),
    })),
  }));
  const body = { replicaId: CONSUMER, isolationLevel: 0, topics };
  const ends = new Map<string, EndOffset>();
  try {
    const response = await links.ask(leader, ListOffsets, { version: VERSION, body, timeoutMs: 0 });
    for (const { name, partitions } of response.topics) {
      for (const { partitionIndex, errorCode, offset } of partitions) {
        const end =
          errorCode === 0 ? { offset: safeInteger(offset) } : rejectedBy(leader, errorCode);
        ends.set(`${name}-${partitionIndex}`, end);
      }
    }
  } catch (error) {
    if (!(error instanceof Fault)) throw error;
    return led.map(() => ({ ...LEADER_UNAVAILABLE, detail: error.message }));
  }
  return led.map(({ topic, partition }) => ends.get(`${topic.name}-${partition}`));
}

function rejectedBy(leader: NodeId, errorCode: number): Refused {
  const refused = errorName(errorCode);
  if (refused !== "TOPIC_AUTHORIZATION_FAILED") return { refused };
  const detail = `Broker ${leader} denied the end offset: allow brokers to Describe the topic`;
  return { refused, detail };
}
