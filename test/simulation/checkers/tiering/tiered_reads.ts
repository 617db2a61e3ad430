// Clients cannot tell the tiers apart: no consumer is reset, and none misses a retained record.

import { BrokerRefused, type ConsumerRecord } from "@odradek/client";
import type { World } from "../../world/world.ts";
import type { RetainedRecord } from "./retained_records.ts";

const NAME = "tiered_reads";

/** `error` has ended a consumer whose position must still exist. */
export function checkNotReset(world: World, name: string, error: unknown): void {
  if (!(error instanceof BrokerRefused) || error.error !== "OFFSET_OUT_OF_RANGE") return;
  world.fail(NAME, `A consumer of ${name} was reset: ${error.message}`);
}

export function checkStart(
  world: World,
  name: string,
  { earliest, retained }: { readonly earliest: number; readonly retained: number },
): void {
  if (earliest <= retained) return;
  world.fail(NAME, `The earliest offset of ${name} is ${earliest}, but ${retained} must exist`);
}

/** `read` has a consumer's values by offset. */
export function checkRead(
  world: World,
  { name, read }: { readonly name: string; readonly read: ReadonlyMap<number, string> },
  expected: readonly Pick<RetainedRecord, "offset" | "value">[],
): void {
  const wrong = expected.find(({ offset, value }) => read.get(offset) !== value);
  if (wrong === undefined) return;
  const found = read.get(wrong.offset)?.trim() ?? "nothing";
  world.fail(
    NAME,
    `A consumer read ${found} at ${name} ${wrong.offset}, not ${wrong.value.trim()}`,
  );
}

export function textOf({ value }: Pick<ConsumerRecord, "value">): string {
  return Buffer.from(value ?? []).toString();
}

/** The records that a share group has received, each as a description. */
export class ShareDeliveries {
  readonly #world: World;
  readonly #delivered = new Set<string>();

  constructor(world: World) {
    this.#world = world;
  }

  add(record: string): void {
    this.#delivered.add(record);
  }

  hasAll(committed: readonly string[]): boolean {
    return committed.every((record) => this.#delivered.has(record));
  }

  check(committed: readonly string[]): void {
    const expected = new Set(committed);
    const [missed] = expected.difference(this.#delivered);
    const [aborted] = this.#delivered.difference(expected);
    if (missed) this.#world.fail(NAME, `The share group never received ${missed}`);
    if (aborted) this.#world.fail(NAME, `The share group received the uncommitted ${aborted}`);
  }
}
