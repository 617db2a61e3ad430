// A node with three reactors whose optional system calls fail.
// Runs in test:full.
// Runs nightly.

import { join } from "node:path";
import { connect, Consumer } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";
import { freePort } from "../../harness/ports.ts";
import { startProcess } from "../../harness/processes.ts";

const test = suite("missing system calls");

/** Two sets, because some calls are the fallbacks of others. */
const DENIED = {
  ENOSYS:
    "mremap,sendfile,process_vm_readv,MADV_POPULATE_READ,cachestat,mincore," +
    "fdatasync,lseek,F_OFD_SETLK,F_DUPFD_CLOEXEC,TCP_NOTSENT_LOWAT,sched_setattr",
  EPERM: "mmap,setpriority,statx",
};
const PARTITIONS = Array.from({ length: 24 }, (_, partition) => partition);
const payload = (partition: number): Buffer => Buffer.alloc(200_000, partition + 1);

async function writeAndRead(address: string, topic: string, topics: readonly string[]) {
  await using kafka = connect(address);
  await kafka.admin.createTopics([{ name: topic, partitions: PARTITIONS.length }]);
  const records = PARTITIONS.map((partition) => ({ topic, partition, value: payload(partition) }));
  const producer = kafka.producer();
  await Promise.all(records.map((record) => producer.send(record)));
  for (const name of topics) {
    for (const partition of PARTITIONS) {
      const start = { topic: name, partition, offset: "earliest" } as const;
      for await (const { value } of new Consumer(kafka).consume(start)) {
        assert.ok(value !== null && payload(partition).equals(value));
        break;
      }
    }
  }
  // A deletion unmaps segments of which other reactors have views.
  await kafka.admin.deleteTopics(topics.filter((name) => name !== topic));
}

for (const [errno, calls] of Object.entries(process.platform === "linux" ? DENIED : {})) {
  test(`a node serves, recovers and logs its fallbacks if calls fail with ${errno}`, async () => {
    const dataDir = await temporaryFolder("missing-calls");
    const through = [process.execPath, join(import.meta.dirname, "deny_calls.ts"), errno, calls];
    const overrides = [
      "odradek.reactors=3",
      "odradek.fsync=always",
      "odradek.reactor.balancing.enable=false",
    ];
    const start = async () => startProcess({ port: await freePort(), dataDir, through, overrides });
    let node = await start();
    try {
      await writeAndRead(node.address, "warm", ["warm"]);
      const second = await start().then((other) => other.kill(), String);
      assert.match(String(second), /lock/);
      await node.kill();
      node = await start();
      await writeAndRead(node.address, "new", ["warm", "new"]);
      assert.is(await node.stop(), 0);
      const [line = ""] = /Using fallbacks.*/.exec(node.output()) ?? [];
      const named = line.replaceAll(/\(.*?\)/g, "").split(/\W+/);
      for (const call of calls.split(",")) assert.ok(named.includes(call), `${call} in ${line}`);
      assert.not.match(node.output(), /"level":"error"/);
    } finally {
      await node.kill();
      await removeFolder(dataDir);
    }
  });
}

test.run();
