// One of two log directories of a broker fails: other brokers lead what lies there, and what lies
// in the other one stays.
// Runs in test:full.

import { readdirSync, truncateSync } from "node:fs";
import { join } from "node:path";
import { Admin, connect, Producer, unwrap } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { startCluster } from "../harness/cluster.ts";
import { eventually } from "../harness/wait.ts";

const test = suite("a directory of a broker fails");

/** Several in a directory, of several threads. */
const PARTITIONS = 12;
/** Within it a replica would come back into sync that is still fetched for. */
const FETCH_ON_MS = 2000;

test("leaders leave a log directory that has failed, and no other", async () => {
  const folders: string[] = [];
  await using nodes = await startCluster({
    // Who is in sync by mistake stays so: then writes wait for a disk that is dead.
    config: ["replica.lag.time.max.ms=3600000"],
    configOf: (id, folder) => {
      if (id !== 1) return [];
      folders.push(...["a", "b"].map((name) => join(folder, name)));
      return [
        `log.dirs=${folders.join(",")}`,
        `metadata.log.dir=${join(folder, "metadata")}`,
        "odradek.reactors=3",
      ];
    },
  });
  await using cluster = connect(nodes.addresses);
  const admin = new Admin(cluster);
  const replicas = Array.from({ length: PARTITIONS }, () => [1, 2]);
  const topic = { name: "t", replicas };
  unwrap((await admin.createTopics([topic])).get(topic));
  await using producer = new Producer(cluster, { deliveryTimeoutMs: 60_000 });
  const write = () =>
    Promise.all(replicas.map((_, partition) =>
      producer.send({ topic: "t", partition, value: "x".repeat(1000) })
    ));
  await write();
  const partitionsIn = (folder: string): number[] =>
    readdirSync(folder).flatMap((name) => /^t-(\d+)$/.exec(name)?.slice(1).map(Number) ?? []);
  const [victims = [], others = []] = folders.map(partitionsIn);
  assert.ok(victims.length > 0 && others.length > 0, "both directories are used");
  truncateSync(join(folders[0] ?? "", `t-${victims[0]}`, "00000000000000000000.log"), 0);
  // Whoever reads or writes there finds it out.
  await write();
  const leaders = async (): Promise<number[]> => {
    const { partitions } = unwrap((await admin.describeTopics(["t"])).get("t"));
    return partitions.map(({ leader = -1 }) => leader);
  };
  const expected = replicas.map((_, partition) => (victims.includes(partition) ? 2 : 1));
  await eventually(async () => assert.equal(await leaders(), expected));
  // The threads that have not met the failure themselves do not go on with what lies there.
  const until = Date.now() + FETCH_ON_MS;
  while (Date.now() < until) await write();
  const { partitions } = unwrap((await admin.describeTopics(["t"])).get("t"));
  const inSync = expected.map((leader) => leader === 2 ? "2" : "1,2");
  assert.equal(partitions.map((one) => `${[...one.inSyncReplicas].sort()}`), inSync);
});

test.run();
