// Debezium in a distributed Kafka Connect worker with exactly-once sources. The numbers are the
// keys of inserted rows.

import { deepEqual, ok } from "node:assert/strict";
import { javaLogging, releaseClasses } from "../../harness/java/kafka.ts";
import { mavenClasses } from "../../harness/java/maven.ts";
import { freePort, LOOPBACK } from "../../harness/ports.ts";
import type { Application, Pipeline } from "../application.ts";
import { JAVA } from "../install.ts";
import { PARTITIONS, type Trial } from "../trial.ts";
import { findPostgres, type Postgres, startPostgres } from "./postgres.ts";

const VERSION = "3.7.1";
const CONNECT_VERSION = "4.4.0";
const EVENTS = "debezium.public.orders";

export const DEBEZIUM: Application = {
  name: "debezium",
  product: "Debezium",
  version: `${VERSION}, Kafka Connect ${CONNECT_VERSION}`,
  tested: "a PostgreSQL snapshot; inserts, updates and deletes; topic creation; heartbeats",
  delivery: "exactly once",
  grants: [
    [
      "topic",
      "debezium-worker.*",
      ["Create", "Read", "Write", "DescribeConfigs"],
      "the worker's config, offset and status topics",
    ],
    ["topic", "debezium.*", ["Create", "Write"], "topics that begin with `topic.prefix`"],
    ["topic", "__debezium-heartbeat.debezium", ["Create", "Write"], "the heartbeat topic"],
    ["group", "debezium", ["Read"], "the worker's group"],
    [
      "transactionalId",
      "connect-cluster-debezium",
      ["Write"],
      "transactional id `connect-cluster-GROUP`",
    ],
    ["transactionalId", "debezium-shop-0", ["Write"], "transactional id `GROUP-CONNECTOR-0`"],
  ],
  async install() {
    const bin = findPostgres();
    const plugin = await mavenClasses([`io.debezium:debezium-connector-postgres:${VERSION}.Final`]);
    const classes = `${await releaseClasses(CONNECT_VERSION)}:${plugin}`;
    return async (trial) =>
      start(trial, await startPostgres(trial, bin), await startWorker(trial, classes));
  },
};

/** Returns the URL of its REST API. */
async function startWorker(trial: Trial, classes: string): Promise<string> {
  const url = `http://${LOOPBACK}:${await freePort()}`;
  const file = trial.write("worker.properties", {
    ...trial.javaSettings(),
    ...trial.javaSettings("producer."),
    ...trial.javaSettings("consumer."),
    ...trial.javaSettings("admin."),
    listeners: url,
    "group.id": "debezium",
    "exactly.once.source.support": "enabled",
    "plugin.discovery": "service_load",
    "scheduled.rebalance.max.delay.ms": "0",
    // A task fails permanently if it starts while reading the config topic takes longer than this.
    "worker.sync.timeout.ms": "60000",
    "key.converter": "org.apache.kafka.connect.json.JsonConverter",
    "value.converter": "org.apache.kafka.connect.json.JsonConverter",
    "value.converter.schemas.enable": "false",
    "config.storage.topic": "debezium-worker.config",
    "offset.storage.topic": "debezium-worker.offset",
    "status.storage.topic": "debezium-worker.status",
  });
  const main = "org.apache.kafka.connect.cli.ConnectDistributed";
  trial.spawn([...JAVA, ...javaLogging("warn"), "-cp", classes, main, file]);
  await trial.until("the worker", () =>
    fetch(`${url}/health`).then(
      (one) => one.ok,
      () => false,
    ),
  );
  return url;
}

async function createConnector(url: string, databasePort: string): Promise<void> {
  const config = {
    "connector.class": "io.debezium.connector.postgresql.PostgresConnector",
    "database.hostname": LOOPBACK,
    "database.port": databasePort,
    "database.user": "postgres",
    "database.password": "unused",
    "database.dbname": "postgres",
    "plugin.name": "pgoutput",
    "topic.prefix": "debezium",
    "exactly.once.support": "required",
    "heartbeat.interval.ms": "2000",
    "provide.transaction.metadata": "true",
    "topic.creation.default.replication.factor": "-1",
    "topic.creation.default.partitions": `${PARTITIONS}`,
    "topic.creation.default.cleanup.policy": "compact",
    "topic.creation.default.compression.type": "lz4",
  };
  const response = await fetch(`${url}/connectors/shop/config`, {
    method: "PUT",
    headers: { "content-type": "application/json" },
    body: JSON.stringify(config),
  });
  ok(response.ok, await response.text());
}

async function start(trial: Trial, { port, sql }: Postgres, url: string): Promise<Pipeline> {
  await sql("create table orders(id int primary key, note text)");
  await sql("insert into orders select generate_series(-1000, -1)");
  await createConnector(url, port);
  // The topic is created for the snapshot's first row, so later rows are not in the snapshot.
  await trial.until("the snapshot", async () =>
    (await trial.kafka.admin.listTopics()).some(({ name }) => name === EVENTS),
  );
  return {
    send: (numbers) => sql(`insert into orders select unnest(array[${numbers}])`),
    output: {
      topic: EVENTS,
      numberOf(value) {
        const { op, after } = eventOf(value);
        return op === "c" ? after?.id : undefined;
      },
    },
    async verify(count) {
      await sql("update orders set note = 'x' where id < -800; delete from orders where id < -900");
      const counts = () => countOperations(trial);
      await trial.until("the deletes", async () => ((await counts())["tombstone"] ?? 0) >= 100);
      deepEqual(await counts(), { r: 1000, c: count, u: 200, d: 100, tombstone: 100 });
      const status = await (await fetch(`${url}/connectors/shop/tasks/0/status`)).text();
      ok(JSON.parse(status).state === "RUNNING", status);
    },
  };
}

function eventOf(value: string | null): { op: string; after?: { id: number } } {
  return value === null ? { op: "tombstone" } : JSON.parse(value);
}

async function countOperations(trial: Trial): Promise<Record<string, number>> {
  const counts: Record<string, number> = {};
  for (const { value } of await trial.read(EVENTS)) {
    const { op } = eventOf(value);
    counts[op] = (counts[op] ?? 0) + 1;
  }
  return counts;
}
