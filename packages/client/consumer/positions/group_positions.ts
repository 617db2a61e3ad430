// Reads a group's committed offsets, and then high watermarks that are at least as recent.

import { Fault, keyOf, type TopicPartition } from "@odradek/base";
import { withTimeout } from "@odradek/base/async/deadline";
import { Metadata } from "@odradek/protocol/messages/metadata";
import { askLeadersApart } from "../../cluster/ask_leaders.ts";
import type { Connections } from "../../cluster/connections.ts";
import type { Coordinator } from "../../cluster/coordinator.ts";
import { type CommittedOffset, fetchOffsets } from "../../groups/offsets.ts";
import { askLeaderForOffsets, OFFSET_TIMES } from "../offsets.ts";

/** Both maps are by `keyOf`. */
export interface GroupPositions {
  readonly committed: ReadonlyMap<string, CommittedOffset>;
  /** Lacks the partitions whose leader is unavailable or in doubt. */
  readonly ends: ReadonlyMap<string, number>;
}

/** One unresponsive broker must not delay the partitions of the others for long. */
const TIMEOUT_MS = 5000;

/** One attempt. Throws BrokerRefused and Fault "network". */
export async function readGroupPositions(
  cluster: Connections,
  coordinator: Coordinator,
  partitions: Record<keyof GroupPositions, readonly TopicPartition[]>,
): Promise<GroupPositions> {
  try {
    const offsets =
      partitions.committed.length === 0
        ? []
        : await inTime(cluster, fetchOffsets(coordinator, partitions.committed));
    const ends = await readEnds(cluster, coordinator, partitions.ends);
    return { committed: new Map(offsets.map((one) => [keyOf(one), one])), ends };
  } catch (error) {
    coordinator.note(error);
    throw error;
  }
}

/** A deposed leader returns an old end without an error, so the coordinator must confirm it. */
async function readEnds(
  cluster: Connections,
  coordinator: Coordinator,
  partitions: readonly TopicPartition[],
): Promise<Map<string, number>> {
  const topics = [...new Set(partitions.map(({ topic }) => topic))].map((name) => ({ name }));
  const metadata = await inTime(
    cluster,
    coordinator.ask(Metadata, { topics, allowAutoTopicCreation: false }),
  );
  const leaders = new Map<string, number>();
  for (const { name, partitions: some } of metadata.topics) {
    for (const { partitionIndex: partition, leaderId } of some) {
      leaders.set(keyOf({ topic: name ?? "", partition }), leaderId);
    }
  }
  const queries = partitions.map((one) => ({ ...one, timestamp: OFFSET_TIMES.latest }));
  const found = await askLeadersApart(cluster, queries, async (leader, some) => {
    const confirmed = some.filter((one) => leaders.get(keyOf(one)) === leader);
    if (confirmed.length < some.length) {
      cluster.invalidate();
      await coordinator.hasMoved();
    }
    return await inTime(cluster, askLeaderForOffsets(cluster, confirmed, { leader }));
  });
  const ends = new Map<string, number>();
  for (const [query, outcome] of found) {
    if (outcome instanceof Error) cluster.noteFailure(outcome);
    else ends.set(keyOf(query), outcome.offset);
  }
  return ends;
}

function inTime<T>({ clock }: Connections, response: Promise<T>): Promise<T> {
  const orElse = (): never => {
    throw new Fault("network", `No response within ${TIMEOUT_MS} ms`);
  };
  return withTimeout(response, { clock, timeoutMs: TIMEOUT_MS, orElse });
}
