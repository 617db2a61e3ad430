// A copy that is made while its log changes ends up identical to the log.
// Runs in test:full.

import { type Random, seededRandom, sleep } from "@odradek/base";
import { inlineJobs } from "@odradek/base/inline_jobs";
import { Batch } from "@odradek/protocol/records/batch";
import { buildBatch } from "@odradek/protocol/records/builder";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { PartitionLog } from "../log.ts";
import { markerBatch } from "../testing/batches.ts";
import { SimulatedLog, SMALL_COMPACTION, SMALL_LOG } from "../testing/simulated_log.ts";
import { type LogCopy, SourceFault } from "./log_copy.ts";

const test = suite("log copy");

const [FUTURE, TARGET] = ["/other/future", "/other/t-0"];
const CONFIG = { ...SMALL_LOG, compaction: SMALL_COMPACTION };

class Bench extends SimulatedLog {
  #nextProducerId = 0;

  async begin(): Promise<{ log: PartitionLog; copy: LogCopy }> {
    await this.format();
    await this.settle(this.files.makeDirectory(FUTURE));
    await this.settle(this.files.syncDirectory("/"));
    const log = await this.open({ config: CONFIG });
    return { log, copy: log.copyTo(FUTURE) };
  }

  /** Appends a record, or an aborted transaction. */
  async write(log: PartitionLog, random: Random): Promise<void> {
    const record = { key: Uint8Array.of(random.below(40)), value: random.bytes(random.below(400)) };
    const header = { baseOffset: log.endOffset, leaderEpoch: 0, timestamp: this.clock.now() };
    const producer = { producerId: this.#nextProducerId++, producerEpoch: 0 };
    const transaction = { ...header, ...producer, baseSequence: 0, isTransactional: true };
    const marker = { ...producer, baseOffset: log.endOffset + 1, isCommit: false };
    const batches =
      random.below(4) === 0
        ? [new Batch(buildBatch([record], transaction)), markerBatch(marker)]
        : [new Batch(buildBatch([record], header))];
    if (log.mustRoll(batches)) await log.roll();
    log.append(batches);
  }

  async change(log: PartitionLog, random: Random): Promise<void> {
    const { files, clock } = this;
    const choice = random.below(30);
    if (choice === 0) await log.truncateTo(Math.max(0, log.endOffset - random.below(12)));
    else if (choice === 1) log.removeFirst(log.segments.slice(0, 1));
    else if (choice === 2) {
      const context = { jobs: inlineJobs(files, clock), signal: new AbortController().signal };
      await log.compact(log.firstUndecidedOffset(log.endOffset), context);
    } else if (choice === 3 && random.below(10) === 0) await log.truncateFully(log.endOffset + 5);
    else await this.write(log, random);
  }

  /** The segment files and producer snapshots of a directory. */
  async filesIn(directory: string): Promise<Record<string, string>> {
    const found: Record<string, string> = {};
    for (const { name } of (await this.files.list(directory)) ?? []) {
      if (!/^\d+\.[a-z]+$/.test(name)) continue;
      const bytes = await this.files.readWhole(`${directory}/${name}`);
      found[name] = Buffer.from(bytes ?? []).toString("hex");
    }
    return found;
  }

  async switchOver(copy: LogCopy): Promise<void> {
    await copy.whileFrozen(async () => {
      await copy.finish(() => undefined);
      assert.equal(await this.filesIn(FUTURE), await this.filesIn(this.directory));
      await this.files.rename(FUTURE, TARGET);
      await this.files.syncDirectory("/other");
      await copy.switchTo({ directory: TARGET, lowerCheckpoints: async () => undefined })();
      await this.files.remove(this.directory);
    });
  }
}

test("appends, truncations, retention and compaction during the passes", async () => {
  for (let seed = 1; seed <= 25; seed++) {
    const [bench, random] = [new Bench(seed), seededRandom(seed)];
    const { log, copy } = await bench.begin();
    let isChanging = true;
    const change = async (): Promise<void> => {
      for (let i = 0; i < 150; i++) {
        await bench.change(log, random);
        await sleep(bench.clock, random.below(3));
      }
      isChanging = false;
    };
    const follow = async (): Promise<void> => {
      while (isChanging) await copy.pass(() => sleep(bench.clock, random.below(5)));
    };
    await bench.settle(Promise.all([change(), follow()]));
    await bench.settle(bench.switchOver(copy));
    for (let i = 0; i < 10; i++) await bench.settle(bench.write(log, random));
    await bench.settle(log.flush());
    const { logStartOffset: startOffset, endOffset } = log;
    const records = await bench.read(log, startOffset);
    bench.crash({ losesPower: true });
    const request = { directory: TARGET, config: CONFIG, recoveryPoint: endOffset };
    const reopened = await bench.open({ ...request, logStartOffset: startOffset });
    assert.is(reopened.endOffset, endOffset, `seed ${seed}`);
    assert.equal(await bench.read(reopened, startOffset), records, `seed ${seed}`);
  }
});

test("a fault says which disk has failed", async () => {
  for (const path of ["/data", "/other"]) {
    const bench = new Bench();
    const { log, copy } = await bench.begin();
    await bench.settle(bench.write(log, seededRandom(1)));
    bench.disk.faults.fail(path);
    const error = await bench.settle(copy.pass(() => undefined).catch((thrown) => thrown));
    assert.equal([error.kind, error instanceof SourceFault], ["disk", path === "/data"]);
  }
});

test.run();
