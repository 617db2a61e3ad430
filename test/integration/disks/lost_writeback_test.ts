// A disk loses a write while its killed broker is down, and the machine does not reboot.
// Runs in test:full.

import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { requiring } from "@odradek/base/testing/requirements";
import { Admin, connect, Producer } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { SmallVolume } from "../../harness/faults/small_volume.ts";
import { startCluster } from "../../harness/cluster.ts";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";
import { differencesOf, recordsIn } from "../../harness/log_files.ts";
import { ensureTopics } from "../../harness/topics.ts";
import { until } from "../../harness/wait.ts";
import { canCreateVolumes, FailingVolume } from "./failing_volume.ts";

const test = suite("lost writeback");
const rootTest = requiring(test, canCreateVolumes, "root and loop devices");

const [VICTIM, HEALTHY] = [2, 3];
const RECORDS = 40;

async function produce(addresses: string, logs: string) {
  await using cluster = connect(addresses);
  const configs = { "min.insync.replicas": "2" };
  const admin = new Admin(cluster);
  await ensureTopics(admin, [{ name: "t", partitions: 1, replicationFactor: 2, configs }]);
  await using producer = new Producer(cluster);
  for (let i = 0; i < RECORDS; i++) {
    await producer.send({ topic: "t", value: "x".repeat(50_000) });
    // Only the later records are lost, not the file system's own structures.
    if (i === 0) spawnSync("sync", ["--file-system", logs]);
  }
}

rootTest("a replica whose writeback failed after a kill does not truncate the others", async () => {
  await using cleanup = new AsyncDisposableStack();
  const root = cleanup.adopt(await temporaryFolder("writeback"), removeFolder);
  // The image is sparse, so its device rejects new blocks while this pool is full.
  const pool = cleanup.use(await SmallVolume.mount(join(root, "pool")));
  // With this option, ext4 reads a lost block as zeros instead of failing.
  const volume = cleanup.use(new FailingVolume(join(pool.folder, "volume"), ["dioread_lock"]));
  const logs = join(volume.path, "logs");
  const nodes = cleanup.use(
    await startCluster({
      nodes: [{ role: "controller" }, { role: "broker" }, { role: "broker" }],
      // The records are newer than the last checkpoint, as those of the last seconds always are.
      config: [
        "odradek.fsync=kafka",
        "replica.high.watermark.checkpoint.interval.ms=3600000",
        "log.flush.offset.checkpoint.interval.ms=3600000",
        "log.flush.start.offset.checkpoint.interval.ms=3600000",
      ],
      configOf: (id, folder) =>
        id === VICTIM ? [`log.dirs=${logs}`, `metadata.log.dir=${folder}`] : [],
    }),
  );
  await produce(nodes.addresses, logs);
  await Promise.all([nodes.kill(VICTIM), nodes.kill(HEALTHY)]);
  await until("both brokers are fenced", () => nodes.outputOf(1).match(/is fenced/g)?.length === 2);

  const segment = join(logs, "t-0", `${"0".repeat(20)}.log`);
  await pool.fill();
  // This sync consumes the inode's error, which has the same effect as evicting the inode.
  assert.is.not(spawnSync("sync", ["--data", segment]).status, 0, "writeback has failed");
  await pool.free();
  spawnSync("dd", [`if=${segment}`, "iflag=nocache", "count=0"]);

  await nodes.start(VICTIM);
  await nodes.start(HEALTHY);
  const folders = [logs, nodes.folderOf(HEALTHY)];
  const target = { topic: "t", partitions: 1 };
  await until("equal replicas", async () => (await differencesOf(folders, target)).length === 0);
  for (const folder of folders) {
    assert.is(await recordsIn(join(folder, "t-0")), RECORDS, nodes.logOf(HEALTHY));
  }
});

test.run();
