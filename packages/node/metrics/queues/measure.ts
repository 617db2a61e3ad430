// Counts the jobs of the share groups that this broker coordinates. A queue's topics and groups are
// spread over the cluster, so it uses a client, as `odradek queues` does.

import { reason, systemClock } from "@odradek/base";
import { runAtMost } from "@odradek/base/async/at_most";
import { topicTiering } from "@odradek/metadata";
import type { RareLines } from "@odradek/network";
import { fetchLocalRecordTimes } from "@odradek/operations/groups/fetch_times";
import type { Position } from "@odradek/operations/groups/record_times";
import { type QueueStatus, readQueue } from "@odradek/operations/queues/status";
import { brokerClient, type LookupContext } from "../groups/log_lookups.ts";

const QUEUES_IN_FLIGHT_MAX = 4;
/** No queue is read after this time, so that the results of the others stay recent. */
const MEASURE_MS_MAX = 30_000;
const TIMESTAMP_BYTES_MAX = 1024 * 1024;

/** Omits the queues whose groups cannot be described. */
export async function measureQueues(
  context: LookupContext,
  groupIds: readonly string[],
  lines: Pick<RareLines, "warn">,
): Promise<QueueStatus[]> {
  const { node, broker, logger } = context;
  await using cluster = await brokerClient(context, { includesSelf: true });
  if (cluster === undefined) return [];
  const readTimes = (positions: readonly Position[]) =>
    fetchLocalRecordTimes(cluster, positions, {
      bytesMax: TIMESTAMP_BYTES_MAX,
      isTiered: (topic) => topicTiering(broker.image, topic, node.config) !== undefined,
    });
  const deadlineMs = systemClock.monotonic() + MEASURE_MS_MAX;
  const all: QueueStatus[] = [];
  const reads = groupIds.map((groupId) => async () => {
    try {
      if (systemClock.monotonic() > deadlineMs) throw new Error("other queues took too long");
      const status = await readQueue(cluster, groupId, { readTimes });
      for (const problem of status.problems) {
        if (status.isReadable) logger.debug(problem);
        else lines.warn("queue", problem);
      }
      all.push(status);
    } catch (error) {
      lines.warn("queue", `Cannot read queue ${groupId}: ${reason(error)}`);
    }
  });
  await runAtMost(QUEUES_IN_FLIGHT_MAX, reads);
  return all;
}
