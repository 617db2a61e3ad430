// The latest value per key of a topic, partitioned like the streams that look it up.

import { type InputHandler, OPERATOR, type KeyedState } from "../engine/state.ts";
import { NEVER, onlyRowOf } from "../storage/row.ts";
import { checkArgument, TOPIC } from "./arguments.ts";
import { type InputTopic, packRecord, unpackRecord } from "./stored_record.ts";

export interface TableHandle<V> {
  readonly get: () => V | undefined;
}

export interface LocalTable<K, V> extends KeyedState<K, TableHandle<V>, V | undefined> {
  readonly topic: InputTopic<K, V>;
}

/**
 * Declares a table, which makes its topic an input. Using it in a handler is a stream-table join.
 * Unlike with `kafka.table`, an instance holds only the partitions of its tasks.
 */
export function localTable<K, V>(topic: InputTopic<K, V>): LocalTable<K, V> {
  checkArgument("topic", topic, TOPIC);
  const handle: InputHandler["handle"] = (step, raw) => {
    if (step.key === null) return step.drop(operator, "null_key");
    const entry = { value: packRecord(raw), timestamp: step.timestamp, due: NEVER, fires: false };
    step.storeOf(operator).write(onlyRowOf(step.key), raw.value === null ? undefined : entry);
  };
  const operator: LocalTable<K, V>[typeof OPERATOR] = {
    name: topic.name,
    kind: "table",
    clock: "none",
    source: { topic, handle },
    bind: (step) => ({
      get() {
        const entry =
          step.key === null ? undefined : step.storeOf(operator).get(onlyRowOf(step.key));
        return entry && step.decode(...unpackRecord(topic, entry.value));
      },
    }),
    query: async ([row], decode) => row && (await decode(...unpackRecord(topic, row.entry.value))),
  };
  return { name: topic.name, key: topic.key, topic, [OPERATOR]: operator };
}
