// A store partition, its database and its changelog format.

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { seededRandom } from "@odradek/base";
import type { Content } from "@odradek/client";
import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { checksumOf } from "./checksum.ts";
import {
  compareDue,
  compareIds,
  decodeChange,
  encodeChange,
  NEVER,
  onlyRowOf,
  type StateRow,
  toBinary,
} from "./row.ts";
import { DamagedDatabase, StateDatabase } from "./sqlite.ts";
import { StorePartition } from "./store_partition.ts";

const test = suite("StorePartition");

const KEYS = ["", "a", "a\0b", "\xff"];
const ignore = (): void => undefined;
const sumOf = (rows: StateRow[]): number =>
  rows.reduce((sum, row) => (sum + checksumOf(row, row.entry)) | 0, 0);

/** Applies random operations to a store, and to four lists that stand for its stages. */
function compareWithModel(store: StorePartition, seed: number): void {
  const { below } = seededRandom(seed);
  let [current, kept, committed]: [StateRow[], StateRow[], StateRow[]] = [[], [], []];
  let inFlight: StateRow[] | undefined;
  for (let i = 0; i < 1500; i++) {
    const id = { key: KEYS[below(KEYS.length)] ?? "", time: below(4), sequence: below(2) };
    const choice = below(20);
    if (choice < 10) {
      const entry = {
        value: (KEYS[below(KEYS.length)] ?? "").repeat([1, 900, 2000][below(3)] ?? 1),
        timestamp: i,
        due: below(20) || NEVER,
        fires: i % 2 === 0,
      };
      store.write(id, choice < 7 ? entry : undefined);
      current = current
        .filter((row) => compareIds(row, id) !== 0)
        .concat(choice < 7 ? { ...id, entry } : []);
    } else if (choice < 13) {
      for (const write of store.journal.splice(0)) store.keep(write);
      kept = current;
    } else if (choice < 14) {
      for (const write of store.journal.splice(0).reverse()) store.undo(write);
      current = kept;
    } else if (choice < 17) {
      if (inFlight === undefined) store.beginCommit();
      else store.endCommit();
      [committed, inFlight] = inFlight === undefined ? [committed, kept] : [inFlight, undefined];
    } else if (choice < 18) {
      for (const write of store.journal.splice(0).reverse()) store.undo(write);
      store.rollBack();
      [current, kept, inFlight] = [committed, committed, undefined];
    } else if (choice < 19 || i < 500) store.flush();
    else store.evict();
    const ofKey = (rows: StateRow[]): StateRow[] =>
      rows.filter(({ key }) => key === id.key).sort(compareIds);
    assert.equal(
      store.firstDue(10),
      current.filter(({ entry }) => entry.due <= 10).sort(compareDue)[0],
    );
    const following = ofKey(current).filter((row) => compareIds(row, id) >= 0);
    assert.equal(store.rangeFrom(id, NEVER, 2), following.slice(0, 2));
    assert.equal(
      store.range(id.key, 1, 2),
      ofKey(current).filter(({ time }) => time % 3 > 0),
    );
    assert.equal(store.committedRows(id.key), ofKey(committed));
    assert.is(store.checkpoint.checksum, sumOf(committed));
    if (inFlight !== undefined) assert.is(store.nextChecksum, sumOf(inFlight));
  }
}

test("it behaves like its model, in memory and on SQLite", () => {
  const database = new StateDatabase(":memory:", ignore);
  compareWithModel(new StorePartition(), 1);
  compareWithModel(new StorePartition(database.open("a")), 2);
  database.close();
});

test("due rows come from the disk in order, a page at a time", () => {
  const database = new StateDatabase(":memory:", ignore);
  const store = new StorePartition(database.open("a"));
  const rows = Array.from({ length: 700 }, (_, i) => ({
    ...onlyRowOf(`${i}`),
    entry: { value: "", timestamp: 0, due: i % 2, fires: true },
  }));
  for (const row of rows) store.restore(row);
  const fullBytes = store.memoryBytes;
  store.evict();
  store.firstDue(1);
  assert.ok(store.memoryBytes < fullBytes / 2);
  for (const row of rows.sort(compareDue)) {
    assert.equal(store.firstDue(1), row);
    store.write(row, undefined);
  }
  assert.is(store.firstDue(1), undefined);
  database.close();
});

test("the rows of a large key stay in order", () => {
  const store = new StorePartition();
  const entry = { value: "", timestamp: 0, due: NEVER, fires: false };
  const times = Array.from({ length: 2000 }, (_, i) => (i * 7919) % 2000);
  const isKept = (time: number): boolean => time % 900 > 600;
  for (const time of times) store.restore({ key: "k", time, sequence: 0, entry });
  for (const time of times.filter((one) => !isKept(one))) {
    store.restore({ key: "k", time, sequence: 0, entry: undefined });
  }
  const expected = times.filter((time) => isKept(time) && time >= 700).sort((a, b) => a - b);
  assert.equal(
    store.range("k", 700, NEVER).map(({ time }) => time),
    expected,
  );
});

