// Checks what programs give to `seek`, `commitOffsets`, `pause` and `resume`.

import type { GroupOffset } from "@odradek/client/internal";
import { KafkaJSNonRetriableError } from "../errors/errors.ts";
import type { TopicPartitionOffset, TopicPartitionOffsetAndMetadata } from "../types/offsets.ts";
import type { PauseSelection } from "./paused_partitions.ts";

/** Throws KafkaJSNonRetriableError for what is no offset of a partition. */
function checkedPlace({ topic, partition, offset }: TopicPartitionOffset): number {
  if (!topic) throw new KafkaJSNonRetriableError(`Invalid topic ${topic}`);
  if (Number.isNaN(Number(partition))) {
    const what = `Invalid partition, expected a number received ${partition}`;
    throw new KafkaJSNonRetriableError(what);
  }
  const number = offset === null || `${offset}`.trim() === "" ? Number.NaN : Number(offset);
  if (Number.isSafeInteger(number)) return number;
  throw new KafkaJSNonRetriableError(`Invalid offset, expected a long received ${offset}`);
}

/** As `checkedPlace`. -1 and -2 mean the end and the beginning of the partition. */
export function soughtOffset(place: TopicPartitionOffset): number {
  const offset = checkedPlace(place);
  if (offset < -2) throw new KafkaJSNonRetriableError("Offset must not be a negative number");
  return offset;
}

/** Throws KafkaJSNonRetriableError for what cannot be committed. */
export function checkedOffsets(places: readonly TopicPartitionOffsetAndMetadata[]): GroupOffset[] {
  return places.map((place) => {
    const offset = checkedPlace(place);
    if (offset < 0) throw new KafkaJSNonRetriableError("Offset must not be a negative number");
    const { topic, partition, metadata = null } = place;
    if (metadata !== null && typeof metadata !== "string") {
      const what = `Invalid offset metadata, expected string or null, received ${metadata}`;
      throw new KafkaJSNonRetriableError(what);
    }
    const which = { topic, partition: Number(partition), offset };
    return metadata === null ? which : { ...which, metadata };
  });
}

/** Throws KafkaJSNonRetriableError for what selects no partitions. `what`: "pause" or "resume". */
export function checkedSelection(
  selections: readonly PauseSelection[],
  what: "pause" | "resume",
): readonly PauseSelection[] {
  for (const selection of selections) {
    if (!selection?.topic) {
      throw new KafkaJSNonRetriableError(`Invalid topic ${selection?.topic || selection}`);
    }
    const { partitions } = selection;
    const areValid =
      Array.isArray(partitions) && partitions.every((one) => !Number.isNaN(Number(one)));
    if (partitions === undefined || areValid) continue;
    const wanted = `Array of valid partitions required to ${what} specific partitions`;
    throw new KafkaJSNonRetriableError(`${wanted} instead of ${partitions}`);
  }
  return selections;
}
