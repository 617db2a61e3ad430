// Large appends with real threads, sockets and disks: their buffers are reused while other threads
// write them.
// Runs in test:full.

import { execFileSync } from "node:child_process";
import { statfsSync, statSync } from "node:fs";
import { join } from "node:path";
import { Fault, seededRandom, systemClock } from "@odradek/base";
import { requiring } from "@odradek/base/testing/requirements";
import { Admin, connect, Producer, unwrap } from "@odradek/client";
import { diskFiles } from "@odradek/log/disk/files";
import { CODECS } from "@odradek/protocol/records/compression";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { NODES, startCluster } from "../../harness/cluster.ts";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";
import { differencesOf, recordsIn } from "../../harness/log_files.ts";
import { canCreateVolumes, FailingVolume } from "./failing_volume.ts";

const test = suite("large appends");
const rootTest = requiring(test, canCreateVolumes, "root and loop devices");

const MIB = 1024 * 1024;
const PARTITIONS = 10;
const ROUNDS = 4;

test("concurrent large and small batches of all codecs reach all replicas intact", async () => {
  await using nodes = await startCluster({ config: ["odradek.reactors=2"] });
  await using cluster = connect(nodes.addresses);
  const topic = { name: "t", partitions: PARTITIONS, replicationFactor: 3 };
  unwrap((await new Admin(cluster).createTopics([topic])).get(topic));
  const random = seededRandom(1);
  const noise = random.bytes(MIB / 2);
  await Promise.all(
    CODECS.map(async (compression) => {
      await using producer = new Producer(cluster, { compression, requestBytesMax: 4 * MIB });
      const records = Array.from({ length: ROUNDS * PARTITIONS }, (_, i) => {
        const value = noise.subarray(0, random.below(4) === 0 ? 100 : random.below(noise.length));
        return { topic: "t", partition: i % PARTITIONS, value };
      });
      await Promise.all(records.map((record) => producer.send(record)));
    }),
  );
  const folders = NODES.map((id) => nodes.folderOf(id));
  assert.equal(await differencesOf(folders, { topic: "t", partitions: PARTITIONS }), []);
  for (let partition = 0; partition < PARTITIONS; partition++) {
    assert.is(await recordsIn(`${folders[0]}/t-${partition}`), ROUNDS * CODECS.length);
  }
  for (const id of NODES) assert.not.match(nodes.outputOf(id), /Cannot call the \w+ library/);
});

rootTest("a staged write that runs out of space leaves the file unchanged", async () => {
  await using cleanup = new AsyncDisposableStack();
  const root = cleanup.adopt(await temporaryFolder("staged"), removeFolder);
  const volume = cleanup.use(new FailingVolume(join(root, "volume")));
  const { bavail, bsize } = statfsSync(volume.path);
  execFileSync("fallocate", ["-l", `${bavail * bsize - MIB}`, join(volume.path, "filler")]);
  const files = diskFiles({ clock: systemClock });
  const file = await files.open(join(volume.path, "file"), { create: true });
  cleanup.defer(() => file.close());
  file.write([Buffer.from("old")], 0);
  const error = await file.stage([new Uint8Array(32 * MIB)]).catch((thrown: unknown) => thrown);
  assert.is(error instanceof Fault && error.kind, "disk full");
  assert.equal([file.size, statSync(file.path).size], [3, 3]);
  file.write([Buffer.from("new")], 3);
});

rootTest("a write that runs out of space after a whole part syncs its rollback", async () => {
  await using cleanup = new AsyncDisposableStack();
  const root = cleanup.adopt(await temporaryFolder("rollback"), removeFolder);
  const volume = cleanup.use(new FailingVolume(join(root, "volume")));
  const { bavail, bsize } = statfsSync(volume.path);
  execFileSync("fallocate", ["-l", String(bavail * bsize - MIB), join(volume.path, "filler")]);
  let syncs = 0;
  const files = diskFiles({ clock: systemClock, synced: () => void syncs++ });
  const file = await files.open(join(volume.path, "file"), { create: true });
  cleanup.defer(() => file.close());
  const [small, large] = [Buffer.from("whole"), new Uint8Array(32 * MIB)];
  const isFull = (error: unknown) => error instanceof Fault && error.kind === "disk full";
  assert.throws(() => file.write([large, small], 0), isFull);
  assert.is(syncs, 0);
  assert.throws(() => file.write([small, large], 0), isFull);
  assert.equal([syncs, statSync(file.path).size], [1, 0]);
});

test.run();
