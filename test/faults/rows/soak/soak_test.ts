// The checks of the soak must be able to fail: each is given the defect that it looks for.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { Stalls } from "../../stalls.ts";
import { RunLedger } from "../../workloads/runs/ledger.ts";
import { RunAssembler, type RunRecord, runRecords } from "../../workloads/runs/runs.ts";
import { growthChecks } from "./checks.ts";
import type { ResourceSample } from "./resources.ts";
import { planFaults } from "./schedule.ts";

const test = suite("soak");

const HOUR_MS = 3_600_000;
const [A, B, C] = runRecords(1, [1, 300, 70_000]) as [RunRecord, RunRecord, RunRecord];
const NEXT = runRecords(2, [5])[0] as RunRecord;

/** Name, records read, completed runs, incomplete runs, number of defects. */
const READS: readonly [string, RunRecord[], number[], number[], number][] = [
  ["whole runs", [A, B, C, NEXT], [1, 2], [], 0],
  ["a lost first record", [B, C, NEXT], [2], [1], 0],
  ["a lost middle record", [A, C, NEXT], [2], [1], 0],
  ["a lost last record", [A, B, NEXT], [2], [1], 0],
  ["a duplicated record", [A, B, B, C], [1], [], 1],
  ["a late duplicate", [A, B, C, NEXT, A], [1, 2], [], 1],
  ["a changed value", [A, { ...B, value: new Uint8Array(300) }, C], [], [1], 1],
];

for (const [name, records, completed, incomplete, defects] of READS) {
  test(`RunAssembler recognizes ${name}`, () => {
    const assembler = new RunAssembler(false);
    const runs = records.flatMap((record, offset) => assembler.add(record, offset) ?? []);
    assert.equal(runs, completed);
    assert.equal([...assembler.incomplete], incomplete);
    assert.is(assembler.defects.length, defects);
  });
}

test("RunAssembler accepts a first run whose beginning retention has deleted", () => {
  assert.is(new RunAssembler(true).add(C, 2), 1);
});

test("Stalls counts across retries, and counts a stall that never ends", () => {
  let nowMs = 0;
  const stalls = new Stalls(() => nowMs);
  stalls.waiting("a");
  nowMs = 10;
  stalls.waiting("a");
  stalls.waiting("b");
  nowMs = 20;
  stalls.progressed("a");
  assert.equal(stalls.longest(), { activity: "a", sinceMs: 0, durationMs: 20 });
  nowMs = 50;
  assert.equal(stalls.longest(), { activity: "b", sinceMs: 10, durationMs: 40 });
});

function failures(at: (minute: number) => Partial<ResourceSample>): string[] {
  const samples = Array.from({ length: 60 }, (_, minute): ResourceSample => {
    const steady = { pid: 1, memoryMb: 300, descriptors: 200, mappings: 1000, cpuSeconds: 0 };
    return { atMs: minute * 60_000, ...steady, ...at(minute) };
  });
  const checks = growthChecks(new Map([[1, samples]]), HOUR_MS);
  return checks.filter(({ status }) => status === "FAIL").map(({ text }) => text);
}

test("growthChecks accepts warm-up and finds leaks", () => {
  assert.is(failures((minute) => ({ memoryMb: 100 + 10 * Math.min(minute, 20) })).join(), "");
  assert.match(failures((minute) => ({ memoryMb: 300 + 2 * minute })).join(), "memoryMb");
  assert.match(failures((minute) => ({ descriptors: 200 + 5 * minute })).join(), "descriptors");
  assert.match(failures((minute) => ({ mappings: 1000 + 10 * minute })).join(), "mappings");
});

test("growthChecks does not let a restart hide a leak", () => {
  const found = failures((minute) => ({ pid: Math.floor(minute / 20), memoryMb: minute % 20 }));
  assert.equal(found, ["no node ran through the last two thirds"]);
});

test("growthChecks finds a leak in the second hour that a high first hour would hide", () => {
  const samples = Array.from({ length: 120 }, (_, minute): ResourceSample => {
    const memoryMb = minute < 60 ? 400 : 240 + minute;
    return { atMs: minute * 60_000, pid: 1, memoryMb, descriptors: 1, mappings: 1, cpuSeconds: 0 };
  });
  const checks = growthChecks(new Map([[4, samples]]), 2 * HOUR_MS);
  assert.equal(
    checks.filter(({ status }) => status === "FAIL").map(({ text }) => text),
    ["node 4 memoryMb: mean 315 from 60:00, 345 from 90:00 (+9.5 %)"],
  );
});

const ABORTED = runRecords(2, [5, 5])[0] as RunRecord;
const LAST = runRecords(3, [50])[0] as RunRecord;
/** The index is the offset. */
type Log = readonly (RunRecord | null)[];
const SOURCE: Log = [A, B, C, null, LAST];

/** Name, the copy, its log start offset, `retention.bytes`, the outcome. */
const COPIES: readonly [string, Log, number, number, RegExp][] = [
  ["an equal copy", SOURCE, 0, -1, /^4$/],
  ["later records", [...SOURCE, NEXT], 0, -1, /^4$/],
  ["retention within a run", SOURCE, 1, 60, /^1$/],
  ["premature retention", SOURCE, 1, 1000, /starts at offset 1/],
  ["a lost beginning", SOURCE, 4, -1, /starts at offset 4/],
  ["a lost end", [A, B, C], 0, -1, /lacks run r3/],
  ["a lost record", [A, null, C, null, LAST], 0, -1, /differs/],
  ["a changed value", [A, { ...B, value: A.value }, C, null, LAST], 0, -1, /differs/],
  ["shifted offsets", [A, B, C, LAST], 0, -1, /differs/],
  ["a visible aborted record", [A, B, C, ABORTED, LAST], 0, -1, /differs/],
];

for (const [name, copy, start, retention, outcome] of COPIES) {
  test(`RunLedger recognizes ${name}`, async () => {
    const recordsOf = (log: Log) => log.flatMap((one, offset) => (one ? { ...one, offset } : []));
    const ledger = new RunLedger({ name: "t", configs: { "retention.bytes": `${retention}` } });
    const assembler = new RunAssembler(false);
    for (const one of recordsOf(SOURCE)) ledger.add(0, one, assembler.add(one, one.offset));
    const read = (from: number) => [recordsOf(copy).filter(({ offset }) => offset >= from)];
    const range = { partition: 0, from: 0, to: ledger.endOf(0) };
    assert.match(await ledger.compare(range, { start, read }).then(String, String), outcome);
  });
}

test("planFaults restarts neither node 1 nor node 2 while growth is measured", () => {
  const settings = { durationMs: HOUR_MS, faultIntervalMs: 180_000 };
  const faults = planFaults(settings);
  assert.is(faults.length, 20);
  const measured = faults.filter(({ kind, atMs }) => kind !== "pause" && atMs >= HOUR_MS / 4);
  assert.equal([...new Set(measured.map(({ node }) => node))], [3]);
});

test("planFaults gives node 2 at least 25 minutes of warm-up in a soak of two hours", () => {
  const settings = {
    durationMs: 2 * HOUR_MS,
    faultIntervalMs: 180_000,
  };
  const faults = planFaults(settings);
  assert.is(faults.length, 40);
  const restarts = faults.filter(({ kind, node }) => kind !== "pause" && node === 2);
  assert.equal(
    restarts.map(({ kind, atMs }) => `${kind} ${atMs / 60_000}`),
    ["kill 1.5", "restart 7.5"],
  );
});

test.run();
