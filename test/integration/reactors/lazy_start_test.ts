// A real node starts its other reactors while clients use it, and survives if it cannot.
// Runs in test:full.

import { readFileSync } from "node:fs";
import { copyFile, rm, writeFile } from "node:fs/promises";
import { connect, unwrap } from "@odradek/client";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { startCluster } from "../../harness/cluster.ts";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";
import { freePorts } from "../../harness/ports.ts";
import { LAZY_REACTORS } from "../../harness/processes.ts";
import { pemFile, USERS } from "../../harness/security.ts";
import { until } from "../../harness/wait.ts";

/** Each of three reactors is the home of one of these. */
const PARTITIONS = [0, 8, 16];

async function lazyNode(cleanup: AsyncDisposableStack, more: readonly string[] = []) {
  const metrics = `127.0.0.1:${await freePorts(1)}`;
  const config = ["odradek.reactors=3", LAZY_REACTORS, `odradek.metrics.listener=${metrics}`];
  const nodes = await startCluster({ nodes: 1, isSecure: true, config: [...config, ...more] });
  cleanup.use(nodes);
  const { admin } = cleanup.use(connect(nodes.addresses));
  const topic = { name: "t", partitions: 17 };
  unwrap((await admin.createTopics([topic])).get(topic));
  const options = {
    tls: { ca: readFileSync(pemFile("ca")) },
    sasl: { mechanism: "SCRAM-SHA-256", username: "admin", password: USERS.admin },
  } as const;
  const alter = async (name: string, set: Record<string, string>): Promise<void> => {
    const change = { type: "broker", name, set } as const;
    unwrap((await admin.alterConfigs([change])).get(change));
  };
  return {
    nodes,
    alter,
    producer: () => cleanup.use(connect(nodes.addressOf(1, "SASL_SSL"), options)).producer(),
    samples: async (...names: string[]): Promise<number[]> => {
      const text = await (await fetch(`http://${metrics}/metrics`)).text();
      const all = text.split("\n").filter((line) => !line.startsWith("#"));
      const lines = names.flatMap((name) => all.filter((line) => line.includes(name)));
      return lines.map((line) => Number(line.split(" ").at(-1)));
    },
    /** Needs all reactors, as saturation does. */
    disableBalancing: () => alter("", { "odradek.reactor.balancing.enable": "false" }),
  };
}

test("old TLS connections follow their partitions to reactors that start later", async () => {
  await using cleanup = new AsyncDisposableStack();
  const { nodes, producer, samples, disableBalancing } = await lazyNode(cleanup);
  const producers = PARTITIONS.map(producer);
  let round = 0;
  const sendAll = async (): Promise<void> => {
    const sent = producers.map((one, i) =>
      one.send({ topic: "t", partition: PARTITIONS[i] ?? 0, value: "v" }),
    );
    for (const { offset } of await Promise.all(sent)) assert.is(offset, round);
    round++;
  };
  await sendAll();
  const authentications = () => samples('successful_authentication_total{listener="SASL_SSL"');
  const before = await authentications();
  await disableBalancing();
  await until(async () => {
    for (let i = 0; i < 8; i++) await sendAll();
    return (await samples('connection_count{listener="SASL_SSL"')).join() === "1,1,1";
  });
  assert.match(nodes.logOf(1), "Started the remaining reactors: 3 are in use");
  assert.equal(await authentications(), before);
  assert.is((await samples('nodejs_heap_size_used_bytes{thread="reactor-')).length, 3);
  // The new reactors know the SCRAM users from before their start.
  await until(async () => {
    await producer().send({ topic: "t", partition: 1, value: "v" });
    const [, ...later] = await authentications();
    return later.some((count) => count > 0);
  });
  assert.is((await nodes.stop(1)).code, 0);
  assert.not.match(nodes.logOf(1), '"level":"error"');
  await nodes.start(1);
  await sendAll();
});

test("a node whose keystore has become unusable keeps serving with one reactor", async () => {
  await using cleanup = new AsyncDisposableStack();
  const keystore = `${cleanup.adopt(await temporaryFolder("keystore"), removeFolder)}/server.pem`;
  await copyFile(pemFile("server"), keystore);
  const node = await lazyNode(cleanup, [`ssl.keystore.location=${keystore}`]);
  await writeFile(keystore, "half of a file");
  await node.disableBalancing();
  await until(async () => (await node.samples("reactor_start_failures_total")).some(Boolean));
  assert.match(node.nodes.logOf(1), /Cannot start more reactors.*correct its keystore/);
  assert.is((await node.samples('nodejs_heap_size_used_bytes{thread="reactor-')).length, 1);
  const [idle, busy = 0] = await node.samples("handleravgidle", 'utilization{thread="reactor-0"');
  assert.is(idle, 1 - busy);
  assert.is((await node.producer().send({ topic: "t", partition: 8, value: "v" })).offset, 0);
  assert.is((await node.nodes.stop(1)).code, 0);
});

test("reactors that start later authenticate clients as the first one does", async () => {
  await using cleanup = new AsyncDisposableStack();
  const secrets = cleanup.adopt(await temporaryFolder("secrets"), removeFolder);
  await writeFile(`${secrets}/password`, "changeit");
  const { nodes, alter, producer, samples, disableBalancing } = await lazyNode(cleanup, [
    "config.providers=dir",
    "config.providers.dir.class=org.apache.kafka.common.config.provider.DirectoryConfigProvider",
    `config.providers.dir.param.allowed.paths=${secrets}`,
  ]);
  const send = () => producer().send({ topic: "t", partition: 1, value: "v" });
  await alter("1", {
    // This change applies at the next restart.
    "listener.name.sasl_ssl.sasl.enabled.mechanisms": "PLAIN",
    "listener.name.sasl_ssl.ssl.keystore.type": "PKCS12",
    "listener.name.sasl_ssl.ssl.keystore.location": pemFile("server").replace(/pem$/, "p12"),
    "listener.name.sasl_ssl.ssl.keystore.password": `\${dir:${secrets}:password}`,
  });
  await send();
  // The node keeps the last value of a reference that it can no longer resolve.
  await rm(`${secrets}/password`);
  await disableBalancing();
  await until(() => nodes.logOf(1).includes("Started the remaining reactors"));
  assert.not.match(nodes.logOf(1), "rejects all connections");
  await until(async () => {
    await send();
    const [, ...later] = await samples('successful_authentication_total{listener="SASL_SSL"');
    return later.some((count) => count > 0);
  });
});

test.run();
