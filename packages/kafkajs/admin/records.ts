// Deletes the oldest messages of partitions.

import { BrokerRefused, deleteRecords } from "@odradek/client/internal";
import { afterRetries } from "../connection/retrying.ts";
import { KafkaJSDeleteTopicRecordsError } from "../errors/admin_errors.ts";
import {
  KafkaJSBrokerNotFound,
  type KafkaJSError,
  KafkaJSNonRetriableError,
} from "../errors/errors.ts";
import { protocolError } from "../errors/protocol_errors.ts";
import type { SeekEntry } from "../types/admin/admin.ts";
import type { AdminCalls, AdminOptions } from "./admin_calls.ts";
import { check } from "./checks.ts";
import { fetchTopicOffsets } from "./topic_offsets.ts";

type RefusedPartition = SeekEntry & { readonly error: KafkaJSError };

/** As an offset, it stands for the end of the partition. */
const END = -1;
const TOO_LOW =
  "The requested offset is before the earliest offset maintained on the partition - no records " +
  "will be deleted from this partition";

/** Nothing is deleted if one of the partitions does not exist. */
export async function deleteTopicRecords(
  calls: AdminCalls,
  { topic, partitions }: AdminOptions<"deleteTopicRecords">,
): Promise<void> {
  check(typeof topic === "string" && topic !== "", `Invalid topic "${topic}"`);
  check(partitions?.length, "Invalid partitions");
  await checkBounds(calls, topic, partitions);
  const cuts = partitions.map(({ partition, offset }) => ({
    topic,
    partition: Number(partition),
    offset: Number(offset),
  }));
  const outcomes = await calls.callPatient((cluster) => deleteRecords(cluster, cuts));
  const refused = cuts.flatMap((cut, i): RefusedPartition[] => {
    const outcome = outcomes.get(cut);
    if (!(outcome instanceof BrokerRefused)) return [];
    return [{ ...(partitions[i] as SeekEntry), error: protocolError(outcome.code) }];
  });
  if (refused.length === 0) return;
  const error = new KafkaJSDeleteTopicRecordsError({ topic, partitions: refused });
  throw error.retriable
    ? afterRetries(error, calls.session.retry)
    : new KafkaJSNonRetriableError(error, { cause: error });
}

async function checkBounds(
  calls: AdminCalls,
  topic: string,
  partitions: readonly SeekEntry[],
): Promise<void> {
  const bounds = new Map(
    (await fetchTopicOffsets(calls, topic)).map(({ partition, low }) => [partition, Number(low)]),
  );
  const missing: RefusedPartition[] = [];
  for (const { partition, offset } of partitions) {
    const low = bounds.get(Number(partition));
    if (low === undefined) {
      const what = "Could not find the leader for the partition";
      const error = new KafkaJSBrokerNotFound(what, { retriable: false });
      missing.push({ partition, offset, error });
    } else if (Number(offset) < low && Number(offset) !== END) {
      calls.logger.warn(TOO_LOW, { topic, partition, offset });
    }
  }
  if (missing.length > 0) throw new KafkaJSDeleteTopicRecordsError({ topic, partitions: missing });
}
