// A node that has lost its volume comes back: it is alive all the time, and says that it is ready
// only when its replicas are in sync again.
// Runs in test:full.

import { Admin, type Cluster, type ConfigChange, connect, Producer, unwrap } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { NODES, startCluster } from "../harness/cluster.ts";
import { removeFolder } from "../harness/folders.ts";
import { freePorts } from "../harness/ports.ts";
import { until } from "../harness/wait.ts";

const test = suite("readiness");

const TOPIC = { name: "lost", partitions: 3, replicationFactor: 3 } as const;
const LOST = 3;
/** More of each partition than a follower gets at once, however little it may. */
const RECORDS = { count: 12, bytes: 900_000 } as const;
const NOT_IN_SYNC = /^broker: 3 of 3 replicas are not in sync yet, \d+ MB copied so far$/;

/** The least that a follower may be allowed, in bytes a second. */
const SLOW: ConfigChange = {
  type: "broker",
  name: "",
  set: { "follower.replication.throttled.rate": "1" },
};
const SLOWED: ConfigChange = {
  type: "topic",
  name: TOPIC.name,
  set: { "follower.replication.throttled.replicas": "*" },
};
const AT_FULL_SPEED: ConfigChange = {
  type: "topic",
  name: TOPIC.name,
  unset: ["follower.replication.throttled.replicas"],
};

async function write(cluster: Cluster): Promise<void> {
  await using producer = new Producer(cluster);
  const value = "x".repeat(RECORDS.bytes);
  await Promise.all(
    Array.from({ length: RECORDS.count }, (_, i) =>
      producer.send({ topic: TOPIC.name, partition: i % TOPIC.partitions, value }),
    ),
  );
}

async function change(admin: Admin, ...changes: readonly ConfigChange[]): Promise<void> {
  const outcomes = await admin.alterConfigs(changes);
  for (const one of changes) unwrap(outcomes.get(one));
}

test("a node whose volume was lost is ready when its replicas are in sync again", async () => {
  const firstPort = await freePorts(NODES.length);
  const metricsOf = (id: number): string => `127.0.0.1:${firstPort + id - 1}`;
  const asked = async (path: string): Promise<readonly [status: number, reasons: string]> => {
    const answer = await fetch(`http://${metricsOf(LOST)}${path}`);
    const { reasons } = (await answer.json()) as { readonly reasons: readonly string[] };
    return [answer.status, reasons.join("; ")];
  };
  await using nodes = await startCluster({
    // However slow the machine is: what a follower gets at once is all that it gets meanwhile.
    config: ["replication.quota.window.size.seconds=60"],
    configOf: (id) => [`odradek.metrics.listener=${metricsOf(id)}`],
  });
  await using cluster = connect(nodes.addresses);
  const admin = new Admin(cluster);
  unwrap((await admin.createTopics([TOPIC])).get(TOPIC));
  await write(cluster);
  await nodes.stop(LOST);
  await removeFolder(nodes.folderOf(LOST));
  await change(admin, SLOW, SLOWED);
  await nodes.start(LOST);

  const untilReasons = (matches: (reasons: string) => boolean) =>
    until(`${matches}`, async () => {
      const [status, reasons] = await asked("/readyz");
      assert.is(status, reasons === "" ? 200 : 503);
      assert.ok(matches(reasons) || reasons !== "", "the node was ready too early");
      return matches(reasons);
    });
  // Before that its controller may still be opening its log.
  await untilReasons((reasons) => NOT_IN_SYNC.test(reasons));
  assert.is((await asked("/livez"))[0], 200);

  await change(admin, AT_FULL_SPEED);
  await untilReasons((reasons) => reasons === "");
  const copied = (await admin.describeLogDirs(LOST))
    .flatMap(({ replicas }) => replicas)
    .reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  assert.ok(copied >= RECORDS.count * RECORDS.bytes, `it was ready with only ${copied} bytes`);
  // The broker that responds may apply the ISR change later than this one.
  await until("the replicas are in sync", async () => {
    const { partitions } = unwrap((await admin.describeTopics([TOPIC.name])).get(TOPIC.name));
    return partitions.every(({ inSyncReplicas }) => inSyncReplicas.includes(LOST));
  });

  // A follower keeps the id of its dead leader, because it cannot start a new epoch alone.
  await Promise.all(nodes.ids.filter((id) => id !== LOST).map((id) => nodes.kill(id)));
  await until("the quorum is lost", async () => /quorum/.test((await asked("/readyz"))[1]));
});

test.run();
