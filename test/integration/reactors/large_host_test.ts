// A node with the chart's memory limit on a large host. Node.js only reports these resources, so
// the test measures the node's peak memory instead of relying on the OOM killer.
// Runs in test:full.
// Runs nightly.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { requiring } from "@odradek/base/testing/requirements";
import { Admin, connect, Producer, topic, unwrap } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";
import { freePort } from "../../harness/ports.ts";
import { startProcess } from "../../harness/processes.ts";

const test = suite("a large host");
const linuxTest = requiring(test, process.platform === "linux", "Linux");

const PARTITIONS = 1000;
const HOST = `
  import os from "node:os";
  import { syncBuiltinESMExports } from "node:module";
  os.availableParallelism = () => 64;
  process.constrainedMemory = () => 2 ** 30;
  syncBuiltinESMExports();`;
const environment = { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(HOST)}` };
/** The memory limit must hold with all reactors running. */
const overrides = ["odradek.reactor.lazy.start.enable=false"];

/** The kernel's peak covers the whole start, and includes mapped files such as the executable. */
function peakMb(pid: number): number {
  const status = readFileSync(`/proc/${pid}/status`, "utf8");
  return (Number(/^VmHWM:\s+(\d+) kB$/m.exec(status)?.[1]) * 1024) / 1e6;
}

/** Appends a record to every partition, and reads back those of all runs. */
async function serve(address: string, run: number): Promise<void> {
  await using cluster = connect(address);
  const created = { name: "t", partitions: PARTITIONS };
  if (run === 0) unwrap((await new Admin(cluster).createTopics([created])).get(created));
  const all = Array.from({ length: PARTITIONS }, (_, partition) => ({ topic: "t", partition }));
  await using producer = new Producer(cluster);
  const value = "x".repeat(10_000);
  const sent = await Promise.all(all.map((one) => producer.send({ ...one, value })));
  assert.equal(new Set(sent.map(({ offset }) => Number(offset))), new Set([run]));
  await using consumer = cluster.consumer(`run-${run}`);
  let unread = (run + 1) * PARTITIONS;
  for await (const batch of consumer.batches(topic("t"))) {
    unread -= [...batch].length;
    if (unread <= 0) break;
  }
  assert.is(unread, 0);
}

linuxTest("with 64 cores and 1 GiB, 1,000 partitions serve and recover below 700 MB", async () => {
  const [folder, port] = [await temporaryFolder("large-host"), await freePort()];
  const dataDir = ["a", "b"].map((name) => join(folder, name)).join();
  try {
    for (const run of [0, 1]) {
      const node = await startProcess({ port, dataDir, environment, overrides });
      try {
        await serve(node.address, run);
        if (run === 1) assert.match(node.output(), '"reactor-2"');
        assert.ok(peakMb(node.pid) < 700, `${peakMb(node.pid)} MB in run ${run}`);
      } finally {
        await node.kill();
      }
    }
  } finally {
    await removeFolder(folder);
  }
});

test.run();
