// Measures writes to lists and maps of two sizes, and the size of SQLite's file.

import { statSync } from "node:fs";
import { join } from "node:path";
import { text, topic } from "@odradek/client";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { listStore, mapStore, testDriver, topology } from "@odradek/streams";
import { NEVER, onlyRowOf } from "@odradek/streams/storage/row";
import { StateDatabase } from "@odradek/streams/storage/sqlite";
import { StorePartition } from "@odradek/streams/storage/store_partition";
import { forPrecision, Verdicts } from "../harness/verdicts.ts";

const verdicts = new Verdicts();
const RECORDS_PER_ROUND = 100;
const VALUE_BYTES = forPrecision(10_000_000);

function cpuMicros(): number {
  const { user, system } = process.cpuUsage();
  return user + system;
}

/** Each record has its own commit. Additions and removals alternate, so the sizes stay. */
async function measureWrites(kind: "list" | "map"): Promise<void> {
  const input = topic("in", { value: text });
  const states = { list: listStore<number>("list"), map: mapStore<number>("map") };
  const counts = new Map<unknown, number>();
  const driver = testDriver(
    topology("cost").on(input, states, ({ key, value }, { state: { list, map } }) => {
      const next = counts.get(key) ?? 0;
      if (value === "remove")
        return kind === "list" ? list.shift() : map.delete(`${next - map.size()}`);
      const end = next + (value === "fill" ? Number(key) : 1);
      for (let n = next; n < end; n++) void (kind === "list" ? list.push(n) : map.set(`${n}`, n));
      return counts.set(key, end);
    }),
  );
  const sizes = ["1000", `${forPrecision(100_000)}`];
  for (const key of sizes) await driver.send(input, { key, value: "fill" });
  const cases = ["add", "remove"].flatMap((value) =>
    sizes.map((key) => ({ key, value, costs: [] as number[] })),
  );
  for (let round = 0; round < forPrecision(80); round++) {
    for (const { key, value, costs } of cases) {
      const began = cpuMicros();
      for (let i = 0; i < RECORDS_PER_ROUND; i++) await driver.send(input, { key, value });
      costs.push((cpuMicros() - began) / RECORDS_PER_ROUND);
    }
  }
  const medians = cases.map(({ costs }) => costs.sort((a, b) => a - b)[costs.length >> 1] ?? 0);
  const seen = cases.map(({ key, value }, i) => `${value} at ${key}: ${medians[i]?.toFixed(1)}`);
  const [small = 0, large = 0] = medians;
  const ratioMax = kind === "list" ? 1.25 : 2;
  verdicts.target(`${kind}, CPU µs per record`, large <= ratioMax * small, seen.join(", "));
}

function measureFile(folder: string, valueBytes: number): void {
  const path = join(folder, `${valueBytes}.sqlite`);
  const count = Math.min(50_000, Math.floor(VALUE_BYTES / valueBytes));
  const writeAll = (value: string | undefined): number => {
    const database = new StateDatabase(path, () => undefined);
    const store = new StorePartition(database.open("a"));
    const entry =
      value === undefined ? undefined : { value, timestamp: 0, due: NEVER, fires: false };
    for (let i = 0; i < count; i++) {
      store.restore({ ...onlyRowOf(`key-${(i * 7919) % count}`), entry });
      if (i % 2000 === 0) store.flush();
    }
    store.flush();
    database.shrink();
    database.close();
    return statSync(path).size / (count * valueBytes);
  };
  const [full, empty] = [writeAll("x".repeat(valueBytes)), writeAll(undefined)];
  const seen = `${full.toFixed(2)} times the values, ${empty.toFixed(2)} after their deletion`;
  verdicts.add(`SQLite with values of ${valueBytes} bytes`, full <= 1.5 && empty < 0.1, seen);
}

await measureWrites("list");
await measureWrites("map");
await inTemporaryDirectory((folder) => {
  for (const valueBytes of [128, 520, 1000, 1100, 1400, 2100, 2300, 2950, 6200])
    measureFile(folder, valueBytes);
  return Promise.resolve();
});
process.exit(verdicts.end());
