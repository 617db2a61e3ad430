// Group commit: what a journal syncs, when it cannot be used, and what it leaves on disk.

import { Fault, seededRandom, type Uuid } from "@odradek/base";
import { inlineJobs } from "@odradek/base/inline_jobs";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { PartitionLog } from "../log.ts";
import { resumedState } from "../opening/handover.ts";
import { makeLog, openLog } from "../opening/open.ts";
import { syncedMarksAmong } from "../opening/synced_mark.ts";
import { textBatch } from "../testing/batches.ts";
import { testJournal } from "../testing/journal.ts";
import { SimulatedLog, SMALL_LOG } from "../testing/simulated_log.ts";
import { type JournalOptions, LAP_MS } from "./journal.ts";
import { journalIdOf } from "./names.ts";
import { replayJournals } from "./replay.ts";

const test = suite("journal");

const config = { ...SMALL_LOG, segmentBytes: 1 << 24, indexBytes: 1 << 20 };
const PAGE = 4096;

function append(log: PartitionLog, text = "value"): Promise<void> {
  log.append([textBatch([text], { baseOffset: log.endOffset })]);
  return log.untilConfirmed() ?? Promise.reject(new Error("confirmed without a sync"));
}

/** Each log has one confirmed record. */
async function bench(count: number, options: Partial<JournalOptions> = {}, seed = 1) {
  const world = new SimulatedLog(seed);
  await world.format();
  const { files, clock, disk } = world;
  const events = { overflows: 0, faults: [] as Fault[], syncs: [] as string[] };
  const journal = testJournal(world, {
    overflowed: () => events.overflows++,
    failed: (fault) => events.faults.push(fault),
    ...options,
  });
  const request = { config, wasClean: false, recoveryPoint: 0, logStartOffset: 0 };
  const context = { files, clock, jobs: inlineJobs(files, clock), journalOf: () => journal };
  const logs: PartitionLog[] = [];
  for (let i = 0; i < count; i++) {
    logs.push(await world.settle(openLog({ ...request, directory: `/data/t-${i}` }, context)));
  }
  const appendToAll = (text?: string) =>
    world.settle(Promise.all(logs.map((l) => append(l, text))));
  await appendToAll();
  const check = disk.faults.check.bind(disk.faults);
  disk.faults.check = (access, path) => {
    if (access === "sync") events.syncs.push(path);
    check(access, path);
  };
  const journalFiles = () =>
    (disk.tree.list("/data") ?? []).filter(({ name }) => journalIdOf(name) !== undefined);
  const wait = (ms: number) => clock.runUntil(clock.monotonic() + ms);
  const recover = async () => {
    world.crash({ losesPower: true });
    const replay = await world.settle(replayJournals(world.files, "/data"));
    const ends: number[] = [];
    for (const { directory } of logs)
      ends.push((await world.open({ directory, config })).endOffset);
    return { ends, incomplete: replay.incomplete };
  };
  const log = logs[0] as PartitionLog;
  return { world, journal, log, logs, events, appendToAll, journalFiles, wait, recover };
}

test("one sync confirms the appends of all logs, and they survive a power loss", async () => {
  const { appendToAll, events, recover } = await bench(20);
  await appendToAll();
  events.syncs.length = 0;
  for (let i = 0; i < 5; i++) await appendToAll();
  assert.is(events.syncs.length, 5);
  assert.equal(await recover(), { ends: new Array(20).fill(7), incomplete: [] });
});

test("appends that arrive during a sync share the next one", async () => {
  const { world, log, appendToAll, events, wait } = await bench(1);
  await appendToAll();
  const release = world.disk.faults.hang("/data", ["sync"]);
  const appends = [];
  for (let i = 0; i < 10; i++) {
    appends.push(append(log));
    await wait(5);
  }
  assert.is(log.confirmedOffset, 2);
  events.syncs.length = 0;
  release();
  await world.settle(Promise.all(appends));
  assert.is(events.syncs.length, 2);
});

