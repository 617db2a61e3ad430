// Client metrics on a real node: the command, both APIs, and the page for Prometheus.
// Runs in test:full.

import { ZERO_UUID } from "@odradek/base";
import { connect } from "@odradek/client";
import { errorName } from "@odradek/protocol/errors";
import { ApiVersions } from "@odradek/protocol/messages/api_versions";
import { GetTelemetrySubscriptions } from "@odradek/protocol/messages/get_telemetry_subscriptions";
import { PushTelemetry } from "@odradek/protocol/messages/push_telemetry";
import { startBroker } from "@odradek/testing";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { pushMetrics } from "../../harness/client_metrics.ts";
import { startCluster, type TestCluster } from "../../harness/cluster.ts";
import { textOf } from "../../harness/commands.ts";
import { freePort } from "../../harness/ports.ts";
import { eventually, until } from "../../harness/wait.ts";

const test = suite("client metrics");
const NEW = { clientInstanceId: ZERO_UUID };
let nodes: TestCluster;
let metricsAddress: string;

const command = (line: string): Promise<string> =>
  textOf("client-metrics", "--bootstrap-server", nodes.addresses, ...line.split(" "));
const page = async (path: string): Promise<string> =>
  await (await fetch(`http://${metricsAddress}${path}`)).text();

async function requestedOf(clientId: string): Promise<string> {
  await using cluster = connect(nodes.addresses, { clientId });
  const found = await cluster.ask("any", GetTelemetrySubscriptions, NEW);
  return `${[...found.requestedMetrics]} every ${found.pushIntervalMs}`;
}

async function idOfLibrdkafka(): Promise<string> {
  await using cluster = connect(nodes.addresses);
  const link = await cluster.link("any");
  await link.ask(ApiVersions, { clientSoftwareName: "librdkafka", clientSoftwareVersion: "2.8.0" });
  return (await link.ask(GetTelemetrySubscriptions, NEW)).clientInstanceId;
}

test.before(async () => {
  metricsAddress = `127.0.0.1:${await freePort()}`;
  const config = [`odradek.metrics.listener=${metricsAddress}`, "telemetry.max.bytes=1000"];
  nodes = await startCluster({ nodes: 1, isSecure: true, config });
});
test.after(() => nodes[Symbol.asyncDispose]());

test("without a subscription, nothing is requested", async () => {
  assert.is(await requestedOf("shop-1"), " every 300000");
  assert.is(await idOfLibrdkafka(), ZERO_UUID, "librdkafka would print a new id");
  assert.is(await page("/client_metrics"), "");
  assert.match(await command("--clients"), "No client has pushed");
});

test("a client gets the union of its subscriptions, and their shortest interval", async () => {
  const altered = await command("--alter --name all --metrics a.,b. --interval 290000");
  assert.is(altered, "Altered client metrics config for all.\n");
  const match = String.raw`client_id=shop-\d,client_source_port=\d+`;
  await command(`--alter --name shop --metrics b. --metrics c. --interval 5000 --match ${match}`);
  await eventually(async () => assert.is(await requestedOf("shop-1"), "a.,b.,c. every 5000"));
  assert.is(await requestedOf("shop-12"), "a.,b. every 290000");
  assert.is(await command("--list"), "all\nshop\n");
  assert.match(await command("--describe --name shop"), `\n  match=${match}\n`);
  await command("--delete --name shop");
  await eventually(async () => assert.is(await requestedOf("shop-1"), "a.,b. every 290000"));
});

test("a pattern that needs backtracking is rejected, or logged if it is stored", async () => {
  const match = "client_id=(?!a).*";
  assert.match(await command(`--alter --name x --match ${match}`), /^Invalid --match.*RE2/);
  await using cluster = connect(nodes.addresses);
  const set = { match, metrics: "*" };
  await cluster.admin.alterConfigs([{ type: "client-metrics", name: "x", set }]);
  await until(async () => {
    assert.is(await requestedOf("b"), "a.,b. every 290000");
    return /subscription \\"x\\" is ignored/.test(nodes.outputOf(1));
  });
});

test("a user without ACLs pushes, and Prometheus and the command get the values", async () => {
  const sasl = { mechanism: "PLAIN", username: "alice", password: "al" } as const;
  const metrics = [{ name: "a.\x1b[2J", value: 3, labels: { topic: "t" } }];
  const address = nodes.addressOf(1, "SASL_PLAINTEXT");
  const id = await pushMetrics(address, { clientId: "shop", sasl, metrics });
  const labels = `topic="t",principal="User:alice",client_id="shop",client_instance_id="${id}"`;
  assert.match(await page("/client_metrics"), `,${labels}} 3\n`);
  assert.match(await page("/metrics"), "\nodradek_client_metrics_instances 1\n");
  assert.match(await command("--clients"), / shop +User:alice /);
  assert.match(await command(`--clients --instance ${id}`), /\na\.\\u001b\[2J 3 +topic=t\n/);
});

test("invalid and early pushes get Kafka's errors", async () => {
  await using cluster = connect(nodes.addresses);
  const link = await cluster.link("any");
  const { clientInstanceId, subscriptionId } = await link.ask(GetTelemetrySubscriptions, NEW);
  const valid = { clientInstanceId, subscriptionId, terminating: false, compressionType: 0 };
  for (const [change, error] of [
    [NEW, "INVALID_REQUEST"],
    [{ subscriptionId: ~subscriptionId }, "UNKNOWN_SUBSCRIPTION_ID"],
    [{ compressionType: 1 }, "UNSUPPORTED_COMPRESSION_TYPE"],
    [{ metrics: new Uint8Array(1001) }, "TELEMETRY_TOO_LARGE"],
    [{ metrics: Uint8Array.of(10, 9) }, "INVALID_RECORD"],
    [{}, "THROTTLING_QUOTA_EXCEEDED"],
    [{ terminating: true, metrics: null }, "NONE"],
    [{ terminating: true }, "THROTTLING_QUOTA_EXCEEDED"],
  ] as const) {
    const push = { ...valid, metrics: new Uint8Array(0), ...change };
    assert.is(errorName((await link.ask(PushTelemetry, push)).errorCode), error);
  }
});

test("the command explains likely mistakes", async () => {
  assert.match(await command("--alter --name glob --metrics a.*"), "a.* matches no metric");
  assert.match(await command("--alter --name none --interval 1000"), "until you set --metrics");
  assert.match(await command("--alter --name x --match client_id=a{1,3}"), "contain a comma");
});

test("all metrics are requested in both forms that clients know", async () => {
  await command("--alter --name all --metrics *");
  await eventually(async () => assert.match(await requestedOf("any"), /^\*, every /));
  assert.is.not(await idOfLibrdkafka(), ZERO_UUID);
});

test("a limit of 0 removes the APIs", async () => {
  await using broker = await startBroker({ config: { "odradek.client.metrics.max.bytes": "0" } });
  await using cluster = connect(broker.address);
  assert.is((await cluster.link("any")).versionOf(GetTelemetrySubscriptions), undefined);
});

test.run();
