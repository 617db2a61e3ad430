// Maps the properties of Kafka's producer to settings of the client.

import { systemRandom } from "@odradek/base";
import type { PartitionChoice, ProducerSettings, TopicView } from "@odradek/client";
import { Failure } from "../failure.ts";
import { type ClientProperties, parseProperties, withoutUndefined } from "./parse.ts";

type Properties = ClientProperties<"producer">;

/** Kafka's default `batch.size`. */
const STICKY_BYTES = 16_384;

/** Throws Failure for a property that cannot be honoured. */
export function producerSettings(
  given: ReadonlyMap<string, string>,
  defaults: { readonly lingerMs: number; readonly hasTransactions?: boolean },
): ProducerSettings {
  const properties = parseProperties("producer", given);
  const { acks = -1, "transactional.id": transactionalId } = properties;
  if (transactionalId !== undefined && defaults.hasTransactions !== true) {
    throw new Failure("This command does not use transactions: remove transactional.id");
  }
  return withoutUndefined({
    acks,
    idempotent: isIdempotent(properties),
    compression: properties["compression.type"] ?? "none",
    lingerMs: properties["linger.ms"] ?? defaults.lingerMs,
    deliveryTimeoutMs: properties["delivery.timeout.ms"],
    topicTimeoutMs: properties["max.block.ms"],
    batchBytesMax: properties["batch.size"],
    bufferBytesMax: properties["buffer.memory"],
    requestBytesMax: properties["max.request.size"],
    partitioner: partitionerOf(properties),
    transactionalId,
    transactionTimeoutMs: properties["transaction.timeout.ms"],
  });
}

function isIdempotent({ acks = -1, retries, "enable.idempotence": wanted }: Properties): boolean {
  if (wanted === true && acks !== -1) {
    throw new Failure(`enable.idempotence=true needs acks=all, but acks is ${acks}`);
  }
  const idempotent = wanted ?? acks === -1;
  if (retries === 0 && !idempotent && acks !== 0) {
    const remedy = "remove it, or use acks=all with idempotence, which writes no duplicates";
    throw new Failure(`retries=0 is not supported, since commands always retry: ${remedy}`);
  }
  return idempotent;
}

function partitionerOf(properties: Properties): PartitionChoice | undefined {
  if (properties["partitioner.class"] === "round-robin") {
    let count = 0;
    return (_, topic) => availablePartition(topic, count++);
  }
  if (properties["partitioner.ignore.keys"] !== true) return undefined;
  const stickyBytes = Math.max(1, properties["batch.size"] ?? STICKY_BYTES);
  const first = systemRandom.below(2 ** 30);
  let bytes = 0;
  return ({ value }, topic, key) => {
    const turn = first + Math.floor(bytes / stickyBytes);
    bytes += 1 + (key?.length ?? 0) + (value instanceof Uint8Array ? value.length : 0);
    return availablePartition(topic, turn);
  };
}

/** Cycles through the partitions that have a leader, or through all if none has. */
function availablePartition({ partitions }: TopicView, turn: number): number | undefined {
  const online = partitions.filter(({ leader }) => leader !== undefined);
  const candidates = online.length > 0 ? online : partitions;
  return candidates[turn % candidates.length]?.partition;
}
