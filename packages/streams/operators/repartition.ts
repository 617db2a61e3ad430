// An internal topic that moves records to the task of their new key.

import { type Topic, type TopicSerdes, topic } from "@odradek/client";
import { checkArgument, checkFields, integerFrom, NAME, optional, SERDE } from "./arguments.ts";

export interface RepartitionOptions<K, V, KeyInput = K, ValueInput = V>
  extends TopicSerdes<K, V, KeyInput, ValueInput> {
  /** Default: as many as the topics it is joined with, or else as the largest input. */
  readonly partitions?: number;
}

/** Declares a topic that the application creates, and trims once its records are processed. */
export function repartition<K = string, V = Uint8Array, KeyInput = K, ValueInput = V>(
  name: string,
  options: RepartitionOptions<K, V, KeyInput, ValueInput> = {},
): Topic<K, V, KeyInput, ValueInput> {
  checkArgument("repartition name", name, NAME);
  checkFields("repartition()", options, {
    key: optional(SERDE),
    value: optional(SERDE),
    partitions: optional(integerFrom(1)),
  });
  const { partitions, ...serdes } = options;
  return Object.assign(topic(name, serdes), { repartition: { partitions } });
}
