// Reads the committed batches of a range of offsets. Unlike a consumer, it keeps producer ids and
// markers, and fails if it cannot read the whole range.

import { safeInteger, type TopicPartition } from "@odradek/base";
import { BrokerRefused, unwrap } from "@odradek/client";
import { visibleBatches } from "@odradek/client/consumer/committed";
import { fetchDraft, fetchedOf } from "@odradek/client/consumer/fetch_request";
import { throwIfRefused } from "@odradek/client/refused";
import { Fetch } from "@odradek/protocol/messages/fetch";
import { type Batch, readBatches } from "@odradek/protocol/records/batch";
import type { OperationContext } from "../../operation.ts";
import { persist } from "../../restore/requests.ts";
import { placeName } from "../../texts.ts";
import type { RecordSpan } from "./difference.ts";

interface Position extends TopicPartition {
  readonly offset: number;
}

const FETCH_BYTES = 2 ** 20;

/** Yields markers too. */
export async function* committedBatches(
  context: OperationContext,
  topic: string,
  { partition, from, to }: RecordSpan,
): AsyncGenerator<Batch> {
  for (let offset = from; offset < to;) {
    const { batches, aborted } = await fetchAt(context, { topic, partition, offset }, FETCH_BYTES);
    const visible = new Set(visibleBatches(batches, aborted));
    for (const batch of batches) {
      if (batch.baseOffset < to && (batch.isControl || visible.has(batch))) yield batch;
      offset = batch.nextOffset;
    }
  }
}

/** The first offset of the aborted transactions that span an offset. Waits for open ones to end. */
export async function firstAbortedOffset(
  context: OperationContext,
  position: Position,
): Promise<number> {
  const { aborted } = await fetchAt(context, position, 0);
  return Math.min(position.offset, ...aborted.map(({ firstOffset }) => safeInteger(firstOffset)));
}

/** Returns at least one batch, unless `bytes` is 0 and the last stable offset is the position. */
function fetchAt(context: OperationContext, position: Position, bytes: number) {
  const { cluster } = context;
  const limits = {
    maxWaitMs: 500,
    minBytes: Math.min(1, bytes),
    maxBytes: bytes + 1,
    partitionBytesMax: bytes + 1,
  };
  return persist(context, async () => {
    await cluster.partition(position);
    const { view } = cluster;
    const request = fetchDraft([position], view, { ...limits, isolationLevel: "read_committed" });
    const response = await cluster.ask({ leaderOf: position }, Fetch, request);
    throwIfRefused(response.errorCode);
    const fetched = unwrap(
      fetchedOf(response, position, view) ?? new BrokerRefused("REQUEST_TIMED_OUT"),
    );
    throwIfRefused(fetched.errorCode);
    const batches = [...readBatches(Uint8Array.from(fetched.records ?? []))];
    const where = `offset ${position.offset} of ${placeName(position)}`;
    if (!batches.every((batch) => batch.isCrcValid())) {
      throw new BrokerRefused("CORRUPT_MESSAGE", `A batch from ${where} on fails its checksum`);
    }
    if (
      batches.length === 0 &&
      (bytes > 0 || safeInteger(fetched.lastStableOffset) !== position.offset)
    ) {
      throw new BrokerRefused(
        "OFFSET_NOT_AVAILABLE",
        `Cannot read ${where}: a transaction may be open`,
      );
    }
    return { batches, aborted: fetched.abortedTransactions ?? [] };
  });
}
