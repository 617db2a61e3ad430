// Three nodes with all their services, on IPv6 alone. It exits with an error if one does not work.

import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { networkInterfaces } from "node:os";
import { join } from "node:path";
import type { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { connect } from "@odradek/client";
import * as assert from "uvu/assert";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";
import { loopbackUp } from "../../harness/faults/hosts.ts";
import { spawnOdradek, startProcess } from "../../harness/processes.ts";

const IDS = [1, 2, 3];
const PORTS = { broker: 9100, controller: 9200, metrics: 9300, console: 9400, registry: 9500 };
type Service = keyof typeof PORTS;
const at = (service: Service, id = 1): string => `[fd00::${id}]:${PORTS[service] + id}`;

function start(folder: string, id: number) {
  const wildcard = (service: Service): string => `0.0.0.0:${PORTS[service] + id}`;
  const overrides = [
    `node.id=${id}`,
    "cluster.id=AAAAAAAAQACAAAAAAAAAAQ",
    `listeners=PLAINTEXT://${wildcard("broker")},CONTROLLER://${wildcard("controller")}`,
    `advertised.listeners=PLAINTEXT://${at("broker", id)},CONTROLLER://${at("controller", id)}`,
    `controller.quorum.voters=${IDS.map((one) => `${one}@${at("controller", one)}`)}`,
    `odradek.metrics.listener=${wildcard("metrics")}`,
    `odradek.console.listener=${wildcard("console")}`,
    "odradek.console.allow.insecure=true",
    `odradek.schema.registry.listener=${wildcard("registry")}`,
    `odradek.reactors=${id}`,
    "offsets.topic.num.partitions=1",
  ];
  return startProcess({ port: PORTS.broker + id, dataDir: join(folder, `${id}`), overrides });
}

async function command(line: string): Promise<string> {
  const child = spawnOdradek(line.split(" "), ["ignore", "pipe", "inherit"]);
  const [output, [status]] = await Promise.all([
    text(child.stdout as Readable),
    once(child, "exit"),
  ]);
  assert.is(status, 0, `${line}: ${output}`);
  return output;
}

async function http(url: string, body?: object): Promise<string> {
  const headers = { "content-type": "application/json" };
  const post = body && { method: "POST", headers, body: JSON.stringify(body) };
  const response = await fetch(`http://${url}`, post);
  const content = await response.text();
  assert.ok(response.ok, `${url}: ${content}`);
  return content;
}

async function useCluster(): Promise<void> {
  await using kafka = connect(at("broker"));
  const configs = { "min.insync.replicas": "3" };
  await kafka.admin.createTopics([{ name: "t", partitions: 3, replicationFactor: 3, configs }]);
  const producer = kafka.producer();
  for (const partition of [0, 1, 2]) await producer.send({ topic: "t", partition, value: "v" });
  const server = `--bootstrap-server ${at("broker", 2)}`;
  const consume = `consume --topic t --group g --from-beginning --max-messages 3 ${server}`;
  assert.is(await command(consume), "v\nv\nv\n");
  await command(`doctor ${server}`);
  await command(`health --url :${PORTS.metrics + 1}`);
  const quorum = await command(
    `quorum --bootstrap-controller ${at("controller")} describe --status`,
  );
  assert.match(quorum, at("controller", 3));
  // The coordinator measures lag with a client of the other brokers.
  const pages = await Promise.all(IDS.map((id) => http(`${at("metrics", id)}/metrics`)));
  assert.is(pages.join("").match(/^kafka_consumergroup_lag\{.*\} 0$/gm)?.length, 3);
  assert.match(await http(`${at("console")}/api/topics.list`, {}), '"t"');
  await http(`${at("registry")}/subjects/s/versions`, { schema: '"string"' });
  assert.is(await http(`${at("registry", 2)}/subjects`), '["s"]');
}

assert.equal(networkInterfaces(), {}, "This removes 127.0.0.1: run it in a new network namespace");
await loopbackUp();
execFileSync("ip", ["-4", "addr", "flush", "dev", "lo"]);
for (const id of IDS) execFileSync("ip", ["addr", "add", `fd00::${id}/128`, "dev", "lo"]);
const folder = await temporaryFolder("ipv6");
const nodes = await Promise.all(IDS.map((id) => start(folder, id)));
try {
  await useCluster();
} finally {
  await Promise.all(nodes.map((node) => node.kill()));
  await removeFolder(folder);
}
