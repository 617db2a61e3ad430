// Whole partitions that Kafka has written, opened as ours: what the log says of them is what Kafka
// says, after a clean stop and when all must be made anew.

import { cpSync, rmSync } from "node:fs";
import { type Clock, systemClock } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { diskFiles } from "./disk/files.ts";
import type { PartitionLog } from "./log.ts";
import { openLog, type OpenRequest } from "./opening/open.ts";
import { lastSequence } from "./producers/producer_state.ts";
import { goldenDumps, goldenFacts, goldenFiles, unpackGolden } from "./testing/golden.ts";
import { inlineJobs } from "@odradek/base/inline_jobs";
import { SMALL_COMPACTION, SMALL_LOG } from "./testing/simulated_log.ts";
import { inTemporaryDirectory } from "./testing/temporary.ts";

const test = suite("partitions that Kafka has written");

interface Expected {
  readonly logStartOffset: number;
  readonly highWatermark: number;
  readonly lastStableOffset: number;
  /** The requested epoch, the returned epoch, and its end offset. */
  readonly epochEnds: readonly (readonly number[])[];
  readonly producers: readonly unknown[];
}

const { sinceMs, contents } = goldenFacts();
const PARTITIONS = Object.entries(contents)
  .filter(([key]) => key.startsWith("partition "))
  .map(([key, value]) => [key.slice("partition ".length), value as Expected] as const);
const TRANSACTIONAL = PARTITIONS.filter(([name]) => name.startsWith("od-txn-"));
const DUMPS = goldenDumps().split(/^Dumping /m);
const clock: Clock = { ...systemClock, now: () => sinceMs };
const files = diskFiles({ clock });

async function open(directory: string, opening: Partial<OpenRequest>): Promise<PartitionLog> {
  const config = {
    ...SMALL_LOG,
    segmentBytes: 1 << 20,
    indexIntervalBytes: 256,
    compaction: SMALL_COMPACTION,
    producerIdleMsMax: 86_400_000,
  };
  const defaults = { recoveryPoint: 0, logStartOffset: 0, wasClean: true };
  const request = { directory, config, ...defaults, ...opening };
  return await openLog(request, { files, clock, jobs: inlineJobs(files) });
}

function check(log: PartitionLog, expected: Expected, name: string): void {
  assert.is(log.logStartOffset, expected.logStartOffset, `${name}: start`);
  assert.is(log.endOffset, expected.highWatermark, `${name}: end`);
  const stable = Math.min(log.endOffset, log.producers.firstUndecidedOffset(log.endOffset));
  assert.is(stable, expected.lastStableOffset, `${name}: last stable offset`);
  const aborted = log.segments.flatMap(({ transactions }) => transactions.entries);
  const dump = DUMPS.filter((one) => one.startsWith(`${name}/`)).join("");
  const dumped = dump.match(/producerId: \d+ firstOffset: .*/g) ?? [];
  const parse = (line: string) =>
    Object.fromEntries(line.matchAll(/(\w+): (\d+)/g).map(([, key, n]) => [key, Number(n)]));
  assert.equal(aborted, dumped.map(parse), `${name}: aborted transactions`);
  const epochs = expected.epochEnds.map(([epoch], i) => ({
    epoch,
    startOffset: expected.epochEnds[i - 1]?.[2] ?? expected.logStartOffset,
  }));
  assert.equal(log.epochs.entries, epochs, `${name}: leader epochs`);
}

function checkProducers(log: PartitionLog, expected: Expected, name: string): void {
  // Kafka expires the producers of old timestamps at once, and Odradek after their time to retry.
  log.producers.expire({ now: sinceMs }, log.config.producerIdleMsMax);
  const ours = log.producers.all().map((state) => ({
    producerId: state.producerId,
    producerEpoch: state.epoch,
    lastSequence: lastSequence(state),
    lastTimestamp: state.lastTimestamp,
    coordinatorEpoch: state.coordinatorEpoch,
    ...(state.transactionFirstOffset < 0
      ? {}
      : { transactionStart: state.transactionFirstOffset }),
  })).sort((a, b) => a.producerId - b.producerId);
  assert.equal(ours, expected.producers, `${name}: producers`);
}

test("openLog finds in Kafka's clean directory what Kafka finds", () =>
  inTemporaryDirectory(async (folder) => {
    const root = unpackGolden("clean", folder);
    for (const [name, expected] of PARTITIONS) {
      const log = await open(`${root}/${name}`, { logStartOffset: expected.logStartOffset });
      check(log, expected, name);
      checkProducers(log, expected, name);
      await log.abandon();
    }
    assert.ok(PARTITIONS.length > 30 && TRANSACTIONAL.length === 3);
  }));

test("openLog makes indexes and snapshots anew, with the same entries", () =>
  inTemporaryDirectory(async (folder) => {
    const root = unpackGolden("clean", folder);
    for (const [name, expected] of TRANSACTIONAL) {
      for (const path of goldenFiles(`${root}/${name}`, "index")) rmSync(path);
      for (const path of goldenFiles(`${root}/${name}`, ".snapshot")) rmSync(path);
      const log = await open(`${root}/${name}`, { wasClean: false });
      check(log, expected, name);
      await log.abandon();
    }
  }));

test("openLog makes an index of aborted transactions anew that was damaged", () =>
  inTemporaryDirectory(async (folder) => {
    const root = unpackGolden("clean", folder);
    for (const [name, expected] of TRANSACTIONAL) {
      const [path] = goldenFiles(`${root}/${name}`, ".txnindex");
      cpSync(`${root}/meta.properties`, path ?? "");
      const log = await open(`${root}/${name}`, {});
      check(log, expected, name);
      await log.abandon();
    }
  }));

test.run();