test("a database keeps only committed rows, and reports a second user or damage", () => {
  const folder = mkdtempSync(join(tmpdir(), "odradek-streams-"));
  const open = (): StateDatabase => new StateDatabase(join(folder, "a.sqlite"), ignore);
  try {
    const first = open();
    const store = new StorePartition(first.open("a"));
    for (const time of [5, 9]) {
      store.endCommit();
      store.setTime(time);
      store.beginCommit();
    }
    store.checkpoint.offset = 7;
    store.flush();
    first.close();
    const second = open();
    assert.throws(open, /its own stateDirectory/);
    const { streamTime, checkpoint } = new StorePartition(second.open("a"));
    assert.equal([streamTime, checkpoint.offset], [5, 7]);
    second.drop("a");
    assert.equal(second.names, []);
    second.close();
    writeFileSync(join(folder, "a.sqlite"), "x".repeat(5000));
    assert.throws(open, /not a database/);
    open().close();
  } finally {
    rmSync(folder, { recursive: true });
  }
});

test("a damaged index entry hides no row from a read, and the verification finds it", () => {
  const folder = mkdtempSync(join(tmpdir(), "odradek-streams-"));
  const path = join(folder, "a.sqlite");
  const entry = { value: "", timestamp: 0, due: 5, fires: false };
  const rows = Array.from({ length: 600 }, (_, i) => ({ ...onlyRowOf(`key${1000 + i}`), entry }));
  const isIntact = (bytes: Buffer, read: (database: StateDatabase) => unknown): boolean => {
    writeFileSync(path, bytes);
    const database = new StateDatabase(path, ignore);
    try {
      read(database);
      return true;
    } catch (error) {
      if (error instanceof DamagedDatabase) return false;
      throw error;
    } finally {
      database.close();
    }
  };
  const verify = (database: StateDatabase): unknown => [...database.verify()];
  const lookUp = (database: StateDatabase): void => {
    const disk = database.open("a");
    for (const row of rows) assert.equal(disk.get(row), entry);
    for (const key of ["", "key1300a", "z"]) assert.is(disk.get(onlyRowOf(key)), undefined);
  };
  const readRanges = (database: StateDatabase): void => {
    const disk = database.open("a");
    for (const row of rows) assert.is(disk.range(row, row.time + 1, NEVER).length, 1);
  };
  const readDue = (database: StateDatabase): void => {
    const disk = database.open("a");
    for (const [i, { key }] of rows.entries())
      assert.is(disk.dueAfter(rows[i - 1], 1)[0]?.key, key);
  };
  const reads = [lookUp, readRanges, readDue];
  try {
    isIntact(Buffer.alloc(0), (database) => {
      const disk = database.open("a");
      disk.write(rows, disk.checkpoint);
      // This removes the stale copies of keys.
      database.use((sql) => sql.exec("PRAGMA secure_delete = ON; VACUUM"));
    });
    const intact = readFileSync(path);
    assert.ok([verify, ...reads].every((read) => isIntact(intact, read)));
    const copies = [...intact.toString("latin1").matchAll(/key1590/g)];
    assert.is(copies.length, 3);
    for (const letter of "az") {
      const damaged = copies.map(({ index }) => Buffer.from(intact).fill(letter, index, index + 1));
      assert.ok(damaged.every((bytes) => !isIntact(bytes, verify)));
      const counts = reads.map((read) => damaged.filter((bytes) => !isIntact(bytes, read)).length);
      // A range also compares its neighbours with their rows.
      assert.equal(counts, [1, 2, 1]);
    }
  } finally {
    rmSync(folder, { recursive: true });
  }
});

test("a changelog record round-trips, and a foreign or newer one is recognized", async () => {
  const bytesOf = (content: Content = null) => (content === null ? null : Buffer.from(content));
  const decode = ({ key, value }: { key?: Content; value: Content }) =>
    decodeChange({ topic: "t", key: bytesOf(key), value: bytesOf(value) });
  const binary = fc.oneof(fc.uint8Array().map(toBinary), fc.constantFrom("a@1,2", "1,,0:\n"));
  const number = fc.maxSafeNat();
  const due = fc.option(number, { nil: NEVER });
  const entry = fc.record(
    { value: binary, timestamp: number, due, fires: fc.boolean() },
    { noNullPrototype: true },
  );
  const change = fc.record({
    key: binary,
    time: number,
    sequence: number,
    entry: fc.option(entry, { nil: undefined }),
  });
  await fc.assert(
    fc.property(change, (one) => assert.equal(decode(encodeChange(one, 0)), { ...one })),
    { seed: 1 },
  );
  const stored = {
    key: "k",
    time: 1,
    sequence: 2,
    entry: { value: "v", timestamp: 3, due: 4, fires: true },
  };
  assert.equal(decode({ key: "k@1,2", value: "3,4,1:v" }), stored);
  assert.is(decode({ key: "k", value: "v" }), undefined);
  assert.throws(() => decode({ key: "k@1,2", value: "odradek-streams/2 " }), /format 2.*Upgrade/);
});

test.run();
