// The checkpoint files of a broker: that they say what reactors say, and nothing of a topic that
// only had the name of another.

import { type CheckpointLines, type Checkpoints, linesOf, readCheckpoints } from "@odradek/log";
import { configOf } from "@odradek/metadata/configs/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { type CheckpointEntry, CheckpointFiles, checkpointIntervalMs } from "./checkpoint_files.ts";
import { type DirectoryDraft, logDirectory } from "../testing/directories.ts";
import { testUuid } from "../testing/images.ts";
import { simulatedWorld } from "../testing/world.ts";

const test = suite("CheckpointFiles");

const KEY = "reused 0";

function checkpoints(offsets: Record<string, number>): Checkpoints {
  const all = new Map(Object.entries(offsets));
  return { recoveryPoints: all, logStarts: all, highWatermarks: all, compactedTo: new Map() };
}

function lines(offsets: Record<string, number>): CheckpointLines {
  return linesOf(checkpoints(offsets));
}

async function bench(draft: DirectoryDraft = {}) {
  const { context: { files }, settle } = simulatedWorld();
  await settle(files.makeDirectory("/data"));
  const directory = logDirectory("/data", draft);
  const told: { parts: readonly CheckpointLines[]; rounds: number; mark: number } = {
    parts: [],
    rounds: 0,
    mark: 1,
  };
  const written = new CheckpointFiles({
    directories: [directory],
    files,
    gather: () => {
      told.rounds++;
      return Promise.resolve(told.parts.map((part) => [part]));
    },
    marks: () => Promise.resolve([0, told.mark]),
  });
  const entry: CheckpointEntry = { directory: directory.id, key: KEY };
  const read = () => settle(readCheckpoints(files, "/data"));
  return { told, settle, written, entry, read };
}

test("CheckpointFiles.write writes what all reactors say", async () => {
  const { told, settle, written, read } = await bench();
  told.parts = [lines({ "a 0": 3 }), lines({ "b 1": 5 })];
  await settle(written.write());
  assert.equal([...(await read()).recoveryPoints], [["a 0", 3], ["b 1", 5]]);
});

test("CheckpointFiles.writeChanges writes nothing that the files say already", async () => {
  const { told, settle, written, entry, read } = await bench();
  told.parts = [lines({ [KEY]: 3 })];
  await settle(written.writeChanges());
  await settle(written.writeChanges());
  assert.is(told.rounds, 1);
  told.parts = [lines({ [KEY]: 4 })];
  told.mark++;
  await settle(written.writeChanges());
  assert.equal([...(await read()).recoveryPoints], [[KEY, 4]]);
  // What was left out is written again.
  await settle(written.forget(entry));
  await settle(written.writeChanges());
  assert.is((await read()).recoveryPoints.get(KEY), 4);
  assert.is(told.rounds, 4);
});

test("CheckpointFiles.forget leaves a name out that was there at the start", async () => {
  const { told, settle, written, entry, read } = await bench({
    checkpoints: checkpoints({ [KEY]: 700 }),
  });
  told.parts = [lines({ "a 0": 3 })];
  await settle(written.forget(entry));
  const { recoveryPoints, logStarts } = await read();
  assert.equal([recoveryPoints.has(KEY), logStarts.has(KEY)], [false, false]);
  assert.is(recoveryPoints.get("a 0"), 3);
});

test("CheckpointFiles.forget leaves out what a reactor still says of the deleted one", async () => {
  const { told, settle, written, entry, read } = await bench();
  told.parts = [lines({ [KEY]: 700 })];
  await settle(written.write());
  await settle(written.forget(entry));
  assert.not((await read()).logStarts.has(KEY));
});

test("CheckpointFiles.forget also removes a name from the other log directories", async () => {
  const { context: { files }, settle } = simulatedWorld();
  const directories = ["/a", "/b"].map((path, i) => logDirectory(path, { id: testUuid(i + 1) }));
  for (const { path } of directories) await settle(files.makeDirectory(path));
  const gather = async () => [[lines({ [KEY]: 700 }), lines({})]];
  const written = new CheckpointFiles({ directories, files, gather, marks: async () => [] });
  await settle(written.write());
  await settle(written.forget({ directory: testUuid(2), key: KEY }));
  assert.not((await settle(readCheckpoints(files, "/a"))).highWatermarks.has(KEY));
});

test("CheckpointFiles.forget costs nothing for a name that was never written", async () => {
  const { told, settle, written, entry } = await bench();
  await settle(written.forget(entry));
  assert.is(told.rounds, 0);
});

test("CheckpointFiles.forget waits for files that are being written with the name", async () => {
  const { told, settle, written, entry, read } = await bench();
  told.parts = [lines({ [KEY]: 700 })];
  const writing = written.write();
  // What was gathered is on its way to the disk when the topic goes.
  await Promise.resolve();
  await Promise.resolve();
  await Promise.resolve();
  told.parts = [lines({})];
  await settle(Promise.all([writing, written.forget(entry)]));
  assert.not((await read()).logStarts.has(KEY));
});

