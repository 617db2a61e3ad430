// Checks exactly-once processing: at read_committed, each input has either its two outputs or one
// dead letter, and the outputs of a key are in the order of its inputs.

import type { ConsumerRecord } from "@odradek/client";
import type { Output } from "../../client/topics.ts";
import type { World } from "../../world/world.ts";
import { idOf, type InputRecord } from "./write_history.ts";

export interface CommittedRecords {
  readonly inputs: readonly InputRecord[];
  readonly outputs: readonly ConsumerRecord<string, Output>[];
  readonly deadLetters: readonly InputRecord[];
}

export function checkOutputs(world: World, records: CommittedRecords): void {
  const { inputs, outputs, deadLetters } = records;
  const dead = new Set(deadLetters.map(idOf));
  const outputsById = Map.groupBy(outputs, idOf);
  const offsets = new Map(inputs.map((record) => [idOf(record), record.offset]));
  for (const id of outputsById.keys()) {
    world.expect(offsets.has(id), "arguments", () => `An output has the unknown id ${id}`);
  }
  for (const id of offsets.keys()) {
    const parts = (outputsById.get(id) ?? []).map(({ value }) => value?.part);
    const expected = dead.has(id) ? [] : [0, 1];
    const message = `Record ${id} has the outputs [${parts}] instead of [${expected}]`;
    const checker = parts.length < expected.length ? "loss" : "duplicates";
    world.expect(`${parts}` === `${expected}`, checker, () => message);
  }
  const lastByKey = new Map<string | null, number>();
  for (const output of outputs) {
    const offset = offsets.get(idOf(output)) ?? 0;
    const isInOrder = offset >= (lastByKey.get(output.key) ?? 0);
    world.expect(isInOrder, "order", () => `The output of record ${idOf(output)} is out of order`);
    lastByKey.set(output.key, offset);
  }
}
