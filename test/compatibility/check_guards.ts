// Checks that each guard stops Kafka's own tools, which print its message; that the override works
// on the running node; and that the node logs and counts the rejections.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { parseArgs } from "node:util";
import { connect, unwrap } from "@odradek/client";
import { startCluster } from "../harness/cluster.ts";
import { kafkaTool } from "../harness/java/kafka.ts";
import { freePorts } from "../harness/ports.ts";
import { Verdicts } from "../harness/verdicts.ts";
import { until } from "../harness/wait.ts";

const POLICIES = [
  "*:name=prod.*|test.*",
  "prod.*:deletion=deny",
  "prod.*:record.deletion=deny",
  "prod.*:partitions=..4",
  "prod.*:retention.ms=86400000..",
  "test.*:replicas=3..",
];
const TOPICS = ["__consumer_offsets", "__share_group_state", "_schemas", "prod.orders"];
const ALTER_TOPIC = "kafka-configs --alter --topic";
const ALTER_CLUSTER = "kafka-configs --alter --entity-type brokers --entity-default";

/** Each command, and the rule that must reject it. */
const DEFAULT_GUARDS = Object.entries({
  "kafka-topics --alter --topic __consumer_offsets --partitions 60": "internal-topics",
  "kafka-topics --delete --topic _schemas": "internal-topics",
  "kafka-topics --create --topic __transaction_state --config cleanup.policy=delete":
    "internal-topics",
  [`${ALTER_TOPIC} __consumer_offsets --delete-config cleanup.policy`]: "internal-topics",
  [`${ALTER_TOPIC} __share_group_state --add-config retention.ms=1000`]: "internal-topics",
  [`${ALTER_TOPIC} _schemas --add-config max.message.bytes=10`]: "internal-topics",
  [`${ALTER_CLUSTER} --add-config odradek.balancing.state=prod.orders:0`]: "cluster-state",
  [`${ALTER_CLUSTER} --add-config odradek.maintenance.brokers=1`]: "cluster-state",
});
const POLICY_GUARDS = Object.entries({
  "kafka-topics --create --topic orders": '"*:name=prod.*|test.*"',
  "kafka-topics --create --topic test.orders": '"test.*:replicas=3.."',
  "kafka-topics --delete --topic prod.orders": '"prod.*:deletion=deny"',
  "kafka-topics --alter --topic prod.orders --partitions 5": '"prod.*:partitions=..4"',
  [`${ALTER_TOPIC} prod.orders --add-config retention.ms=1`]: '"prod.*:retention.ms=86400000.."',
  [`${ALTER_CLUSTER} --add-config log.retention.ms=1`]: '"prod.*:retention.ms=86400000.."',
});

const { values: flags } = parseArgs({ options: { "first-only": { type: "boolean" } } });
const verdicts = new Verdicts();
const metrics = `127.0.0.1:${await freePorts(1)}`;
await using nodes = await startCluster({
  nodes: 1,
  config: [`odradek.metrics.listener=${metrics}`],
});
await using cluster = connect(nodes.addresses);
let rejections = 0;

async function run(line: string, ...more: string[]): Promise<{ status: number; output: string }> {
  const [tool = "", ...args] = line.split(" ");
  const child = spawn(
    ...kafkaTool(tool, [...args, ...more, "--bootstrap-server", nodes.addresses]),
  );
  const [[status], ...outputs] = await Promise.all([
    once(child, "close"),
    text(child.stdout),
    text(child.stderr),
  ]);
  return { status, output: outputs.join("").trim() };
}

async function expectSuccess(line: string): Promise<void> {
  const { status, output } = await run(line);
  verdicts.add(line, status === 0, output);
}

async function expectRejections(cases: readonly (readonly [string, string])[]): Promise<void> {
  for (const [line, rule] of cases) {
    const { status, output } = await run(line);
    const message = output.split("\n").find((one) => one.includes(`(rule ${rule}`)) ?? "";
    const isStopped = status !== 0 && message.includes("odradek.guards.exempt=");
    verdicts.add(line, isStopped, message || output);
    await expectLogged(rule);
  }
}

async function expectLogged(rule: string): Promise<void> {
  rejections++;
  const escaped = JSON.stringify(`(rule ${rule}`).slice(1, -1);
  await until(`the log names ${rule}`, () => nodes.outputOf(1).includes(escaped));
}

async function expectRecordsKept(): Promise<void> {
  const file = join(nodes.folder, "offsets.json");
  const partitions = [{ topic: "prod.orders", partition: 0, offset: -1 }];
  await writeFile(file, JSON.stringify({ version: 1, partitions }));
  const { output } = await run("kafka-delete-records --offset-json-file", file);
  verdicts.add("kafka-delete-records", output.includes("PolicyViolationException"), output);
  await expectLogged('"prod.*:record.deletion=deny"');
}

(await cluster.admin.createTopics(TOPICS.map((name) => ({ name, partitions: 1 })))).forEach(unwrap);
await expectRejections(flags["first-only"] ? DEFAULT_GUARDS.slice(0, 1) : DEFAULT_GUARDS);
if (!flags["first-only"]) {
  await expectSuccess(`${ALTER_CLUSTER} --add-config odradek.topic.policies=[${POLICIES}]`);
  await expectRejections(POLICY_GUARDS);
  await expectRecordsKept();
  await expectSuccess(`${ALTER_CLUSTER} --add-config odradek.guards.exempt=[_schemas,prod.orders]`);
  await expectSuccess("kafka-topics --delete --topic _schemas|prod.orders");
}
const scraped = await (await fetch(`http://${metrics}/metrics`)).text();
const count = Number(/^odradek_policy_violations_total\S* (\d+)/m.exec(scraped)?.[1]);
verdicts.add("rejections are counted", count === rejections, `${count} of ${rejections}`);
process.exitCode = verdicts.end();