test("CheckpointFiles.forget waits for what reactors are telling", async () => {
  const { told, settle, written, entry, read } = await bench();
  told.parts = [lines({ [KEY]: 700 })];
  const writing = written.write();
  while (told.rounds === 0) await Promise.resolve();
  told.parts = [lines({})];
  const forgotten = written.forget(entry);
  await settle(Promise.all([writing, forgotten]));
  assert.not((await read()).logStarts.has(KEY));
});

test("CheckpointFiles.forget lowers offsets, and keeps those of unopened logs", async () => {
  const { told, settle, written, entry, read } = await bench({
    checkpoints: checkpoints({ "a 0": 900, [KEY]: 700, "b 0": 800, "c 0": 5 }),
  });
  const keys = [KEY, "b 0", "c 0"];
  await settle(Promise.all(keys.map((key) => written.forget({ ...entry, key, above: 20 }))));
  assert.equal(await read(), checkpoints({ "a 0": 900, [KEY]: 20, "b 0": 20, "c 0": 5 }));
  assert.is(told.rounds, 0);
});

test("CheckpointFiles.forget lowers what a round in progress has gathered", async () => {
  const { told, settle, written, entry, read } = await bench();
  told.parts = [lines({ [KEY]: 700 })];
  const writing = written.write();
  while (told.rounds === 0) await Promise.resolve();
  await settle(Promise.all([writing, written.forget({ ...entry, above: 20 })]));
  assert.equal(await read(), checkpoints({ [KEY]: 20 }));
});

test("checkpointIntervalMs is the shortest of the three intervals that are set", () => {
  const of = (keys: Readonly<Record<string, string>>) => checkpointIntervalMs(configOf(keys));
  const flush = "log.flush.offset.checkpoint.interval.ms";
  const start = "log.flush.start.offset.checkpoint.interval.ms";
  const high = "replica.high.watermark.checkpoint.interval.ms";
  assert.is(of({}), 5000);
  assert.is(of({ [flush]: "1000" }), 1000);
  assert.is(of({ [start]: "700", [flush]: "1000" }), 700);
  assert.is(of({ [high]: "0" }), 60_000, "none of 0 makes it write all the time");
  assert.is(of({ [high]: "0", [start]: "0", [flush]: "0" }), Number.MAX_SAFE_INTEGER);
});

test("CheckpointFiles keeps the offsets of a replica until it has been open", async () => {
  const found = checkpoints({ "a 0": 1, "closed 0": 7, "absent 0": 9 });
  const draft = { checkpoints: found, replicas: ["a-0", "closed-0"] };
  const { told, settle, written, read } = await bench(draft);
  const afterRound = async (offsets: Record<string, number>): Promise<Checkpoints> => {
    told.parts = [lines(offsets)];
    await settle(written.write());
    return await read();
  };
  for (const offset of [2, 3]) {
    const open = { "a 0": offset };
    assert.equal(await afterRound(open), checkpoints({ ...open, "closed 0": 7 }));
  }
  assert.equal(await afterRound({ "closed 0": 8 }), checkpoints({ "closed 0": 8 }));
  assert.equal(await afterRound({}), checkpoints({}));
});

test("CheckpointFiles lowers and forgets the offsets of a replica that is not open", async () => {
  const draft = { checkpoints: checkpoints({ [KEY]: 7 }), replicas: ["reused-0"] };
  const { settle, written, entry, read } = await bench(draft);
  await settle(written.forget({ ...entry, above: 5 }));
  await settle(written.write());
  assert.equal(await read(), checkpoints({ [KEY]: 5 }));
  await settle(written.forget(entry));
  await settle(written.write());
  assert.equal(await read(), checkpoints({}));
});

test("CheckpointFiles.writeChanges notices a reactor that has started since", async () => {
  const { context: { files }, settle } = simulatedWorld();
  const marks = [1];
  let rounds = 0;
  const gather = async () => {
    rounds++;
    return [];
  };
  const options = { directories: [], files, gather, marks: async () => [...marks] };
  const written = new CheckpointFiles(options);
  await settle(written.writeChanges());
  marks.push(1);
  await settle(written.writeChanges());
  assert.is(rounds, 2);
});

test("refreshes share a round, and do not fail because of another log directory", async () => {
  const { context: { files }, settle } = simulatedWorld();
  await settle(files.makeDirectory("/data"));
  const own = logDirectory("/data");
  let rounds = 0;
  const written = new CheckpointFiles({
    directories: [logDirectory("/missing", { id: testUuid(901) }), own],
    files,
    gather: async () => [[lines({}), lines({ [KEY]: ++rounds })]],
    marks: async () => [0],
  });
  const refresh = () => written.forget({ directory: own.id, key: KEY, isRefresh: true });
  await settle(Promise.all([refresh(), refresh(), refresh()]));
  await settle(refresh());
  assert.is((await settle(readCheckpoints(files, "/data"))).recoveryPoints.get(KEY), 2);
});

test.run();
