// A follower that was away comes back and lacks gigabytes: how fast it catches up, and what those
// who write feel of it meanwhile.

import { execFileSync } from "node:child_process";
import { parseArgs } from "node:util";
import { Admin, type ConfigChange, connect, Producer, unwrap } from "@odradek/client";
import { startCluster } from "../harness/cluster.ts";
import { NumberedLoad } from "../harness/load.ts";
import { p99 } from "../harness/statistics.ts";
import { LAZY_REACTORS, TEST_REACTORS } from "../harness/processes.ts";
import { pause } from "../harness/wait.ts";
import { forPrecision, judgeUnlessSmoke, passesTarget, reportRows } from "../harness/verdicts.ts";
import { ensureTopics } from "../harness/topics.ts";
import { countText } from "./bench/table.ts";

const TOPIC = {
  name: "catch-up",
  replicas: [[1, 2, 3], [2, 1, 3], [1, 2, 3], [2, 1, 3]],
  configs: { "min.insync.replicas": "2" },
};
const AWAY = 3;
const MB = 1024 * 1024;
const S = 1000;
const LARGE_BYTES = 64 * 1024;
const LOOK_MS = 50;
/** Connections, a producer's id, code that runs for the first time: not what is compared. */
const BEGINNING_MS = forPrecision(5 * S);
const CAUGHT_UP_MS_MAX = 600 * S;

async function main(): Promise<number> {
  const { values } = parseArgs({
    options: {
      mb: { type: "string", default: "2048" },
      "records-s": { type: "string", default: "500" },
      "quiet-s": { type: "string", default: "15" },
      "throttle-mb": { type: "string" },
      reactors: { type: "string", default: TEST_REACTORS },
    },
  });
  const overrides = [`odradek.reactors=${values.reactors}`, LAZY_REACTORS];
  await using nodes = await startCluster({ config: overrides });
  await using cluster = connect(nodes.addresses);
  const admin = new Admin(cluster);
  await ensureTopics(admin, [TOPIC]);
  if (values["throttle-mb"] !== undefined) await throttle(admin, Number(values["throttle-mb"]));
  await nodes.stop(AWAY);
  const began = Date.now();
  await fill(nodes.addresses, Number(values.mb));
  console.log(`${values.mb} MB written in ${seconds(Date.now() - began)} s`);
  settle();
  const load = new NumberedLoad(nodes.addresses, {
    topic: TOPIC.name,
    partitions: TOPIC.replicas.length,
    recordsPerSecond: Number(values["records-s"]),
  });
  await pause(BEGINNING_MS);
  load.takeLatencies();
  await pause(Number(values["quiet-s"]) * S);
  const quiet = load.takeLatencies();
  const restarted = Date.now();
  await nodes.start(AWAY);
  await caughtUp(admin);
  const tookMs = Date.now() - restarted;
  const busy = load.takeLatencies();
  await load.stop();
  const rate = (Number(values.mb) / (tookMs / S)).toFixed(0);
  console.log(`caught up in ${seconds(tookMs)} s, its start included: ${rate} MB/s`);
  const [quietMs, busyMs] = [Math.round(p99(quiet)), Math.round(p99(busy))];
  console.log(`p99 of a produce: quiet ${quietMs} ms, meanwhile ${busyMs} ms`);
  const ratio = busyMs / Math.max(quietMs, 1);
  console.log(`ratio ${ratio.toFixed(2)}, of ${quiet.length} and ${busy.length} records`);
  const scenario = `A follower is ${countText(Number(values.mb))} MB behind, ` +
    "on a disk shared by three nodes";
  const result = `It catches up at ${rate} MB/s. Produce p99 goes from ${quietMs} to ${busyMs} ms.`;
  reportRows({ table: "scale", rows: [{ scenario, result }] });
  const isSampled = judgeUnlessSmoke("latency samples", quiet.length > 0 && busy.length > 0);
  return passesTarget("p99 ratio", ratio <= 3) && isSampled && load.failed === 0 ? 0 : 1;
}

async function throttle(admin: Admin, mb: number): Promise<void> {
  const rate = `${mb * MB}`;
  const changes: ConfigChange[] = [
    {
      type: "broker",
      name: "",
      set: {
        "leader.replication.throttled.rate": rate,
        "follower.replication.throttled.rate": rate,
      },
    },
    {
      type: "topic",
      name: TOPIC.name,
      set: {
        "leader.replication.throttled.replicas": "*",
        "follower.replication.throttled.replicas": "*",
      },
    },
  ];
  const outcomes = await admin.alterConfigs(changes);
  for (const change of changes) unwrap(outcomes.get(change));
}

async function fill(addresses: string, mb: number): Promise<void> {
  await using cluster = connect(addresses);
  await using producer = new Producer(cluster, { lingerMs: 5 });
  const value = Buffer.alloc(LARGE_BYTES, "x");
  const count = (mb * MB) / LARGE_BYTES;
  const partitions = TOPIC.replicas.length;
  let pending: Promise<unknown>[] = [];
  for (let i = 0; i < count; i++) {
    pending.push(producer.send({ topic: TOPIC.name, partition: i % partitions, value }));
    if (pending.length < 256) continue;
    await Promise.all(pending);
    pending = [];
  }
  await Promise.all(pending);
}

/**
 * Three nodes share a disk here: while the system writes the one's gigabytes, it holds back whoever
 * else writes.
 */
function settle(): void {
  execFileSync("sync");
}

async function caughtUp(admin: Admin): Promise<void> {
  const deadline = Date.now() + CAUGHT_UP_MS_MAX;
  for (;;) {
    const { partitions } = unwrap((await admin.describeTopics([TOPIC.name])).get(TOPIC.name));
    if (partitions.every(({ inSyncReplicas }) => inSyncReplicas.includes(AWAY))) return;
    if (Date.now() > deadline) throw new Error("The follower does not catch up");
    await pause(LOOK_MS);
  }
}

function seconds(ms: number): string {
  return (ms / S).toFixed(1);
}

process.exit(await main());
