// Reads the committed state of one key.

import { Fault } from "@odradek/client";
import { wrongArgument } from "@odradek/client/internal";
import { type Binary, toBinary, toBytes } from "../storage/row.ts";
import type { StorePartition } from "../storage/store_partition.ts";
import { keyInputOf, type PlannedSubtopology, type ExecutionPlan } from "./plan.ts";
import { OPERATOR, type Operator, type KeyedState } from "./state.ts";
import { valueContext } from "./state_serdes.ts";

export interface StateQuery<Result> {
  readonly subtopology: PlannedSubtopology;
  readonly key: Binary;
  read(stores: ReadonlyMap<Operator, StorePartition>): Promise<Result>;
}

/** Throws Fault "configuration" for an invalid key, or state that the topology does not use. */
export async function prepareQuery<K, Result>(
  plan: ExecutionPlan,
  state: KeyedState<K, unknown, Result>,
  key: K,
): Promise<StateQuery<Result>> {
  const operator = state?.[OPERATOR];
  if (operator === undefined) throw wrongArgument("state", state, "a declaration, such as store()");
  const subtopology = plan.subtopologies.find(({ operators }) => operators.includes(operator));
  if (subtopology === undefined) {
    const why = `topology "${plan.id}" does not use this declaration`;
    throw new Fault("configuration", `Cannot query "${state.name}": ${why}`);
  }
  const { name: topic, topic: serdes } = keyInputOf(subtopology);
  const content = await serdes.key.encode(key, { topic, isKey: true, headers: [] });
  if (typeof content !== "string" && !ArrayBuffer.isView(content)) {
    throw wrongArgument("key", key, `a key of topic "${topic}"`);
  }
  const stored = toBinary(content);
  return {
    subtopology,
    key: stored,
    read: (stores) =>
      operator.query(
        (stores.get(operator) as StorePartition).committedRows(stored),
        (codec, value) => codec.serde.decode(toBytes(value), valueContext(plan, codec)),
      ),
  };
}
