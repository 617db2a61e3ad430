// Dynamic TLS configs on a real node: what is rejected, what the metrics show, and how a node
// starts again after a stored value has become unusable.
// Runs in test:full.

import { copyFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { Admin, type Cluster, connect } from "@odradek/client";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { freePorts } from "../harness/ports.ts";
import { type NodeProcess, startProcess } from "../harness/processes.ts";
import { until } from "../harness/wait.ts";

const STORES = fileURLToPath(
  new URL("../../packages/network/testdata/tls/rotation/", import.meta.url),
);
const KEYSTORE = "listener.name.nodes.ssl.keystore.location";

interface Context {
  folder: string;
  port: number;
  node: NodeProcess;
  cluster: Cluster;
}

const test = suite<Context>("dynamic TLS configs");

function start({ folder, port }: Context, ...more: string[]): Promise<NodeProcess> {
  const at = (offset: number): string => `127.0.0.1:${port + offset}`;
  return startProcess({
    port,
    dataDir: join(folder, "data"),
    overrides: [
      "node.id=1",
      "process.roles=broker,controller",
      `controller.quorum.voters=1@${at(1)}`,
      "controller.listener.names=CONTROLLER",
      "inter.broker.listener.name=NODES",
      `listeners=PLAINTEXT://${at(0)},CONTROLLER://${at(1)},NODES://${at(2)},OLD://${at(3)}`,
      "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:SSL,NODES:SSL,OLD:SSL",
      `odradek.metrics.listener=${at(4)}`,
      `ssl.keystore.location=${join(folder, "node.pem")}`,
      `ssl.truststore.location=${STORES}old_ca.pem`,
      `listener.name.old.ssl.keystore.location=${STORES}expired.pem`,
      ...more,
    ],
  });
}

/** Resolves to the error message, or "done". */
async function alter(
  { cluster }: Context,
  change: { readonly set?: Record<string, string>; readonly unset?: string[] },
): Promise<string> {
  const outcomes = await new Admin(cluster).alterConfigs([
    { type: "broker", name: "1", ...change },
  ]);
  const [outcome] = outcomes.values();
  return outcome === true ? "done" : (outcome?.message ?? "");
}

async function hasMetric({ port }: Context, line: string): Promise<boolean> {
  return (await (await fetch(`http://127.0.0.1:${port + 4}/metrics`)).text()).includes(line);
}

test.before(async (context) => {
  context.folder = await temporaryFolder("tls_changes");
  context.port = await freePorts(5);
  await copyFile(`${STORES}old.pem`, join(context.folder, "node.pem"));
  context.node = await start(context);
  context.cluster = await connect([context.node.address]);
});

test.after(async ({ folder, node, cluster }) => {
  cluster?.close();
  await node?.stop();
  await removeFolder(folder);
});

test("a node warns about an expired certificate", async ({ node }) => {
  const warning = /Listener OLD: the certificate .*CN=node.* expired on 2021-01-01/;
  await until(() => warning.test(node.output()));
});

const REJECTED: readonly [key: string, value: string, error: RegExp][] = [
  ["listener.name.nodes.ssl.enabled.protocols", "TLS1.3", /nodes\.ssl\.enabled\.protocols/],
  ["ssl.cipher.suites", "TLS_NOTHING", /^Cannot use ssl\.cipher\.suites: none of/],
  ["ssl.endpoint.identification.algorithm", "htps", /expected https/],
  ["listener.name.node.ssl.keystore.location", `${STORES}old.pem`, /no such TLS listener/],
  [KEYSTORE, `${STORES}new.pem`, /does not trust its own certificate/],
  ["listener.name.nodes.ssl.truststore.location", `${STORES}new_ca.pem`, /does not trust its own/],
  ["listener.name.controller.ssl.keystore.location", `${STORES}new.pem`, /does not trust its own/],
];

for (const [key, value, error] of REJECTED) {
  test(`an unusable ${key} is not stored`, async (context) => {
    assert.match(await alter(context, { set: { [key]: value } }), error);
  });
}

test("a rejected file shows in the metrics, and setting its location fails", async (context) => {
  const path = join(context.folder, "node.pem");
  const failed = (value: number) => `odradek_tls_reload_failed{listener="NODES"} ${value}`;
  assert.ok(await hasMetric(context, failed(0)));
  await copyFile(`${STORES}mixed.pem`, path);
  assert.match(await alter(context, { set: { [KEYSTORE]: path } }), /private key does not match/);
  await until(() => hasMetric(context, failed(1)));
  const expiry = `expiry_timestamp_seconds{listener="NODES"} ${Date.UTC(2120, 0) / 1000}`;
  assert.ok(await hasMetric(context, expiry), "the certificate in use is still reported");
  await copyFile(`${STORES}renewed.pem`, path);
  assert.is(await alter(context, { set: { [KEYSTORE]: path } }), "done");
});

test("the startup error names the way to start without a stored value", async (context) => {
  const path = join(context.folder, "stored.pem");
  await copyFile(`${STORES}old.pem`, path);
  assert.is(await alter(context, { set: { [KEYSTORE]: path } }), "done");
  context.cluster.close();
  await context.node.stop();
  await rm(path);
  const error = await start(context).then(
    (node) => node.stop().then(() => "started"),
    (cause: Error) => cause.message,
  );
  const override = `odradek.ignore.dynamic.configs=${KEYSTORE}`;
  assert.match(error, "there is no such file");
  assert.match(error, `set ${override};`);
  context.node = await start(context, override);
  context.cluster = await connect([context.node.address]);
  assert.match(await alter(context, { set: { [KEYSTORE]: path } }), /this broker ignores it/);
  assert.is(await alter(context, { unset: [KEYSTORE] }), "done");
  context.cluster.close();
  await context.node.stop();
  context.node = await start(context);
});

test.run();
