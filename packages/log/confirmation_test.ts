// When a log confirms its records, and which syncs it starts for that.

import type { Fault } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { LogConfig } from "./log.ts";
import { textBatch } from "./testing/batches.ts";
import { SimulatedLog, SMALL_LOG } from "./testing/simulated_log.ts";

const test = suite("confirmation without a journal");

async function bench(config: Partial<LogConfig> = {}) {
  const world = new SimulatedLog();
  await world.format();
  const log = await world.open({ config: { ...SMALL_LOG, segmentBytes: 1 << 20, ...config } });
  await world.settle(log.flush());
  const append = (count = 1): Promise<void> | undefined => {
    log.append([textBatch(new Array(count).fill("value"), { baseOffset: log.endOffset })]);
    return log.untilConfirmed();
  };
  const start = world.clock.monotonic();
  const syncedBytes = () => world.disk.syncedBytes("/data/t-0/00000000000000000000.log");
  return {
    world,
    log,
    append,
    syncedBytes,
    until: (ms: number) => world.clock.runUntil(start + ms),
  };
}

test("without flush settings, records are confirmed at once and never synced", async () => {
  const { log, append, until, syncedBytes } = await bench();
  assert.is(append(1000), undefined);
  await until(3_600_000);
  assert.equal([log.confirmedOffset, log.recoveryPoint, syncedBytes()], [1000, 0, 0]);
});

test("the append that reaches flush.messages waits for a sync", async () => {
  const { world, log, append, syncedBytes } = await bench({ flushMessages: 10 });
  assert.is(append(9), undefined);
  const confirmed = append(1);
  assert.instance(confirmed, Promise);
  await world.settle(confirmed as Promise<void>);
  assert.equal([log.recoveryPoint, syncedBytes()], [10, log.sizeBytes]);
  assert.is(append(9), undefined, "counted from the last sync");
});

test("flush.ms syncs within that time, and no append waits", async () => {
  const { log, append, until } = await bench({ flushMs: 1000 });
  assert.is(append(), undefined);
  await until(500);
  assert.is(append(), undefined);
  await until(990);
  assert.is(log.recoveryPoint, 0);
  await until(1010);
  assert.is(log.recoveryPoint, 2, "one sync for both, counted from the first");
  assert.is(append(), undefined);
  await until(2100);
  assert.is(log.recoveryPoint, 3);
});

test("an abandoned log does not sync for flush.ms", async () => {
  const { world, log, append, until, syncedBytes } = await bench({ flushMs: 1000 });
  void append();
  await world.settle(log.abandon());
  await until(10_000);
  assert.is(syncedBytes(), 0);
});

test("a failed sync for flush.ms is reported, and fails the next append", async () => {
  const { world, log, append, until } = await bench({ flushMs: 1000 });
  const faults: Fault[] = [];
  log.listen({ logSynced: () => undefined, logFailed: (fault) => faults.push(fault) });
  void append();
  world.disk.faults.fail("/data", ["sync"]);
  await until(2000);
  assert.equal(faults, [log.failure]);
  assert.throws(() => append(), /EIO/);
});

test.run();
