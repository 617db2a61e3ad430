// Mirrors a secured source as a read-only user, with real processes and the commands of the guide.

import { parseArgs } from "node:util";
import { type Cluster, connect, unwrap } from "@odradek/client";
import * as assert from "uvu/assert";
import { ConsoleClient, consoleUrlOf } from "../console/secured.ts";
import { startCluster } from "../harness/cluster.ts";
import { wholeNumber } from "../harness/command_line.ts";
import { textOf } from "../harness/commands.ts";
import { kafkaTool } from "../harness/java/kafka.ts";
import { freePorts } from "../harness/ports.ts";
import { runCommand } from "../harness/run_command.ts";
import { softwareOf } from "../harness/software.ts";
import { eventually } from "../harness/wait.ts";
import { grantReading, LINKS, linkConfig, MIRROR_CLUSTER_ID, PASSWORD } from "./links.ts";

const { values: flags } = parseArgs({
  options: { of: { type: "string" }, kills: { type: "string", default: "2" } },
});
const TIMEOUT_MS = 120_000;
const CODECS = ["uncompressed", "gzip", "snappy", "lz4", "zstd"];
const SMALL = ["offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1"];
/** Java consumers of these protocols continue after the promotion. Each is also a group id. */
const PROTOCOLS = ["classic", "consumer"];

const kills = wholeNumber("--kills", flags.kills, 0);
const software = softwareOf(flags.of);
await using source = await startCluster({ nodes: 1, software, isSecure: true, config: SMALL });
const metricsAddress = `127.0.0.1:${await freePorts(1)}`;
await using mirror = await startCluster({
  nodes: 1,
  config: [
    ...SMALL,
    ...(await linkConfig(source)),
    MIRROR_CLUSTER_ID,
    `odradek.metrics.listener=${metricsAddress}`,
    "odradek.console.listener=127.0.0.1:0",
  ],
});
await using client = connect(source.addresses, { onWarning() {} });
const outputs: string[] = [];

async function expect(line: string, pattern: RegExp): Promise<void> {
  const run = async () => {
    const output = await textOf(...line.split(" "), "--bootstrap-server", mirror.addresses);
    outputs.push(output);
    assert.match(output, pattern, `${output}\n${mirror.logOf(1).slice(-3000)}`);
    return output;
  };
  console.log(`$ odradek ${line}\n${(await eventually(run, TIMEOUT_MS)).slice(0, 1500)}`);
}

/** Each topic gets a committed and an aborted transaction. */
async function produce(cluster: Cluster): Promise<void> {
  await using producer = cluster.producer({ transactionalId: "drill" });
  const records = CODECS.flatMap((topic) =>
    Array.from({ length: 100 }, (_, i) => ({ topic, value: `${i}`.padEnd(2000, ".") })),
  );
  await producer.transaction((transaction) => transaction.sendAll(records));
  const withdrawn = new Error("Withdrawn");
  await producer
    .transaction((transaction) =>
      transaction.sendAll(records).then(() => Promise.reject(withdrawn)),
    )
    .catch((error: unknown) => assert.is(error, withdrawn));
}

async function sumOfEnds(isolationLevel: "read_committed" | "read_uncommitted"): Promise<number> {
  const queries = CODECS.map((topic) => ({ topic, partition: 0, timestamp: -1 }));
  const ends = await client.admin.listOffsets(queries, { isolationLevel });
  return [...ends.values()].reduce((sum, end) => sum + unwrap(end).offset, 0);
}

/** Waits for the markers of all transactions, and returns the sum of the end offsets. */
function untilStable(): Promise<number> {
  return eventually(async () => {
    const [stable, end] = [await sumOfEnds("read_committed"), await sumOfEnds("read_uncommitted")];
    assert.is(stable, end, "The source has an open transaction");
    return end;
  }, TIMEOUT_MS);
}

async function consumeWithJava(address: string, protocol: string): Promise<string> {
  const args =
    `--bootstrap-server ${address} --topic lz4 --group ${protocol} --from-beginning ` +
    `--max-messages 2 --command-property group.protocol=${protocol}`;
  const stdout = await runCommand(...kafkaTool("kafka-console-consumer", args.split(" ")));
  return stdout.match(/^\d+(?=\.)/gm)?.join() ?? "";
}

const topics = CODECS.map((name) => ({ name, configs: { "compression.type": name } }));
(await client.admin.createTopics(topics)).forEach(unwrap);
await produce(client);
await expect("mirror check --link scram512", /cannot read the source.*exit 1/s);
await grantReading(client);
for (const link of LINKS) await expect(`mirror check --link ${link}`, /^(?!.*Error).*5 topics/s);
await expect("mirror create --link scram512 --execute", /Done/);
for (let i = 0; i < kills; i++) {
  const victim = i % 2 === 0 ? mirror : source;
  await produce(client);
  // A restarted Kafka 4.4 can skip pending markers as those of deleted partitions, and the
  // transaction then hangs.
  if (victim === source && software.kind === "kafka") await untilStable();
  await victim.kill(1);
  await victim.start(1);
}
const total = await untilStable();
await expect("mirror verify --link scram512", RegExp(`offsets: ${total}\\s*$`));
await expect("mirror status", /: ok\n.*zstd +1 +mirroring +0 /s);
await eventually(async () => {
  const metrics = await (await fetch(`http://${metricsAddress}/metrics`)).text();
  assert.match(metrics, 'odradek_mirror_partitions{link="scram512",state="mirroring"} 5');
  const web = new ConsoleClient(consoleUrlOf(mirror.outputOf(1)));
  assert.is((await web.call("overview.mirrors", {})).links[0]?.state, "ok");
}, TIMEOUT_MS);
await using moved = connect(mirror.addresses);
(await moved.admin.createTopics([{ name: "taken" }])).forEach(unwrap);
(await client.admin.createTopics([{ name: "taken" }])).forEach(unwrap);
await expect("mirror verify --link scram512", /Warning: .*taken/);
(await client.admin.deleteTopics(["taken"])).forEach(unwrap);
await expect("mirror pause --link scram512", /Paused/);
await expect("mirror status", /is paused.*exit 1/s);
await expect("mirror resume --link scram512", /Resumed/);
await expect("mirror resync --link scram512 --topic gzip --execute", /Done/);
await expect("mirror failover --link scram512 --topic zstd --execute", /Done/);
const protocols = software.kind === "kafka" ? PROTOCOLS : [];
for (const one of protocols) assert.is(await consumeWithJava(source.addresses, one), "0,1");
await expect("mirror promote --link scram512 --execute", /Done/);
for (const one of protocols) assert.is(await consumeWithJava(mirror.addresses, one), "2,3");
await Promise.all([produce(moved), produce(client)]);
await expect("mirror verify --link scram512 --topic lz4", /the records differ.*exit 1/s);
await expect("mirror delete --link scram512 --execute", /Done/);
await expect("configs --describe --all --entity-type brokers --entity-name 1", /mirror\.scram512/);
assert.not.match(outputs.join() + mirror.logOf(1), PASSWORD, "The source's password has leaked");
assert.equal([...source.unexpectedExits, ...mirror.unexpectedExits], []);
console.log(`Mirrored ${software.name} through ${kills} kills, and promoted it`);
