// What stands in a partition's directory, and what crashes of deletions and compactions leave
// there.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { repairTransactions } from "../producers/transaction_repair.ts";
import { markerBatch, textBatch } from "../testing/batches.ts";
import { SimulatedLog } from "../testing/simulated_log.ts";
import { repairIndexes } from "./index_repair.ts";
import { segmentFileName } from "./parts.ts";
import {
  doomSegments,
  openSegment,
  removeLeftovers,
  removeSegmentFiles,
  segmentOffsets,
} from "./segment_files.ts";
import { encodeAborted } from "./transaction_index.ts";

const test = suite("segment files");

/** The partition's directory with these files, which hold a byte each unless told otherwise. */
async function directoryOf(
  names: readonly string[],
  contents: Readonly<Record<string, Uint8Array>> = {},
): Promise<SimulatedLog> {
  const log = new SimulatedLog();
  await log.settle(log.files.makeDirectory(log.directory));
  for (const name of names) await log.put(name, contents[name] ?? Uint8Array.of(1));
  return log;
}

const at = (offset: number, rest: string): string => String(offset).padStart(20, "0") + rest;

async function namesIn(log: SimulatedLog): Promise<string[]> {
  return [...(await log.contents()).keys()];
}

test("segmentOffsets are those of the logs, ascending", async () => {
  const names = [
    at(500, ".log"),
    at(0, ".log"),
    at(90, ".log"),
    at(70, ".index"),
    at(80, ".log.deleted"),
    at(85, ".log.swap"),
    "0.log",
    "leader-epoch-checkpoint",
  ];
  const log = await directoryOf(names);
  assert.equal(await log.settle(segmentOffsets(log.files, log.directory)), [0, 90, 500]);
  assert.equal(await log.settle(segmentOffsets(log.files, "/nowhere")), []);
});

test("openSegment makes the files that are missing and leaves the others", async () => {
  const batch = textBatch(["a"], { baseOffset: 42 });
  const log = await directoryOf([at(42, ".log")], { [at(42, ".log")]: batch.bytes });
  const place = { baseOffset: 42, createdMs: 7 };
  const segment = await log.settle(openSegment(log.files, log.directory, place));
  assert.equal([segment.baseOffset, segment.createdMs], [42, 7]);
  assert.is(segment.sizeBytes, batch.bytes.length);
  const sizes = [...await log.contents()].map(([name, { length }]) => [name, length]);
  assert.equal(sizes, [
    [at(42, ".index"), 0],
    [at(42, ".log"), batch.bytes.length],
    [at(42, ".timeindex"), 0],
  ]);
});

test("removeSegmentFiles takes one segment's files and no others", async () => {
  const log = await directoryOf([
    at(5, ".log"),
    at(5, ".index"),
    at(5, ".timeindex"),
    at(5, ".txnindex"),
    at(5, ".snapshot"),
    at(50, ".log"),
  ]);
  await log.settle(removeSegmentFiles(log.files, log.directory, 5));
  assert.equal(await namesIn(log), [at(5, ".snapshot"), at(50, ".log")]);
  await log.settle(removeSegmentFiles(log.files, log.directory, 5));
});

test("a deleted segment does not return without its transaction index", async () => {
  const names = [at(5, ".log"), at(5, ".txnindex")];
  for (let seed = 1; seed <= 20; seed++) {
    const log = new SimulatedLog(seed);
    const { directory, disk, files } = log;
    await log.format();
    await log.settle(files.makeDirectory(directory));
    for (const name of names) await log.put(name, Uint8Array.of(1));
    for (const path of ["/data", directory]) await log.settle(files.syncDirectory(path));
    const rename = disk.tree.rename.bind(disk.tree);
    const crashed = Promise.withResolvers<void>();
    disk.tree.rename = (from, to) => {
      rename(from, to);
      if (!from.endsWith(".txnindex")) return;
      log.crash({ losesPower: true });
      crashed.resolve();
    };
    void doomSegments(files, directory, { baseOffsets: [5] });
    await log.settle(crashed.promise);
    const left = await namesIn(log);
    assert.ok(left.includes(at(5, ".txnindex")) || !left.includes(at(5, ".log")), `seed ${seed}`);
  }
});

const batches = (from: number, to: number): Uint8Array =>
  textBatch(Array.from({ length: to - from }, () => "x"), { baseOffset: from }).bytes;

/** A segment that ends with an abort marker at offset 8. */
const aborting = new Uint8Array([
  ...batches(0, 8),
  ...markerBatch({ baseOffset: 8, producerId: 7, producerEpoch: 0, isCommit: false }).bytes,
]);
const abortedAt = (...markers: number[]): Uint8Array =>
  encodeAborted(
    markers.map((lastOffset) => ({
      producerId: 7,
      firstOffset: lastOffset - 1,
      lastOffset,
      lastStableOffset: lastOffset + 1,
    })),
  );

