// The ListOffsets requests with which followers learn what their leader has uploaded.

import { nodeId, safeInteger } from "@odradek/base";
import { errorName } from "@odradek/protocol/errors";
import { ListOffsets } from "@odradek/protocol/messages/list_offsets";
import { Refusal } from "@odradek/protocol/refusal";
import type { Replica } from "../../replica/replica.ts";
import { QUERY_WAIT_MS, type TieringContext } from "./context.ts";

export const EARLIEST_LOCAL = -4n;
export const LATEST_TIERED = -5n;
const VERSION = 9;

export interface LeaderOffset {
  /** -1 if there is none. */
  readonly offset: number;
  /** The leader epoch of the record at `offset`. */
  readonly epoch: number;
}

/** Queries the common leader of the partitions, in their current epochs. Fault "network". */
export async function listLeaderOffsets(
  context: TieringContext,
  partitions: readonly Replica[],
  timestamp: bigint,
): Promise<(LeaderOffset | Refusal)[]> {
  const [first] = partitions;
  if (first === undefined) return [];
  const topics = [...Map.groupBy(partitions, ({ topic }) => topic)].map(([name, group]) => ({
    name,
    partitions: group.map(({ partition: partitionIndex, leaderEpoch: currentLeaderEpoch }) => ({
      partitionIndex,
      currentLeaderEpoch,
      timestamp,
    })),
  }));
  const body = { replicaId: context.nodeId, isolationLevel: 0, topics };
  const request = { version: VERSION, body, timeoutMs: QUERY_WAIT_MS };
  const response = await context.links.ask(nodeId(first.leaderId), ListOffsets, request);
  const results = new Map(
    response.topics.flatMap((topic) =>
      topic.partitions.map((one) => [`${topic.name} ${one.partitionIndex}`, one] as const),
    ),
  );
  return partitions.map(({ topic, partition }) => {
    const found = results.get(`${topic} ${partition}`);
    if (found === undefined) return new Refusal("UNKNOWN_TOPIC_OR_PARTITION");
    if (found.errorCode !== 0) return new Refusal(errorName(found.errorCode));
    return { offset: safeInteger(found.offset), epoch: found.leaderEpoch };
  });
}
