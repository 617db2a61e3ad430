// Everything that clients can read from one partition.

import { hash } from "node:crypto";
import { Admin, type Cluster, OFFSET_TIMES, type TopicPartition, unwrap } from "@odradek/client";
import type { IsolationLevel } from "@odradek/client/consumer/record";
import { OffsetForLeaderEpoch } from "@odradek/protocol/messages/offset_for_leader_epoch";
import { abortedAt, fetchLog, recordsOf } from "../harness/wire/partition_log.ts";
import { PRODUCER_EXPIRATION_MS } from "./keep_all.ts";

export function nameOf({ topic, partition }: TopicPartition): string {
  return `${topic}-${partition}`;
}

export async function partitionContents(
  cluster: Cluster,
  partition: TopicPartition,
  { sinceMs, resendsMarkers }: { readonly sinceMs: number; readonly resendsMarkers: boolean },
): Promise<object> {
  const admin = new Admin(cluster);
  const find = async (timestamp: number, isolationLevel: IsolationLevel = "read_uncommitted") => {
    const query = { ...partition, timestamp };
    return unwrap((await admin.listOffsets([query], { isolationLevel })).get(query));
  };
  const { offset: from } = await find(OFFSET_TIMES.earliest);
  const read = async (isolationLevel: IsolationLevel) => {
    const { offset: to } = await find(OFFSET_TIMES.latest, isolationLevel);
    const log = await fetchLog(cluster, { ...partition, from, to, isolationLevel });
    return { ...log, to, records: recordsOf(log, from) };
  };
  const [all, committed] = [await read("read_uncommitted"), await read("read_committed")];
  // A marker that the start has written has the earlier time of its transaction's decision.
  const { leaderEpoch: currentEpoch } = await find(OFFSET_TIMES.latest);
  const resent = all.batches.filter(
    (batch) => resendsMarkers && batch.isControl && batch.leaderEpoch === currentEpoch,
  );
  const isLater = (ms: number): boolean =>
    ms > sinceMs || resent.some(({ maxTimestamp }) => maxTimestamp === ms);
  const recorded = (ms: number): number | string => (isLater(ms) ? "later" : ms);
  const batches = all.batches.filter((one) => one.maxTimestamp <= sinceMs && !resent.includes(one));
  const times = all.records.map((record) => record.timestamp).filter((ms) => ms <= sinceMs);
  const samples = [0, times.length >> 1, times.length - 1].map((i) => times[i] ?? 0);
  const queries = [OFFSET_TIMES["max-timestamp"], ...samples, ...samples.map((ms) => ms + 1)];
  // A fetch reports an aborted transaction up to its marker, and not after it.
  const markers = committed.batches.filter((batch) => batch.isControl);
  const offsets = [from, ...markers.flatMap((marker) => [marker.baseOffset, marker.nextOffset])];
  const producers = await unexpiredProducers(admin, partition, Math.min(sinceMs, Date.now()));
  return {
    logStartOffset: from,
    highWatermark: all.to,
    lastStableOffset: committed.to,
    recordCount: all.records.length,
    committedCount: committed.records.length,
    batchesSha256: hash("sha256", Buffer.concat(batches.map((batch) => batch.bytes))),
    offsetsForTimes: await Array.fromAsync(queries, async (query) => {
      const { offset, timestamp } = await find(query);
      return [query, offset, recorded(timestamp)];
    }),
    aborted: await Array.fromAsync(new Set(offsets), async (offset) => {
      const found = offset < committed.to ? await abortedAt(cluster, { ...partition, offset }) : [];
      // Kafka also lists transactions that begin after the last stable offset.
      const stable = found.filter((one) => one.firstOffset < committed.to);
      return `${offset}: ${stable.map((one) => `${one.producerId}@${one.firstOffset}`).sort()}`;
    }),
    epochEnds: await Array.fromAsync(new Set(batches.map((batch) => batch.leaderEpoch)), (epoch) =>
      endOfEpoch(cluster, partition, epoch),
    ),
    producers: producers
      .map((one) => ({ ...one, lastTimestamp: recorded(one.lastTimestamp) }))
      .sort((a, b) => a.producerId - b.producerId),
  };
}

/** Kafka drops the producers of old timestamps at its start, and Odradek some minutes later. */
async function unexpiredProducers(admin: Admin, partition: TopicPartition, nowMs: number) {
  const producers = unwrap((await admin.describeProducers([partition])).get(partition));
  return producers.filter(({ lastTimestamp }) => nowMs - lastTimestamp < PRODUCER_EXPIRATION_MS);
}

async function endOfEpoch(cluster: Cluster, leaderOf: TopicPartition, leaderEpoch: number) {
  const topics = [{ ...leaderOf, partitions: [{ partition: leaderOf.partition, leaderEpoch }] }];
  const response = await cluster.ask({ leaderOf }, OffsetForLeaderEpoch, { topics });
  const end = response.topics[0]?.partitions[0];
  return [leaderEpoch, end?.leaderEpoch, Number(end?.endOffset)];
}