interface Case {
  readonly what: string;
  readonly names: readonly string[];
  readonly contents?: Readonly<Record<string, Uint8Array>>;
  readonly left: readonly string[];
}

const CASES: readonly Case[] = [
  {
    what: "nothing out of order",
    names: [at(0, ".index"), at(0, ".log"), at(0, ".timeindex"), at(9, ".snapshot"), "other"],
    left: [at(0, ".index"), at(0, ".log"), at(0, ".timeindex"), at(9, ".snapshot"), "other"],
  },
  {
    what: "a deletion",
    names: [at(0, ".log.deleted"), at(0, ".index.deleted"), at(9, ".log"), at(9, ".index")],
    left: [at(9, ".index"), at(9, ".log")],
  },
  {
    what: "indexes whose log is gone already",
    names: [at(0, ".index"), at(0, ".timeindex"), at(0, ".txnindex"), at(9, ".log")],
    left: [at(9, ".log")],
  },
  {
    what: "a compaction that was not finished",
    names: [at(0, ".log"), at(5, ".log"), at(0, ".log.cleaned"), at(0, ".index.cleaned")],
    left: [at(0, ".log"), at(5, ".log")],
  },
  {
    what: "a compaction that was finished, before the old segments went",
    names: [
      at(0, ".log"),
      at(0, ".index"),
      at(4, ".snapshot"),
      at(5, ".log"),
      at(8, ".log"),
      at(0, ".log.swap"),
      at(0, ".index.swap"),
    ],
    contents: { [at(0, ".log.swap")]: batches(0, 8) },
    left: [at(0, ".index"), at(0, ".log"), at(8, ".log")],
  },
  {
    what: "a compaction that was finished, after the old segments went",
    names: [at(0, ".log.deleted"), at(0, ".log.swap"), at(0, ".timeindex.swap"), at(8, ".log")],
    contents: { [at(0, ".log.swap")]: batches(0, 8) },
    left: [at(0, ".log"), at(0, ".timeindex"), at(8, ".log")],
  },
  {
    what: "a swap whose transaction index already has its final name",
    names: [at(0, ".log.swap"), at(0, ".txnindex"), at(9, ".log")],
    contents: { [at(0, ".log.swap")]: aborting, [at(0, ".txnindex")]: abortedAt(8) },
    left: [at(0, ".log"), at(0, ".txnindex"), at(9, ".log")],
  },
  {
    what: "a swap beside the transaction index of the replaced segment",
    names: [at(0, ".log.deleted"), at(0, ".log.swap"), at(0, ".txnindex"), at(9, ".log")],
    contents: { [at(0, ".log.swap")]: aborting, [at(0, ".txnindex")]: abortedAt(3, 8) },
    left: [at(0, ".log"), at(9, ".log")],
  },
  {
    what: "a swap that has removed all batches and their markers",
    names: [at(0, ".log"), at(0, ".log.swap"), at(0, ".txnindex"), at(9, ".log")],
    contents: { [at(0, ".log.swap")]: new Uint8Array(), [at(0, ".txnindex")]: abortedAt(8) },
    left: [at(0, ".log"), at(9, ".log")],
  },
  {
    what: "a round of which one segment was not finished",
    names: [at(0, ".log"), at(5, ".log"), at(5, ".log.swap"), at(4, ".log.cleaned")],
    contents: { [at(5, ".log.swap")]: batches(5, 8) },
    left: [at(0, ".log"), at(5, ".log")],
  },
];

for (const { what, names, contents, left } of CASES) {
  test(`removeLeftovers mends ${what}`, async () => {
    const log = await directoryOf(names, contents);
    await log.settle(removeLeftovers(log.files, log.directory));
    assert.equal(await namesIn(log), left);
    await log.settle(removeLeftovers(log.files, log.directory));
    assert.equal(await namesIn(log), left, "once more changes nothing");
  });
}

test("removeLeftovers puts the compacted log where the old one was", async () => {
  const swap = batches(0, 8);
  const names = [segmentFileName(0, "log"), `${segmentFileName(0, "log")}.swap`];
  const log = await directoryOf(names, { [names[1] as string]: swap });
  await log.settle(removeLeftovers(log.files, log.directory));
  assert.is((await log.contents()).get(names[0] as string)?.toHex(), swap.toHex());
});

interface DoubleCrash {
  readonly contents: Readonly<Record<string, Uint8Array>>;
  readonly rename: readonly string[];
  readonly removed: string;
}

/**
 * The names that are left if a kill follows an unsynced rename, and the power fails as soon as
 * the next start has removed `removed`.
 */
