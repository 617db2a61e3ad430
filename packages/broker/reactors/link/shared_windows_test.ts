// A log moves between reactors while a response still refers to its mapped bytes.

import { MessageChannel } from "node:worker_threads";
import { type Clock, type Files, type Lease, systemClock } from "@odradek/base";
import { inlineJobs } from "@odradek/base/inline_jobs";
import { openLog, PartitionLog, resumedState } from "@odradek/log";
import { diskFiles } from "@odradek/log/disk/files";
import { ForeignWindows } from "@odradek/log/disk/foreign_windows";
import { textBatch, textsIn } from "@odradek/log/testing/batches";
import { SMALL_LOG } from "@odradek/log/testing/simulated_log";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { ReactorLink } from "./link.ts";
import { shareWindows } from "./shared_windows.ts";

const test = suite("reactors/link/shared_windows");

/** Shortens the wait for leases. */
const clock: Clock = { ...systemClock, monotonic: () => 50 * systemClock.monotonic() };
const config = { ...SMALL_LOG, segmentBytes: 1 << 20, deleteDelayMs: 0 };
/** Long enough that a read maps it instead of copying it. */
const textAt = (offset: number): string => `record ${offset}`.padEnd(2000);

interface Reactor {
  readonly link: ReactorLink;
  readonly files: Files;
}

/** The log has 20 records and belongs to the first reactor. */
async function withLog(
  use: (log: PartitionLog, first: Reactor, second: Reactor) => Promise<PartitionLog>,
): Promise<void> {
  const { port1, port2 } = new MessageChannel();
  const [first, second] = [port1, port2].map((port) => {
    const link = new ReactorLink(port, new ForeignWindows());
    return { link, files: diskFiles({ clock, ...shareWindows([link], clock) }) };
  }) as [Reactor, Reactor];
  await inTemporaryDirectory(async (root) => {
    const { files } = first;
    const log = await openLog(
      { directory: `${root}/t-0`, wasClean: false, recoveryPoint: 0, logStartOffset: 0, config },
      { files, clock: systemClock, jobs: inlineJobs(files) },
    );
    for (let i = 0; i < 20; i++) log.append([textBatch([textAt(i)], { baseOffset: i })]);
    await log.flush();
    await (await use(log, first, second)).abandon();
  }).finally(() => first.link.close());
}

async function move(log: PartitionLog, { files }: Reactor): Promise<PartitionLog> {
  const state = resumedState(log.handOver(), { config, lowerCheckpoints: undefined }, files);
  await log.abandon();
  return new PartitionLog(state, files, systemClock);
}

/** Returns the lease of a response that its client does not read, and why it was destroyed. */
async function stall(log: PartitionLog, offset: number): Promise<[Lease, string[]]> {
  const request = { offset, upTo: 20, bytesMax: 100, minOneBatch: true, isOnlySent: true };
  const { lease } = await log.read(request);
  assert.ok(lease);
  const causes: string[] = [];
  lease.holder = { destroy: ({ message }) => void causes.push(message) };
  return [lease, causes];
}

for (const isBack of [false, true]) {
  const owner = isBack ? "the same reactor after two moves" : "the next owner";
  test(`a truncation by ${owner} revokes the leases on the removed bytes only`, () =>
    withLog(async (before, first, second) => {
      const [below, belowCauses] = await stall(before, 9);
      const [above, aboveCauses] = await stall(before, 10);
      let log = await move(before, second);
      if (isBack) log = await move(log, first);
      assert.equal(aboveCauses, [], "a move revokes nothing");
      await log.truncateTo(10);
      assert.match(aboveCauses.join(), /were truncated while they were read/);
      assert.equal(belowCauses, []);
      assert.equal([below.isRevoked, above.isRevoked], [undefined, true]);
      assert.equal(textsIn(below.bytes), [[9, textAt(9)]]);
      below.release();
      return log;
    }));
}

test("a truncation does not wait for a reactor that has stopped", () =>
  withLog(async (before, first, second) => {
    const log = await move(before, second);
    const truncated = log.truncateTo(10);
    first.link.close();
    await truncated;
    assert.is(log.endOffset, 10);
    return log;
  }));

test.run();
