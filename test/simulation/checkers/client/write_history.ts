// Compares what the writers sent with the input topic: each acknowledged record is there once,
// unchanged, and in the order of its key.

import type { ConsumerRecord, TopicTable } from "@odradek/client";
import type { Input } from "../../client/topics.ts";
import type { World } from "../../world/world.ts";

export type InputRecord = ConsumerRecord<string, Input>;

export function idOf({ value }: InputRecord): number {
  return value?.id ?? 0;
}

export class WriteHistory {
  readonly #world: World;
  /** The key of each record, by id. */
  readonly #keys = new Map<number, string>();
  readonly #acknowledged = new Set<number>();

  constructor(world: World) {
    this.#world = world;
  }

  get acknowledged(): number {
    return this.#acknowledged.size;
  }

  /** Returns the id for a new record. */
  add(key: string): number {
    const id = this.#keys.size + 1;
    this.#keys.set(id, key);
    return id;
  }

  acknowledge(ids: readonly number[]): void {
    for (const id of ids) this.#acknowledged.add(id);
  }

  /** The id of the last acknowledged record of each key. */
  lastAcknowledged(): Map<string, number> {
    const acknowledged = [...this.#keys].filter(([id]) => this.#acknowledged.has(id));
    return new Map(acknowledged.map(([id, key]) => [key, id]));
  }

  /** A send that failed may still be written later, so its record may replace a newer one. */
  expectInTable(expected: ReadonlyMap<string, number>, table: TopicTable<string, Input>): void {
    for (const [key, id] of expected) {
      const found = table.get(key)?.id;
      const holds = found !== undefined && (found >= id || !this.#acknowledged.has(found));
      this.#world.expect(holds, "table", () => `Key ${key} has record ${found}, not ${id}`);
    }
  }

  checkTable(inputs: readonly InputRecord[], entries: ReadonlyMap<string, Input>): void {
    const last = new Map(inputs.map((record) => [record.key ?? "", idOf(record)]));
    for (const key of new Set([...last.keys(), ...entries.keys()])) {
      const [found, id] = [entries.get(key)?.id, last.get(key)];
      this.#world.expect(found === id, "table", () => `Key ${key} has record ${found}, not ${id}`);
    }
  }

  check(inputs: readonly InputRecord[]): void {
    const world = this.#world;
    const found = new Set<number>();
    const lastByKey = new Map<string | null, number>();
    for (const record of inputs) {
      const id = idOf(record);
      const header = Buffer.from(record.headers[0]?.value ?? []).toString();
      const isIntact = this.#keys.get(id) === record.key && header === `${id}`;
      const where = `${record.topic}-${record.partition} at offset ${record.offset}`;
      world.expect(isIntact, "arguments", () => `${where} has changes made after its send`);
      world.expect(!found.has(id), "duplicates", () => `Record ${id} was written twice`);
      found.add(id);
      if (!this.#acknowledged.has(id)) continue;
      const last = lastByKey.get(record.key) ?? 0;
      world.expect(id > last, "order", () => `Record ${id} was written after record ${last}`);
      lastByKey.set(record.key, id);
    }
    for (const id of this.#acknowledged) {
      world.expect(found.has(id), "loss", () => `Record ${id} was acknowledged but not written`);
    }
  }
}
