// Writes transaction markers to partitions that this broker leads, for WriteTxnMarkers and for the
// broker's own coordinators.

import type { PartitionRef, Uuid } from "@odradek/base";
import type { TopicImage } from "@odradek/metadata";
import type { ErrorName } from "@odradek/protocol/errors";
import { isRefused, refusedBy } from "../../calls/refused.ts";
import { OFFSETS_TOPIC } from "../../cluster/internal_topics/definitions.ts";
import type { MarkerLeaders } from "../../coordinators/driver.ts";
import type { EndCall } from "../../partitions/service.ts";
import type { TransactionMarker } from "../../replica/writing/transaction_marker.ts";

/** One marker for one partition. */
export interface MarkerWrite {
  readonly marker: TransactionMarker;
  /** An error if the partition is unknown. */
  readonly topic: TopicImage | ErrorName;
  readonly partition: number;
}

interface PartitionMarkers {
  readonly call: EndCall & { readonly markers: TransactionMarker[] };
  /** The index of each marker among all writes. */
  readonly indexes: number[];
}

/** A group coordinator's errors that the sender of a marker must handle like a leader change. */
const NOT_READY = new Set<ErrorName>([
  "COORDINATOR_NOT_AVAILABLE",
  "COORDINATOR_LOAD_IN_PROGRESS",
  "NOT_COORDINATOR",
]);

/** Resolves with the error of each write, which is NONE if its marker is committed. */
export async function writeMarkers(
  leaders: MarkerLeaders,
  writes: readonly MarkerWrite[],
  timeoutMs: number,
): Promise<ErrorName[]> {
  const errors: ErrorName[] = [];
  const writing: Promise<unknown>[] = [];
  // The leader appends all markers of a partition together.
  const byTopic = new Map<Uuid, Map<number, PartitionMarkers>>();
  const all: PartitionMarkers[] = [];
  for (const { marker, topic, partition } of writes) {
    const index = errors.push(typeof topic === "string" ? topic : "NONE") - 1;
    if (typeof topic === "string") continue;
    const { id: topicId } = topic;
    if (topic.name === OFFSETS_TOPIC.name) {
      const ending = endOffsetCommits(leaders, { topicId, partition }, marker);
      writing.push(ending.then((error) => (errors[index] = error)));
      continue;
    }
    const ofTopic = byTopic.getOrInsertComputed(topicId, () => new Map());
    let found = ofTopic.get(partition);
    if (found === undefined) {
      found = { call: { topicId, partition, markers: [] }, indexes: [] };
      ofTopic.set(partition, found);
      all.push(found);
    }
    found.call.markers.push(marker);
    found.indexes.push(index);
  }
  if (all.length > 0) writing.push(append(leaders, all, { errors, timeoutMs }));
  await Promise.all(writing);
  return errors;
}

async function append(
  { partitions }: MarkerLeaders,
  all: readonly PartitionMarkers[],
  { errors, timeoutMs }: { readonly errors: ErrorName[]; readonly timeoutMs: number },
): Promise<void> {
  const calls = all.map(({ call }) => call);
  const outcomes = await partitions.endTransactions(calls, { timeoutMs });
  outcomes.forEach((outcome, i) => {
    all[i]?.indexes.forEach((index, j) => {
      errors[index] = (isRefused(outcome) ? outcome : outcome.refusals[j])?.refused ?? "NONE";
    });
  });
}

/** Lets the offsets that were committed in a transaction take effect, or drops them. */
async function endOffsetCommits(
  { groups }: MarkerLeaders,
  partition: PartitionRef,
  marker: TransactionMarker,
): Promise<ErrorName> {
  try {
    await groups.endTransaction(partition, marker);
    return "NONE";
  } catch (error) {
    const { refused } = refusedBy(error);
    return NOT_READY.has(refused) ? "NOT_LEADER_OR_FOLLOWER" : refused;
  }
}
