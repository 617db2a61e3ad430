// A partition that a flag names, beside those that there are.

import type { TopicView } from "@odradek/client";
import { Failure } from "../failure.ts";

/** Failure if the topic has none of this number. Undefined: none is named. */
export function checkPartition(
  { name, partitions: { length } }: Pick<TopicView, "name" | "partitions">,
  partition: number | undefined,
): void {
  if (partition === undefined || partition < length) return;
  throw new Failure(
    `Topic "${name}" has no partition ${partition}: it has ${length}, numbered from 0`,
  );
}
