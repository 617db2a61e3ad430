// A step of a broker's wall clock neither deletes state early nor keeps it forever.

import { unwrap } from "@odradek/client";
import { textBatch } from "@odradek/log/testing/batches";
import { InitProducerId } from "@odradek/protocol/messages/init_producer_id";
import { AddPartitionsToTxn } from "@odradek/protocol/messages/add_partitions_to_txn";
import { ListTransactions } from "@odradek/protocol/messages/list_transactions";
import { OffsetCommit } from "@odradek/protocol/messages/offset_commit";
import { OffsetFetch } from "@odradek/protocol/messages/offset_fetch";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { TieredCluster, TOPIC } from "../tiered/tiered_cluster.ts";

const test = suite("clock steps");

const YEAR_MS = 365 * 86_400_000;
/** The retention or expiration of everything. */
const KEPT_MS = 60_000;
const LOCAL = "local";
const EVERYTHING = [
  "local records",
  "tiered records",
  "producer id",
  "offsets",
  "transactional id",
];

async function start() {
  const cluster = await TieredCluster.start({
    configs: { "retention.ms": `${KEPT_MS}`, "message.timestamp.type": "LogAppendTime" },
    settings: {
      "log.retention.ms": KEPT_MS,
      "log.message.timestamp.type": "LogAppendTime",
      "log.initial.task.delay.ms": 0,
      "log.retention.check.interval.ms": 2000,
      "remote.log.manager.task.interval.ms": 2000,
      "producer.id.expiration.ms": KEPT_MS,
      "producer.id.expiration.check.interval.ms": 2000,
      "offsets.retention.minutes": 1,
      "offsets.retention.check.interval.ms": 2000,
      "offsets.topic.num.partitions": 1,
      "transactional.id.expiration.ms": KEPT_MS,
      "transaction.remove.expired.transaction.cleanup.interval.ms": 2000,
      "transaction.abort.timed.out.transaction.cleanup.interval.ms": 1000,
      "transaction.state.log.num.partitions": 1,
      "transaction.state.log.min.isr": 1,
    },
  });
  const names = [LOCAL, "__consumer_offsets", "__transaction_state"];
  const drafts = names.map((name) => ({ name, replicas: [[1]] }));
  (await cluster.run(cluster.admin.createTopics(drafts))).forEach(unwrap);
  await cluster.pass(1000);
  return cluster;
}

async function initProducer(cluster: TieredCluster) {
  const body = { transactionalId: "tx", transactionTimeoutMs: 10_000 };
  const response = await cluster.send(1, InitProducerId, { version: 2, body });
  assert.is(response.errorCode, 0);
  return response;
}

async function transactionStates(cluster: TieredCluster): Promise<string[]> {
  const body = { stateFilters: [], producerIdFilters: [] };
  const response = await cluster.send(1, ListTransactions, { version: 0, body });
  return response.transactionStates.map(({ transactionState }) => transactionState);
}

async function createState(cluster: TieredCluster): Promise<void> {
  await cluster.produce(7);
  await cluster.tiered();
  const producer = { producerId: 9, producerEpoch: 0, baseSequence: 0 };
  await cluster.append(textBatch(["value"], producer).bytes, LOCAL);
  const partitions = [{ partitionIndex: 0, committedOffset: 1n, committedMetadata: "" }];
  const topics = [{ name: LOCAL, partitions }];
  await cluster.send(1, OffsetCommit, { version: 8, body: { groupId: "g", memberId: "", topics } });
  await initProducer(cluster);
}

/** The items of `EVERYTHING` that exist. */
async function existing(cluster: TieredCluster): Promise<string[]> {
  const log = cluster.replica(1, LOCAL)?.log;
  const body = { groups: [{ groupId: "g", topics: null }] };
  const { groups } = await cluster.send(1, OffsetFetch, { version: 8, body });
  const exists = [
    log?.logStartOffset === 0,
    cluster.leader.log.logStartOffset === 0,
    log?.producers.all().length === 1,
    groups[0]?.topics.length === 1,
    (await transactionStates(cluster)).length === 1,
  ];
  return EVERYTHING.filter((_, i) => exists[i]);
}

for (const [what, before, after] of [
  ["the clock steps forward", [], [YEAR_MS]],
  ["the clock steps back", [], [-YEAR_MS]],
  ["the clock steps forward and back", [], [YEAR_MS, -YEAR_MS]],
  ["a clock that was ahead is corrected", [YEAR_MS], [-YEAR_MS]],
  ["a clock that was behind is corrected", [-YEAR_MS], [YEAR_MS]],
] as const) {
  test(`state expires by the elapsed time if ${what}`, async () => {
    const cluster = await start();
    for (const ms of before) cluster.machine(1).jump(ms);
    await createState(cluster);
    for (const ms of after) {
      cluster.machine(1).jump(ms);
      await cluster.pass(40_000 / after.length);
    }
    assert.equal(await existing(cluster), EVERYTHING);
    await cluster.pass(30_000);
    assert.equal(await existing(cluster), []);
  });
}

for (const restarts of [false, true]) {
  test(`a transaction that began in the future times out (restart: ${restarts})`, async () => {
    const cluster = await start();
    cluster.machine(1).jump(YEAR_MS);
    const { producerId, producerEpoch } = await initProducer(cluster);
    const body = {
      v3AndBelowTransactionalId: "tx",
      v3AndBelowProducerId: producerId,
      v3AndBelowProducerEpoch: producerEpoch,
      v3AndBelowTopics: [{ name: TOPIC, partitions: [0] }],
    };
    await cluster.send(1, AddPartitionsToTxn, { version: 3, body });
    cluster.machine(1).jump(-YEAR_MS);
    if (restarts) await cluster.stop(1).then(() => cluster.start(1));
    await cluster.pass(8000);
    assert.equal(await transactionStates(cluster), ["Ongoing"]);
    await cluster.pass(5000);
    assert.equal(await transactionStates(cluster), ["CompleteAbort"]);
  });
}

test.run();
