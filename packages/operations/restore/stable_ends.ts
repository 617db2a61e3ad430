// Waits until a backup would have every record of a topic whose producers are paused. Records above
// the high watermark may have been acknowledged with acks=1, and an open transaction may commit.

import { sleep } from "@odradek/base";
import { BrokerRefused, type Cluster, OFFSET_TIMES } from "@odradek/client";
import { throwIfRefused } from "@odradek/client/refused";
import { ListOffsets } from "@odradek/protocol/messages/list_offsets";
import { type OperationContext, OperationFailed } from "../operation.ts";

/** With this replica id, Kafka responds with the log end offset. */
const LOG_END = { replicaId: -2, isolationLevel: 0 };
const LAST_STABLE = { replicaId: -1, isolationLevel: 1 };
/** Longer than the default `transaction.timeout.ms`. */
const WAIT_MS_MAX = 90_000;
const POLL_MS = 500;

/** Returns the end offsets by partition. Throws OperationFailed if they do not become stable. */
export async function stableEnds(
  { cluster, signal }: OperationContext,
  name: string,
): Promise<bigint[]> {
  const deadlineMs = cluster.clock.monotonic() + WAIT_MS_MAX;
  for (;;) {
    const stable = await cluster.persist(() => readEnds(cluster, name, LAST_STABLE));
    const ends = await cluster.persist(() => readEnds(cluster, name, LOG_END));
    const partition = ends.findIndex((offset, i) => offset !== stable[i]);
    if (partition < 0) return ends;
    if (cluster.clock.monotonic() > deadlineMs) {
      throw new OperationFailed(
        `Partition ${name}-${partition} has records that are not committed, so nothing was ` +
          "replaced. Start its replicas and end its open transactions, or add --discard-writes",
      );
    }
    await sleep(cluster.clock, POLL_MS, signal);
  }
}

async function readEnds(cluster: Cluster, name: string, as: typeof LOG_END): Promise<bigint[]> {
  cluster.invalidate();
  const { partitions: all } = await cluster.topic(name);
  const ends: bigint[] = [];
  const timestamp = BigInt(OFFSET_TIMES.latest);
  for (const [node, led] of Map.groupBy(all, ({ leader }) => leader)) {
    if (node === undefined) throw new BrokerRefused("LEADER_NOT_AVAILABLE");
    const partitions = led.map(({ partition }) => ({ partitionIndex: partition, timestamp }));
    const request = { ...as, topics: [{ name, partitions }] };
    const { topics } = await cluster.ask({ node }, ListOffsets, request);
    for (const { partitionIndex, errorCode, offset } of topics.flatMap((one) => one.partitions)) {
      throwIfRefused(errorCode);
      ends[partitionIndex] = offset;
    }
  }
  return ends;
}
