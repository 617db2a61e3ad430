// A real read error on one of two log directories takes that directory offline, and no other.
// Runs in test:full.

import { readdirSync } from "node:fs";
import { join } from "node:path";
import { requiring } from "@odradek/base/testing/requirements";
import { Admin, type Cluster, connect, Consumer, Producer, unwrap } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";
import { freePort } from "../../harness/ports.ts";
import { startProcess } from "../../harness/processes.ts";
import { until } from "../../harness/wait.ts";
import { canCreateVolumes, FailingVolume } from "./failing_volume.ts";

const test = suite("read errors");
const rootTest = requiring(test, canCreateVolumes, "root and loop devices");

const PARTITIONS = 2;
const RECORDS = 12;
const OFFLINE = /is offline until the next start: Cannot read .*EIO/;
const WAIT_MS_MAX = 60_000;

interface Case {
  /** The file whose pages are evicted, and the position from which they are. */
  readonly suffix: string;
  readonly position: number;
  readonly restarts: boolean;
}

const CASES: Readonly<Record<string, Case>> = {
  "recent records": { suffix: "log", position: 0, restarts: false },
  "records after a readable header": { suffix: "log", position: 256 << 10, restarts: false },
  "an index after a restart": { suffix: "index", position: 0, restarts: true },
};

for (const [name, { suffix, position, restarts }] of Object.entries(CASES)) {
  rootTest(`a node survives a read error in ${name}`, async () => {
    await using cleanup = new AsyncDisposableStack();
    const root = cleanup.adopt(await temporaryFolder("read-error"), removeFolder);
    const volume = cleanup.use(new FailingVolume(join(root, "volume")));
    const failing = join(volume.path, "logs");
    const overrides = [
      `log.dirs=${failing},${join(root, "healthy")}`,
      `metadata.log.dir=${join(root, "metadata")}`,
      // A checkpoint would find the failure before the read does.
      "replica.high.watermark.checkpoint.interval.ms=3600000",
      "log.flush.offset.checkpoint.interval.ms=3600000",
      "log.flush.start.offset.checkpoint.interval.ms=3600000",
    ];
    const options = { port: await freePort(), dataDir: root, overrides };
    let node = await startProcess(options);
    cleanup.defer(() => node.kill());
    await produce(node.address);
    if (restarts) {
      await node.stop();
      node = await startProcess(options);
    }
    const victim = readdirSync(failing).includes("t-0") ? 0 : 1;
    const file = join(failing, `t-${victim}`, `${"0".repeat(20)}.${suffix}`);
    await until(`the eviction of ${file}`, () => volume.evict(file, position));
    await volume.fail();

    const cluster = cleanup.adopt(connect(node.address), (one) => one.close());
    const stop = new AbortController();
    cleanup.defer(() => stop.abort());
    const died = node.ended().then(() => assert.unreachable(`The node died:\n${node.output()}`));
    let outcome = "is still waiting";
    void consume(cluster, victim, stop.signal).then(
      (count) => (outcome = `read ${count} records`),
      (error: unknown) => (outcome = `failed with ${error}`),
    );
    const isOffline = until(
      () => `the directory to go offline. The consumer ${outcome}:\n${node.output()}`,
      () => stop.signal.aborted || OFFLINE.test(node.output()),
    );
    await Promise.race([isOffline, died]);
    assert.match(node.output(), OFFLINE);
    const deadline = AbortSignal.timeout(WAIT_MS_MAX);
    assert.is(await Promise.race([consume(cluster, 1 - victim, deadline), died]), RECORDS);
  });
}

async function produce(address: string): Promise<void> {
  await using cluster = connect(address);
  const topic = { name: "t", partitions: PARTITIONS };
  unwrap((await new Admin(cluster).createTopics([topic])).get(topic));
  await using producer = new Producer(cluster);
  for (let i = 0; i < PARTITIONS * RECORDS; i++) {
    await producer.send({ topic: "t", partition: i % PARTITIONS, value: "x".repeat(50_000) });
  }
}

/** Returns the number of records that were read. */
async function consume(cluster: Cluster, partition: number, signal: AbortSignal): Promise<number> {
  let count = 0;
  for await (const _ of new Consumer(cluster).consume({
    topic: "t",
    partition,
    offset: 0,
    signal,
  })) {
    if (++count === RECORDS) break;
  }
  return count;
}

test.run();
