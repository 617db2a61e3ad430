// A queue with default options and configs on three nodes, under kills of its workers, a poison job
// and an outage of the handlers' dependency.
// Runs in test:full.
// Runs alone, as a load test.

import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { type Cluster, connect, json, topic, unwrap } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { SETTINGS } from "../../exactly_once/settings.ts";
import { startCluster, type TestCluster } from "../../harness/cluster.ts";
import { RestartedProgram } from "../../harness/restarted_program.ts";
import { TEST_REACTORS } from "../../harness/processes.ts";
import { until } from "../../harness/wait.ts";

const test = suite("queues/defaults");

const WORKER = fileURLToPath(new URL("worker.ts", import.meta.url));
const JOBS = topic("jobs", { value: json() });
const [JOB_COUNT, POISON_ID, PARTITIONS] = [20_000, 3000, 4];
const OUTAGE_MS = 10_000;
const JOBS_PER_KILL = 1500;

/** Returns the size of the topic. */
async function produce(kafka: Cluster, poison: string) {
  const created = await kafka.admin.createTopics([
    { name: JOBS.name, partitions: PARTITIONS, replicationFactor: 3 },
  ]);
  for (const outcome of created.values()) unwrap(outcome);
  const change = {
    type: "group",
    name: "workers",
    set: { "share.auto.offset.reset": "earliest" },
  } as const;
  unwrap((await kafka.admin.alterConfigs([change])).get(change));
  const jobs = Array.from({ length: JOB_COUNT }, (_, id) => ({
    value: { id, to: `customer-${id}@example.org`, poison: id === POISON_ID ? poison : undefined },
  }));
  kafka.metrics();
  await kafka.producer().sendAll(JOBS, jobs);
  return (
    kafka.metrics().find(({ name }) => name.endsWith("_sent_bytes_total"))?.values[0]?.value ?? 0
  );
}

function startWorkers(nodes: TestCluster, concurrency: number) {
  const outageFile = join(nodes.folder, "outage");
  const command = [
    process.execPath,
    "--conditions=odradek",
    WORKER,
    nodes.addresses,
    `${concurrency}`,
    outageFile,
  ];
  const seen = { done: new Set(), counts: [0, 0, 0, 0], bytes: 0, kills: 0, failures: 0 };
  const kill = (): void => workers[seen.kills++ % workers.length]?.kill();
  const take = (index: number, line: string): void => {
    const [id, result, bytes] = line.split(" ");
    seen.bytes += Number(bytes);
    if (result !== "done") seen.failures++;
    if (result !== "done" || seen.done.has(id)) return;
    seen.counts[index] = (seen.counts[index] ?? 0) + 1;
    if (seen.done.add(id).size % JOBS_PER_KILL === 0) kill();
    if (seen.done.size !== JOB_COUNT / 2) return;
    writeFileSync(outageFile, "");
    for (const fraction of [0.3, 0.6]) setTimeout(kill, fraction * OUTAGE_MS);
    setTimeout(() => rmSync(outageFile), OUTAGE_MS);
  };
  const workers = seen.counts.map(
    (_, i) => new RestartedProgram({ name: `worker ${i}`, command, take: (line) => take(i, line) }),
  );
  const stop = async () =>
    void (await Promise.all(workers.map((worker) => worker.stop("SIGKILL"))));
  return { seen, workers, [Symbol.asyncDispose]: stop };
}

for (const [concurrency, poison] of [
  [1, "throw"],
  [50, "crash"],
] as const) {
  test(`every healthy job completes: concurrency ${concurrency}, poison: ${poison}`, async () => {
    await using nodes = await startCluster({
      config: [...SETTINGS, `odradek.reactors=${TEST_REACTORS}`],
    });
    await using kafka = connect(nodes.addresses, { onWarning: () => undefined });
    const topicBytes = await produce(kafka, poison);
    await using running = startWorkers(nodes, concurrency);
    const { seen, workers } = running;
    for (let count = JOB_COUNT / 10; count < JOB_COUNT; count += JOB_COUNT / 10) {
      await until(`${count} jobs are done`, () => seen.done.size >= count);
      console.log(`${count} jobs after ${Math.round(process.uptime())} s`);
    }
    // A retry that waits in the delay topic is not part of the lag.
    await until("the healthy jobs are done", () => seen.done.size >= JOB_COUNT - 1);
    await until("the group's lag is 0", async () => {
      const offsets = await kafka.admin.listShareGroupOffsets("workers");
      const own = offsets.filter(({ topic }) => topic === JOBS.name);
      return own.length === PARTITIONS && offsets.every(({ lag }) => lag === 0);
    });
    const result = JSON.stringify({ ...seen, done: seen.done.size, topicBytes });
    console.log(result);
    assert.equal(
      workers.flatMap(({ failures }) => failures),
      [],
    );
    assert.is(seen.done.size, JOB_COUNT - 1);
    assert.ok(Math.min(...seen.counts) >= JOB_COUNT / 10, result);
    assert.ok(seen.bytes >= topicBytes && seen.bytes <= 3 * topicBytes, result);
  });
}

test.run();
