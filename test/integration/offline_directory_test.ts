// Log directories that fail: a node goes on without them while one is left, at a start as later.
// Runs in test:full, for about 40 s.

import {
  existsSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { Admin, type Cluster, connect, Consumer, Producer, unwrap } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { freePort } from "../harness/ports.ts";
import { startProcess } from "../harness/processes.ts";

const test = suite("log directories that fail");

const PARTITIONS = 4;

for (const reactors of [1, 3]) {
  test(`a node goes on without the directory of a cut file (${reactors} reactors)`, async () => {
    const root = await temporaryFolder("cut");
    const port = await freePort();
    // Directories that are there, of which one's name begins with the other's: see `files.ts`.
    const dirs = ["disk1", "disk10"].map((name) => join(root, name));
    for (const dir of dirs) mkdirSync(dir);
    const overrides = [
      `log.dirs=${dirs.join(",")}`,
      `metadata.log.dir=${join(root, "metadata")}`,
      `odradek.reactors=${reactors}`,
    ];
    const node = await startProcess({ port, dataDir: root, overrides });
    const cluster = connect(node.address);
    try {
      await makeTopic(cluster);
      const write = (partition: number) => writeTo(cluster, partition);
      for (let partition = 0; partition < PARTITIONS; partition++) await write(partition);
      const [victims = [], others = []] = dirs.map(partitionsIn);
      assert.ok(victims.length > 0 && others.length > 0, "both directories are used");
      for (const partition of victims) {
        truncateSync(join(dirs[0] ?? "", `t-${partition}`, "00000000000000000000.log"), 0);
      }
      assert.ok(await fails(() => firstOf(cluster, victims[0] ?? 0)), "what was cut");
      const failed = await Promise.all(victims.map((partition) => fails(() => write(partition))));
      assert.ok(failed.every((one) => one));
      for (const partition of others) {
        await write(partition);
        assert.is((await firstOf(cluster, partition)).length, 10_000);
      }
      assert.match(node.output(), /is offline until the next start: .*it was truncated/);
    } finally {
      await cluster[Symbol.asyncDispose]();
      assert.is(await node.stop(), 0);
      await removeFolder(root);
    }
  });
}

test("a node whose last log directory fails ends with a line and exit status 1", async () => {
  const root = await temporaryFolder("halt");
  const [dir, port] = [join(root, "a"), await freePort()];
  const overrides = [`log.dirs=${dir}`, `metadata.log.dir=${join(root, "metadata")}`];
  const node = await startProcess({ port, dataDir: root, overrides });
  const cluster = connect(node.address);
  try {
    await makeTopic(cluster);
    await writeTo(cluster, 0);
    truncateSync(join(dir, "t-0", "00000000000000000000.log"), 0);
    assert.ok(await fails(() => firstOf(cluster, 0)));
    assert.is(await node.ended(), 1);
    const line = `^odradek: All log directories have failed: "${dir}"; check their disks$`;
    assert.match(node.output(), new RegExp(line, "m"));
    // The next start must not say that nothing is lost.
    assert.not.ok(existsSync(join(dir, ".kafka_cleanshutdown")));
  } finally {
    cluster.close();
    await node.kill();
    await removeFolder(root);
  }
});

for (const reactors of [1, 3]) {
  test(`a node starts without a directory that it cannot read (${reactors} reactors)`, async () => {
    const root = await temporaryFolder("missing");
    const [a, b] = [join(root, "a"), join(root, "b")];
    const overrides = [
      `log.dirs=${a},${b}`,
      `metadata.log.dir=${join(root, "metadata")}`,
      `odradek.reactors=${reactors}`,
    ];
    const start = async (use: (cluster: Cluster, output: () => string) => Promise<void>) => {
      const node = await startProcess({ port: await freePort(), dataDir: root, overrides });
      const cluster = connect(node.address);
      try {
        await use(cluster, () => node.output());
      } finally {
        cluster.close();
        assert.is(await node.stop(), 0);
      }
    };
    const all = Array.from({ length: PARTITIONS }, (_, partition) => partition);
    try {
      await start(async (cluster) => {
        await makeTopic(cluster);
        for (const partition of all) await writeTo(cluster, partition);
      });
      const missing = partitionsIn(b).sort();
      assert.ok(missing.length > 0 && missing.length < PARTITIONS, "both directories are used");
      // Nobody can read it, root neither.
      renameSync(b, `${b}.away`);
      writeFileSync(b, "");
      await start(async (cluster, output) => {
        assert.match(output(), `Log directory \\"${b}\\" is offline until the next start`);
        // At once: each takes its time to fail.
        const failed = async (use: typeof firstOf | typeof writeTo) => {
          const outcomes = await Promise.all(all.map((one) => fails(() => use(cluster, one))));
          return all.filter((partition) => outcomes[partition]);
        };
        const [unread, unwritten] = await Promise.all([failed(firstOf), failed(writeTo)]);
        assert.equal([unread, unwritten], [missing, missing]);
        const later = { name: "later", partitions: 2 };
        unwrap((await new Admin(cluster).createTopics([later])).get(later));
      });
      rmSync(b);
      renameSync(`${b}.away`, b);
      await start(async (cluster) => {
        for (const partition of all) assert.is((await firstOf(cluster, partition)).length, 10_000);
      });
    } finally {
      await removeFolder(root);
    }
  });
}

async function makeTopic(cluster: Cluster): Promise<void> {
  const topic = { name: "t", partitions: PARTITIONS };
  unwrap((await new Admin(cluster).createTopics([topic])).get(topic));
}

async function writeTo(cluster: Cluster, partition: number): Promise<void> {
  await using producer = new Producer(cluster, { deliveryTimeoutMs: 3000 });
  await producer.send({ topic: "t", partition, value: "x".repeat(10_000) });
}

function partitionsIn(directory: string): number[] {
  return readdirSync(directory).map((name) => /^t-(\d+)$/.exec(name)?.[1])
    .filter((partition) => partition !== undefined).map(Number);
}

async function fails(action: () => Promise<unknown>): Promise<boolean> {
  return await action().then(() => false, () => true);
}

/** The first record's value; rejects if it does not come soon. */
async function firstOf(cluster: Cluster, partition: number): Promise<string> {
  const giveUp = new AbortController();
  // That of `AbortSignal.timeout` would not keep this process alive once the node has ended.
  const timer = setTimeout(() => giveUp.abort(), 5000);
  const { signal } = giveUp;
  const consumer = new Consumer(cluster);
  try {
    for await (
      const { value } of consumer.consume({ topic: "t", partition, offset: "earliest", signal })
    ) {
      return new TextDecoder().decode(value ?? undefined);
    }
  } finally {
    clearTimeout(timer);
  }
  throw new Error("no record");
}

test.run();