async function afterKillAndPowerLoss(seed: number, { contents, rename, removed }: DoubleCrash) {
  const [from, to] = rename;
  const log = new SimulatedLog(seed);
  const { directory, disk, files } = log;
  await log.format();
  await log.settle(files.makeDirectory(directory));
  for (const [name, bytes] of Object.entries(contents)) await log.put(name, bytes);
  for (const path of ["/data", directory]) await log.settle(files.syncDirectory(path));
  await log.settle(files.rename(`${directory}/${from}`, `${directory}/${to}`));
  const remove = disk.tree.remove.bind(disk.tree);
  const crashed = Promise.withResolvers<void>();
  disk.tree.remove = (path) => {
    remove(path);
    if (!path.endsWith(removed)) return;
    disk.tree.remove = remove;
    log.crash({ losesPower: true });
    crashed.resolve();
  };
  void removeLeftovers(files, directory);
  await log.settle(crashed.promise);
  await log.settle(removeLeftovers(log.files, directory));
  return await namesIn(log);
}

test("a deletion that a start has completed brings back no part of the segment", async () => {
  const [segment, index] = [at(0, ".log"), at(0, ".txnindex")];
  const contents = { [segment]: aborting, [index]: Uint8Array.of(1) };
  const rename = [segment, `${segment}.deleted`];
  for (let seed = 1; seed <= 20; seed++) {
    const left = await afterKillAndPowerLoss(seed, { contents, rename, removed: index });
    assert.ok(left.includes(index) || !left.includes(segment), `seed ${seed}`);
  }
});

test("a segment that recovery has found deleted does not return", async () => {
  const segment = at(0, ".log");
  const [contents, rename] = [{ [segment]: aborting }, [segment, `${segment}.deleted`]];
  for (let seed = 1; seed <= 20; seed++) {
    const left = await afterKillAndPowerLoss(seed, { contents, rename, removed: ".deleted" });
    assert.equal(left, [], `seed ${seed}`);
  }
});

test("a swap that a start has completed does not lose both segments", async () => {
  const segment = at(0, ".log");
  const contents = { [segment]: batches(0, 8), [`${segment}.cleaned`]: batches(0, 8) };
  const rename = [`${segment}.cleaned`, `${segment}.swap`];
  for (let seed = 1; seed <= 20; seed++) {
    const left = await afterKillAndPowerLoss(seed, { contents, rename, removed: segment });
    assert.equal(left, [segment], `seed ${seed}`);
  }
});

for (const suffix of [".timeindex", ".txnindex"]) {
  test(`a kill during the repair of a ${suffix} file leaves no empty one`, async () => {
    const [name, content] = [at(0, suffix), Uint8Array.of(1)];
    const contents = { [at(0, ".log")]: aborting, [name]: content };
    const log = await directoryOf(Object.keys(contents), contents);
    const { directory, files } = log;
    const entries = (await log.settle(files.list(directory))) ?? [];
    // The process dies after it has opened, and thereby emptied, the file that it writes.
    const writeWhole = files.writeWhole.bind(files);
    files.writeWhole = async (path, bytes) => {
      if (!path.includes(suffix)) return await writeWhole(path, bytes);
      await writeWhole(path, new Uint8Array(0));
      throw new Error("killed");
    };
    const request = { directory, entries, intervalBytes: 4096, logStartOffset: 0 };
    const repair = suffix === ".txnindex" ? repairTransactions : repairIndexes;
    assert.match(String(await log.settle(repair(files, request)).catch(String)), /killed/);
    await log.settle(removeLeftovers(files, directory));
    assert.equal((await log.contents()).get(name), content);
    assert.not.ok((await namesIn(log)).some((one) => one.endsWith(".cleaned")));
  });
}

test("a power loss after a repair does not bring back one of two zeroed indexes", async () => {
  const zeroed = new Uint8Array(12);
  const contents = { ".log": aborting, ".index": new Uint8Array(8), ".timeindex": zeroed };
  for (let seed = 1; seed <= 20; seed++) {
    const log = new SimulatedLog(seed);
    const { directory, files } = log;
    await log.format();
    await log.settle(files.makeDirectory(directory));
    for (const [suffix, bytes] of Object.entries(contents)) await log.put(at(0, suffix), bytes);
    for (const path of ["/data", directory]) await log.settle(files.syncDirectory(path));
    const entries = (await log.settle(files.list(directory))) ?? [];
    const request = { directory, entries, intervalBytes: 4096 };
    assert.ok(await log.settle(repairIndexes(files, request)));
    log.crash({ losesPower: true });
    assert.not.equal((await log.contents()).get(at(0, ".timeindex")), zeroed, `seed ${seed}`);
  }
});

test.run();