test("a large append syncs its segment, and a later small one is confirmed after it", async () => {
  const { world, log, appendToAll, journalFiles, wait } = await bench(1);
  await appendToAll();
  const release = world.disk.faults.hang("/data/t-0", ["sync"]);
  const appends = [append(log, "x".repeat(200_000)), append(log)];
  await wait(100);
  assert.ok(log.confirmedOffset <= 2);
  release();
  await world.settle(Promise.all(appends));
  assert.is(log.confirmedOffset, 4);
  assert.ok(journalFiles().every(({ size }) => size < 100_000));
});

test("the files are reused, and do not grow with what is written", async () => {
  for (let seed = 1; seed <= 10; seed++) {
    const { appendToAll, journalFiles, recover } = await bench(3, { lapBytesMax: 8 * PAGE }, seed);
    for (let i = 0; i < 50 + seed; i++) await appendToAll();
    assert.ok(journalFiles().every(({ size }) => size <= 26 * PAGE));
    assert.equal(await recover(), { ends: new Array(3).fill(51 + seed), incomplete: [] });
  }
});

test("the release of a long lap is spread over the next one, or ends with the timer", async () => {
  const lap = { lapBytesMax: 32 << 20 };
  const { world, logs, events, wait, recover } = await bench(40, lap);
  const ends = logs.map(() => 1);
  const segmentSyncs = () => events.syncs.filter((path) => path.endsWith(".log")).length;
  const appendUntil = async (syncs: number) => {
    let appends = 0;
    for (; segmentSyncs() < syncs; appends++) {
      const i = ends.indexOf(Math.min(...ends));
      ends[i] = (ends[i] as number) + 1;
      await world.settle(append(logs[i] as PartitionLog, "x".repeat(100_000)));
    }
    return appends;
  };
  await appendUntil(1);
  await wait(1000);
  assert.ok(segmentSyncs() <= 8, `${segmentSyncs()} syncs at once`);
  const appends = await appendUntil(20);
  assert.ok(appends > 30 && appends < 80, `half is released after ${appends} appends`);
  await wait(LAP_MS);
  assert.is(segmentSyncs(), 40);
  assert.is(events.overflows, 0);
  assert.equal(await recover(), { ends, incomplete: [] });
});

test("a full journal overwrites no entry, and the logs sync themselves", async () => {
  const { world, logs, appendToAll, events, recover } = await bench(2, { lapBytesMax: 4 * PAGE });
  await appendToAll();
  // The first lap cannot be released.
  const release = world.disk.faults.hang("/data/t-0", ["sync"]);
  for (let i = 0; i < 20; i++) await world.settle(append(logs[1] as PartitionLog));
  assert.ok(events.overflows > 5);
  world.crash({ losesPower: true });
  release();
  assert.equal(await recover(), { ends: [2, 22], incomplete: [] });
});

test("without space for the journal, the logs sync themselves", async () => {
  const { appendToAll, events, recover } = await bench(2, { claimSpace: () => false });
  for (let i = 0; i < 3; i++) await appendToAll();
  assert.is(events.overflows, 8);
  assert.equal((await recover()).ends, [4, 4]);
});

test("after a failed sync nothing is confirmed, even if the disk works again", async () => {
  const { world, logs, appendToAll, journalFiles, events } = await bench(2);
  await appendToAll();
  const repair = world.disk.faults.fail(`/data/${journalFiles()[0]?.name}`, ["sync"]);
  for (const log of logs) {
    assert.match(await world.settle(append(log).then(() => "confirmed", String)), "EIO");
    assert.is(log.confirmedOffset, 2);
    repair();
  }
  assert.is(events.faults.length, 1);
});

test("a lap is kept if the sync of a segment fails", async () => {
  const { world, appendToAll, events, journalFiles, wait } = await bench(1);
  await appendToAll();
  world.disk.faults.fail("/data/t-0", ["sync"]);
  await wait(5 * LAP_MS);
  assert.is(events.faults.length, 1);
  assert.is(journalFiles().length, 2);
});

