// A queue in `odradek queues`, `dead-letters show` and the metrics, on a node with three reactors.
// Runs in test:full.

import { join } from "node:path";
import { type Cluster, connect, unwrap } from "@odradek/client";
import { ShareFetch } from "@odradek/protocol/messages/share_fetch";
import { queueNames, RUNG_COUNT } from "@odradek/protocol/queues/names";
import { recordEncoder, schemaRegistry } from "@odradek/serdes";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";
import { prepareFolder, runBlocks } from "../../harness/page_session.ts";
import { freePorts } from "../../harness/ports.ts";
import { type NodeProcess, startProcess } from "../../harness/processes.ts";

interface Context {
  folder: string;
  port: number;
  node: NodeProcess;
  kafka: Cluster;
}

const test = suite<Context>("the status of a queue");

const GROUP = "mailers";
const NAMES = queueNames(GROUP);
const HOUR_MS = 3_600_000;

async function odradek({ folder, port }: Context, words: string) {
  const environment = { ODRADEK_BOOTSTRAP_SERVER: `127.0.0.1:${port}` };
  const blocks = [{ language: "sh", text: `odradek ${words}\n` }];
  return await runBlocks(blocks, { folder, replaced: new Map(), environment });
}

/** Adds ten jobs. The two oldest run, and the next is an hour old. */
async function addJobs(kafka: Cluster): Promise<void> {
  const producer = kafka.producer();
  for (const ageMs of [3 * HOUR_MS, 2 * HOUR_MS, HOUR_MS, ...Array<number>(7).fill(0)]) {
    await producer.send({ topic: "mails", value: "job", timestamp: Date.now() - ageMs });
  }
  const start = { topic: "mails", partition: 0, offset: 0 };
  unwrap((await kafka.admin.alterShareGroupOffsets(GROUP, [start])).get(start));
  const { topicId } = await kafka.topic("mails");
  const topics = [{ topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches: [] }] }];
  const member = { groupId: GROUP, memberId: "worker", shareSessionEpoch: 0 };
  const limits = { maxWaitMs: 10_000, minBytes: 1, maxRecords: 2, batchSize: 2 };
  const request = { ...member, ...limits, topics, forgottenTopicsData: [] };
  await kafka.ask({ node: (await kafka.nodes())[0]?.id ?? 1 }, ShareFetch, request);
  // The scheduler has moved one of four, and the rung of the others takes a second.
  const delayed = { topic: NAMES.delayed, partition: 3 };
  for (let i = 0; i < 4; i++) {
    await producer.send({ ...delayed, value: "job", timestamp: Date.now() - HOUR_MS });
  }
  await kafka.admin.alterGroupOffsets(NAMES.scheduler, [{ ...delayed, offset: 1 }]);
}

/** Adds three dead letters. The first is resent, and the last does not match its schema. */
async function addLetters({ kafka, port }: Context): Promise<void> {
  const registry = schemaRegistry(`http://127.0.0.1:${port + 1}`);
  const fields = [{ name: "to", type: "string" }];
  await registry.register("mails-value", {
    schema: JSON.stringify({ type: "record", name: "Mail", fields }),
  });
  const valid = (await recordEncoder(registry, await registry.version("mails-value"))).encode(
    '{"to":"felice"}',
  );
  const headers = [
    { key: "__dlq.errors.topic", value: "mails" },
    { key: "__dlq.errors.partition", value: "0" },
  ];
  const producer = kafka.producer();
  const topic = NAMES.deadLetters;
  for (const value of [valid, valid, valid.slice(0, 7)])
    await producer.send({ topic, value, headers });
  await kafka.admin.alterGroupOffsets(`${topic}-resent`, [{ topic, partition: 0, offset: 1 }]);
}

test.before(async (context) => {
  context.folder = await temporaryFolder("queue-status");
  context.port = await freePorts(4);
  const { folder, port } = context;
  await prepareFolder(folder);
  const overrides = [
    `odradek.schema.registry.listener=127.0.0.1:${port + 1}`,
    `odradek.metrics.listener=127.0.0.1:${port + 2}`,
    "odradek.reactors=3",
    "group.share.record.lock.duration.ms=600000",
    "group.share.max.record.lock.duration.ms=600000",
  ];
  context.node = await startProcess({ port, dataDir: join(folder, "data"), overrides });
  context.kafka = connect(`127.0.0.1:${port}`);
  await context.kafka.admin.createTopics([
    { name: "mails", partitions: 1 },
    { name: NAMES.delayed, partitions: RUNG_COUNT },
    { name: NAMES.deadLetters, partitions: 1 },
  ]);
  await addJobs(context.kafka);
  await addLetters(context);
});

test.after(async ({ kafka, node, folder }) => {
  await kafka.close();
  await node.kill();
  await removeFolder(folder);
});

test("one command counts the jobs in each state", async (context) => {
  const { code, output } = await odradek(context, "queues");
  assert.is(code, 0, output);
  assert.match(output, /QUEUE +WORKERS +WAITING +RUNNING +DELAYED +DEAD +OLDEST\n/);
  assert.match(output, /mailers +0 +8 +2 +3 +2 +6\d min\n/);
  assert.match(output, "odradek dead-letters list dlq.mailers");
  assert.match(output, /The scheduler of mailers is 6\d min behind/);
  const missing = await odradek(context, "queues describe missing");
  assert.is(missing.code, 1);
  assert.match(missing.output, "Cannot describe queue missing");
});

test("the metrics have the same counts", async ({ port }) => {
  let served = "";
  // A slow measurement appears in a later scrape.
  for (const endMs = Date.now() + 60_000; !served.includes("odradek_queue_jobs{");) {
    assert.ok(Date.now() < endMs, "The queue has series");
    served = await (await fetch(`http://127.0.0.1:${port + 2}/metrics`)).text();
  }
  for (const [state, count] of Object.entries({ waiting: 8, running: 2, delayed: 3, dead: 2 })) {
    assert.match(served, `odradek_queue_jobs{queue="mailers",state="${state}"} ${count}\n`);
  }
  assert.match(served, 'odradek_queue_unreadable{queue="mailers"} 0\n');
  assert.match(served, 'odradek_queue_dead_letter_offsets{queue="mailers"} 3\n', "one is resent");
  assert.match(served, /odradek_queue_oldest_waiting_seconds\{queue="mailers"\} 3[67]\d\d/);
  assert.match(served, /odradek_queue_overdue_seconds\{queue="mailers"\} 3[5-7]\d\d/);
});

test("dead letters are decoded with their schema, or else shown raw", async (context) => {
  const registry = `--schema-registry http://127.0.0.1:${context.port + 1}`;
  const { code, output } = await odradek(
    context,
    `dead-letters show --topic dlq.mailers ${registry}`,
  );
  assert.is(code, 0, output);
  assert.is(output.split('{"to":"felice"}').length - 1, 2, output);
  assert.match(output, "Cannot decode the value at offset 2 of dlq.mailers-0");
  assert.match(output, "Offset:2");
});

test.run();
