// An internal topic that moves records to the task of their new key.

import { type Topic, type TopicSerdes, topic } from "@odradek/client";
import {
  arrayOf,
  checkArgument,
  checkFields,
  integerFrom,
  NAME,
  optional,
  SERDE,
} from "./arguments.ts";

export interface RepartitionOptions<K, V, KeyInput = K, ValueInput = V>
  extends TopicSerdes<K, V, KeyInput, ValueInput> {
  /** Default: as many as the topics it is joined with, or else as the largest input. */
  readonly partitions?: number;
  /**
   * The names of the windows, joins and timers whose delayed results it carries. The stream time
   * of its readers then waits for those results.
   */
  readonly from?: readonly string[];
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
    from: optional(arrayOf(NAME)),
  });
  const { partitions, from = [], ...serdes } = options;
  return Object.assign(topic(name, serdes), { repartition: { partitions, from } });
}