test("a lap is kept if its sync succeeds after that of a roll has failed", async () => {
  const { world, log, events, journalFiles, wait } = await bench(1);
  const syncs = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  let calls = 0;
  for (const { file } of log.segments) file.sync = async () => await syncs[calls++]?.promise;
  await world.settle(log.roll());
  await wait(3 * LAP_MS);
  assert.is(calls, 2);
  syncs[0]?.reject(new Fault("disk", "EIO"));
  await wait(1);
  syncs[1]?.resolve();
  await wait(LAP_MS);
  assert.equal([log.recoveryPoint, events.faults.length, journalFiles().length], [0, 1, 2]);
});

test("the topic id is written again after its sync has failed", async () => {
  const { world } = await bench(1);
  const context = () => {
    const { files, clock } = world;
    const journal = testJournal(world);
    return { files, clock, jobs: inlineJobs(files, clock), journalOf: () => journal };
  };
  const directory = "/data/u-0";
  const request = { directory, config, wasClean: false, recoveryPoint: 0, logStartOffset: 0 };
  const path = `${directory}/partition.metadata`;
  const topicId = "q1Sh-9_ISia_zwGINzRvyQ" as Uuid;
  const first = await world.settle(makeLog({ ...request, topicId }, context()));
  const repair = world.disk.faults.fail(path, ["sync"]);
  assert.ok(first);
  assert.match(await world.settle(append(first).then(() => "confirmed", String)), "EIO");
  repair();
  // Linux marks the page as clean.
  const file = world.disk.tree.file(path, "inspect");
  file.unsynced = [];
  world.crash();
  world.disk.faults.hang(path, ["sync"]);
  void openLog(request, context()).then(append);
  await world.clock.runUntil(world.clock.monotonic() + 1000);
  assert.equal(
    file.unsynced.map(({ written }) => written.length),
    [file.size],
  );
});

test("the journal of an offline directory stays for the next start", async () => {
  let isOffline = false;
  const { world, journal, appendToAll, journalFiles, wait } = await bench(1, {
    isOffline: () => isOffline,
  });
  await appendToAll();
  isOffline = true;
  await wait(5 * LAP_MS);
  await world.settle(journal.close());
  assert.is(journalFiles().length, 2);
});

test("recovery writes again what a failed sync has left only in the page cache", async () => {
  const { world, log } = await bench(1);
  const path = "/data/t-0/00000000000000000000.log";
  const { sizeBytes: syncedBytes } = log;
  const repair = world.disk.faults.fail(path, ["sync"]);
  await world.settle(append(log, "x".repeat(200_000)).catch(() => undefined));
  repair();
  // Linux marks the pages as clean.
  const file = world.disk.tree.file(path, "inspect");
  file.unsynced = [];
  world.crash();
  const resume = world.disk.faults.hang(path, ["sync"]);
  const { files, clock } = world;
  const context = {
    files,
    clock,
    jobs: inlineJobs(files, clock),
    journalOf: () => testJournal(world),
  };
  const request = { directory: log.directory, config, wasClean: false, logStartOffset: 0 };
  const opening = openLog({ ...request, recoveryPoint: 1 }, context);
  await clock.runUntil(clock.monotonic() + 100);
  const written = file.unsynced.map(({ position, written }) => [
    position,
    position + written.length,
  ]);
  assert.equal(written, [[syncedBytes, file.size]]);
  resume();
  assert.is((await world.settle(opening)).endOffset, 2);
});

test("an idle journal is removed, and then nothing is synced", async () => {
  const { appendToAll, events, journalFiles, wait, recover } = await bench(2);
  await appendToAll();
  await wait(2 * LAP_MS + 100);
  assert.equal(journalFiles(), []);
  events.syncs.length = 0;
  await wait(10 * LAP_MS);
  assert.equal(events.syncs, []);
  await appendToAll();
  assert.equal((await recover()).ends, [3, 3]);
});

