// What a reactor looks up for the lag metrics and for `odradek top`, outside any request path.

import { type Clock, Fault, type PartitionRef } from "@odradek/base";
import type { ClientTotals } from "@odradek/network/counters/client_usage";
import { findRecordTime } from "@odradek/protocol/records/decoding/record_time";
import { Malformed } from "@odradek/protocol/wire/malformed";
import type { TieredPartitionStatus } from "@odradek/tiered/contract";
import type { LinkReport, MirrorService } from "../features/mirroring/service.ts";
import { isRemote } from "../replica/reading/fetch.ts";
import type { Partitions } from "../partitions/partitions.ts";
import { PartitionAccess } from "../partitions/serving/partition_access.ts";
import type { Replica } from "../replica/replica.ts";

export interface LogPosition extends PartitionRef {
  readonly offset: number;
}

export interface ReactorProbes {
  /**
   * For each position, the timestamp of the first committed record at or after it. Null if there is
   * none; undefined if this reactor has no current replica. No request goes to tiered storage:
   * the time of a remote record is estimated, or else that of the first local one.
   */
  recordTimes(positions: readonly LogPosition[]): Promise<(number | null | undefined)[]>;
  /** A client can have one entry for each listener. */
  clientTotals(): Promise<ClientTotals[]>;
  /** The tiered partitions that this reactor leads. */
  tieredPartitions(): Promise<TieredPartitionStatus[]>;
  mirrorReports(): Promise<LinkReport[]>;
}

/** The size of a read. The first batch is returned whole. */
const READ_BYTES = 1024;
/** Limits the search in a log that has only transaction markers and empty batches. */
const READS_MAX = 100;

export function reactorProbes(
  partitions: Partitions,
  serving: Pick<ReactorProbes, "clientTotals"> & {
    readonly mirrors?: Pick<MirrorService, "report">;
  },
  clock: Clock,
): ReactorProbes {
  const access = new PartitionAccess(partitions);
  const recordTime = async (partition: Replica, from: number) => {
    const offset = Math.max(from, partition.log.logStartOffset);
    const isLocal = !isRemote(partition.log, offset);
    if (!isLocal) {
      const estimate = await partitions.reader.remote.estimateTimestamp(partition, offset);
      if (estimate !== undefined) return estimate;
    }
    const result = await access.answer(partition, (one) => timeAt(one, offset));
    const time = "time" in result ? result.time : undefined;
    return isLocal ? time : (time ?? undefined);
  };
  return {
    clientTotals: () => serving.clientTotals(),
    tieredPartitions: async () => [...partitions.all()].flatMap(tieredStatus),
    mirrorReports: async () => (await serving.mirrors?.report()) ?? [],
    async recordTimes(positions) {
      const times: (number | null | undefined)[] = [];
      for (const { topicId, partition, offset } of positions) {
        const found = partitions.get(topicId, partition);
        times.push(found?.isHighWatermarkCurrent ? await recordTime(found, offset) : undefined);
        // Requests run between two reads.
        if (found !== undefined) await new Promise<void>((resolve) => clock.soon(resolve));
      }
      return times;
    },
  };
}

function tieredStatus({
  topic,
  partition,
  tiering,
  isNamedLeader,
}: Replica): TieredPartitionStatus[] {
  if (tiering === undefined || !isNamedLeader) return [];
  const status = tiering.status();
  return [{ ...status, topic, partition, isHalted: status.haltReason !== null }];
}

async function timeAt(partition: Replica, from: number): Promise<{ time?: number | null }> {
  const { log } = partition;
  let offset = from;
  for (let reads = 0; reads < READS_MAX && !partition.isGone; reads++) {
    const upTo = partition.highWatermark;
    offset = Math.max(offset, log.localStartOffset);
    if (offset >= upTo) return { time: null };
    const { lease } = await log.read({ offset, upTo, bytesMax: READ_BYTES, minOneBatch: true });
    if (lease === undefined) return { time: null };
    try {
      const found = findRecordTime(lease.bytes, offset);
      if ("timestamp" in found) return { time: found.timestamp };
      offset = found.nextOffset;
    } catch (error) {
      // Scrubbing and consumers report a corrupt batch. It must not take the replica offline here.
      if (error instanceof Malformed || error instanceof Fault) return {};
      throw error;
    } finally {
      lease.release();
    }
  }
  return {};
}
