// A sync that fails or hangs confirms nothing, and takes the log directory offline.
// Runs in test:full.

import { readdirSync } from "node:fs";
import { join } from "node:path";
import { requiring } from "@odradek/base/testing/requirements";
import { connect, unwrap } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { slowCalls } from "../harness/faults/slow_calls.ts";
import { Volume } from "../harness/faults/volume.ts";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { freePort } from "../harness/ports.ts";
import { type NodeProcess, startProcess } from "../harness/processes.ts";
import { until } from "../harness/wait.ts";

const all = suite("a failed sync of the journal");
const test = requiring(all, process.platform === "linux" && process.getuid?.() === 0, "root");

type Fault = (volume: Volume, node: NodeProcess) => Promise<(() => Promise<void>) | void>;

const FAULTS: Record<string, Fault> = {
  fails: (volume) => volume.failDevice(),
  hangs({ logDirectory }, { pid }) {
    const paths = readdirSync(logDirectory)
      .filter((name) => name.startsWith(".odradek_journal_"))
      .map((name) => join(logDirectory, name));
    assert.is(paths.length, 2);
    return slowCalls(pid, { calls: ["fdatasync"], delayMs: 60_000, paths });
  },
};

for (const [name, fault] of Object.entries(FAULTS)) {
  test(`a sync that ${name} confirms nothing, and takes the directory offline`, async () => {
    await using cleanup = new AsyncDisposableStack();
    const volume = cleanup.use(await Volume.create("loop"));
    const folder = cleanup.adopt(await temporaryFolder("failed-sync"), removeFolder);
    const overrides = [
      `log.dirs=${volume.logDirectory},${folder}`,
      `metadata.log.dir=${folder}`,
      "odradek.stall.timeout.ms=3000",
      // A disk that completes other writes counts as slow, not as hung.
      "replica.high.watermark.checkpoint.interval.ms=60000",
    ];
    const options = { port: await freePort(), dataDir: folder, overrides };
    const node = cleanup.adopt(await startProcess(options), (one) => one.kill());
    await using kafka = connect(node.address);
    (await kafka.admin.createTopics([{ name: "t", partitions: 2 }])).forEach(unwrap);
    const send = async (partition: number): Promise<string> => {
      await using producer = kafka.producer({ deliveryTimeoutMs: 5000, lingerMs: 0 });
      return await producer.send({ topic: "t", partition, value: "v" }).then(
        () => "acknowledged",
        () => "failed",
      );
    };
    for (const partition of [0, 1, 0, 1]) assert.is(await send(partition), "acknowledged");
    const affected = readdirSync(volume.logDirectory).includes("t-0") ? 0 : 1;
    const heal = await fault(volume, node);
    if (heal) cleanup.defer(heal);
    assert.is(await send(affected), "failed");
    await until(node.output, () => node.output().includes(`${volume.logDirectory}\\" is offline`));
    assert.is(await send(1 - affected), "acknowledged");
  });
}

all.run();