test("a record leaves the journal within minutes, however little follows it", async () => {
  const { world, appendToAll, journalFiles, wait } = await bench(1);
  for (let i = 0; i < 30; i++) await appendToAll("personal");
  for (let i = 0; i < 8; i++) {
    await wait(LAP_MS / 2);
    await appendToAll();
  }
  assert.is(journalFiles().length, 2);
  for (const { name } of journalFiles()) {
    const bytes = await world.settle(world.files.readWhole(`/data/${name}`));
    assert.not.ok(Buffer.from(bytes ?? []).includes("personal"));
  }
});

test("a clean shutdown leaves no file of the journal", async () => {
  const { world, journal, log, appendToAll, journalFiles } = await bench(1);
  await appendToAll();
  await world.settle(log.close());
  await world.settle(journal.close());
  assert.equal(journalFiles(), []);
  assert.equal(
    [...(await world.contents()).keys()].filter((name) => name.startsWith(".")),
    [],
  );
});

test("a log that moves to another thread keeps its entries, until it is truncated", async () => {
  for (let seed = 1; seed <= 12; seed++) {
    const { world, log, appendToAll, wait, recover } = await bench(1, {}, seed);
    for (let i = 0; i < 5; i++) await appendToAll();
    const other = testJournal(world);
    const options = { config, lowerCheckpoints: undefined, journalOf: () => other };
    const state = resumedState(structuredClone(log.handOver()), options, world.files);
    const moved = new PartitionLog(state, world.files, world.clock);
    await world.settle(log.abandon());
    assert.is(moved.confirmedOffset, 6);
    if (seed % 3 === 0) await wait(2 * LAP_MS + 100);
    if (seed % 3 === 1) await world.settle(moved.truncateTo(2));
    await world.settle(append(moved));
    assert.equal((await recover()).ends, [seed % 3 === 1 ? 3 : 7]);
  }
});

test("entries are ignored once another broker has opened the log", async () => {
  const { world, appendToAll, recover } = await bench(1);
  for (let i = 0; i < 5; i++) await appendToAll();
  world.crash();
  const withoutJournal = await world.open({ config });
  await world.settle(withoutJournal.truncateTo(2));
  await world.settle(withoutJournal.close());
  assert.equal((await recover()).ends, [2]);
});

test("damage is reported unless it is in the last frame, and the rest is replayed", async () => {
  const random = seededRandom(1);
  for (let run = 0; run < 40; run++) {
    const { world, appendToAll, journalFiles, recover } = await bench(2, {}, run);
    for (let i = 0; i < 6; i++) await appendToAll();
    const file = world.disk.tree.file(`/data/${journalFiles()[0]?.name}`, "damage");
    const frame = 1 + random.below(6);
    const at = frame * PAGE + random.below(200);
    file.content[at] = (file.content[at] as number) ^ (1 << random.below(8));
    const { ends, incomplete } = await recover();
    assert.equal(incomplete, frame === 6 ? [] : ["t-0", "t-1"]);
    assert.ok(ends.every((end) => end >= frame));
  }
});

test("a replay marks a large batch as synced only if a power loss cannot tear it", async () => {
  const marked = new Set<number>();
  for (let seed = 0; seed < 30; seed++) {
    const { world, log, wait } = await bench(1, {}, seed);
    for (const text of ["v".repeat(140_000), "v"]) void append(log, text).catch(() => undefined);
    await wait(seed === 0 ? 1000 : seed / 5);
    world.crash({ losesPower: true });
    await world.settle(replayJournals(world.files, "/data"));
    const marks = () => syncedMarksAmong(world.disk.tree.list(log.directory) ?? []);
    const offset = Math.max(0, ...marks());
    marked.add(offset);
    assert.ok((await world.open({ directory: log.directory, config })).endOffset >= offset);
    assert.equal(marks(), []);
  }
  assert.ok([...marked].some((offset) => offset < 2) && [...marked].some((offset) => offset >= 2));
});

test.run();
