// The chart: each node gets a configuration that it can use, values that do not fit are refused in
// words, and a change restarts only whom it concerns. Skipped where there is no Helm.

import { readNodeConfig, withReferenced } from "@odradek/metadata/configs/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { CHART, hasHelm, helm, render, type Rendered } from "./rendered.ts";

const test = suite("chart");
const helmTest = hasHelm ? test : test.skip;

const POOLS = {
  pools: {
    controller: { roles: ["controller"], storage: { size: "5Gi" } },
    broker: { roles: ["broker"], firstId: 100, replicas: 4 },
  },
};
const SECURE = { tls: { secret: "certificates" }, users: { secret: "passwords" } };

/** The configuration of a node, read by what reads it in a node. */
function configOf({ properties }: Rendered, pod: string) {
  const text = properties.get(pod);
  assert.ok(text !== undefined, `${pod} among ${[...properties.keys()].join(", ")}`);
  const environment = { ZONE: "b", HOST_IP: "10.0.0.7" };
  const sources = { properties: text, environment, overrides: [] };
  const read = () => ({ problem: "there is no such file" });
  const { node, warnings } = readNodeConfig(withReferenced(sources, { environment, read }));
  assert.equal(warnings, [], pod);
  return node;
}

const addressOf = (rendered: Rendered, pod: string, name: string): string | undefined => {
  const found = configOf(rendered, pod).advertised.find((one) => one.name === name);
  return found && `${found.host}:${found.port}`;
};

const textOf = ({ resources }: Rendered, name: string): string => resources.get(name) ?? "";

const hashOf = (rendered: Rendered, set: string): string | undefined =>
  /odradek\/configuration: (\w{64})$/m.exec(textOf(rendered, `StatefulSet/${set}`))?.[1];

helmTest("helm lint finds nothing", () => {
  assert.match(helm(["lint", "--strict", CHART]), "0 chart(s) failed");
});

helmTest("helm template derives one stable cluster id, and notes it on the claims", () => {
  const rendered = render({});
  // Clusters that were rendered by earlier charts have this id on their volumes.
  const id = "67b7cc8b97a75d5ceb1c9A";
  assert.is(configOf(rendered, "kafka-node-1").clusterId, id);
  const claim = textOf(rendered, "PersistentVolumeClaim/data-kafka-node-1");
  assert.match(claim, `odradek/cluster-id: "${id}"`);
});

helmTest("three nodes are brokers and controllers, each in its zone", () => {
  const rendered = render({});
  assert.equal([...rendered.properties.keys()], ["kafka-node-0", "kafka-node-1", "kafka-node-2"]);
  const node = configOf(rendered, "kafka-node-2");
  assert.equal([node.nodeId, node.roles, node.rack], [2, { broker: true, controller: true }, "b"]);
  const host = "kafka-node-2.kafka-headless.shop.svc";
  assert.is(addressOf(rendered, "kafka-node-2", "CLIENTS"), `${host}:9092`);
  assert.is(node.quorum.kind === "dynamic" && node.quorum.bootstrapServers.length, 3);
  assert.is(node.config.value("min.insync.replicas"), 2);
});

helmTest("pools have numbers and roles of their own, and all know the controllers", () => {
  const rendered = render(POOLS);
  assert.is(rendered.properties.size, 7);
  const broker = configOf(rendered, "kafka-broker-3");
  assert.equal([broker.nodeId, broker.roles], [103, { broker: true, controller: false }]);
  assert.is(addressOf(rendered, "kafka-controller-0", "CLIENTS"), undefined);
  const { quorum } = broker;
  const servers = quorum.kind === "dynamic" ? quorum.bootstrapServers.map(({ host }) => host) : [];
  assert.equal(
    servers.map((host) => host.split(".")[0]),
    [0, 1, 2].map((i) => `kafka-controller-${i}`),
  );
  assert.match(textOf(rendered, "PersistentVolumeClaim/data-kafka-controller-0"), "storage: 5Gi");
  assert.match(textOf(rendered, "PersistentVolumeClaim/data-kafka-broker-0"), "storage: 10Gi");
});

helmTest("more nodes restart none and are no controllers; another setting restarts all", () => {
  const [three, five] = [render({}), render({ replicas: 5 })];
  assert.is(hashOf(five, "kafka-node"), hashOf(three, "kafka-node"));
  assert.equal(configOf(five, "kafka-node-4").roles, { broker: true, controller: false });
  const config = { "log.segment.bytes": 1_073_741_824, "log.cleaner.min.cleanable.ratio": 0.3 };
  const changed = render({ config });
  assert.is.not(hashOf(changed, "kafka-node"), hashOf(three, "kafka-node"));
  const node = configOf(changed, "kafka-node-0");
  assert.is(node.config.value("log.segment.bytes"), 1_073_741_824);
  assert.is(node.config.value("log.cleaner.min.cleanable.ratio"), 0.3);
});

helmTest("a node that has just become ready counts as available, and clients have time", () => {
  const set = textOf(render({ stopDelaySeconds: 20 }), "StatefulSet/kafka-node");
  assert.not.match(set, /^ *minReadySeconds:/m);
  assert.match(set, "preStop: { sleep: { seconds: 20 } }");
  assert.match(set, "terminationGracePeriodSeconds: 80");
});

helmTest("with secrets everybody but clients shows a certificate, and clients log in", () => {
  const rendered = render({ ...SECURE, outside: { type: "NodePort" } });
  const node = configOf(rendered, "kafka-node-1");
  const protocols = node.listeners.map(({ name, protocol }) => `${name} ${protocol}`);
  assert.equal(protocols, ["CLIENTS SASL_SSL", "NODES SSL", "CONTROLLERS SSL", "OUTSIDE SASL_SSL"]);
  assert.is(node.config.value("super.users"), "User:CN=kafka;User:admin");
  assert.match(textOf(rendered, "Job/kafka-users-1"), "secretName: passwords");
  assert.not.match(rendered.text, "helm.sh/hook", "users do not depend on Helm's patience");
  const apart = render({ ...SECURE, ...POOLS });
  assert.equal(
    configOf(apart, "kafka-controller-0").listeners.map(({ name }) => name),
    ["CONTROLLERS"],
  );
  assert.is(configOf(apart, "kafka-broker-0").listeners.length, 2);
});

helmTest("clients outside are told where each broker is", () => {
  const ports = render({ outside: { type: "NodePort" } });
  assert.is(addressOf(ports, "kafka-node-2", "OUTSIDE"), "10.0.0.7:30902");
  assert.match(textOf(ports, "Service/kafka-node-2-outside"), "nodePort: 30902");
  const names = render({
    outside: {
      type: "LoadBalancer",
      host: "kafka-{id}.example.org",
      annotations: { "external-dns.alpha.kubernetes.io/hostname": "kafka-{id}.example.org" },
    },
  });
  assert.is(addressOf(names, "kafka-node-2", "OUTSIDE"), "kafka-2.example.org:9095");
  assert.match(textOf(names, "Service/kafka-node-2-outside"), ": kafka-2.example.org\n");
});

const CONFINED = [
  "automountServiceAccountToken: false",
  "enableServiceLinks: false",
  "runAsNonRoot: true",
  "readOnlyRootFilesystem: true",
  "allowPrivilegeEscalation: false",
  "capabilities: { drop: [ALL] }",
  "type: RuntimeDefault",
];

helmTest("pods have no more rights than they need", () => {
  const rendered = render(SECURE);
  for (const name of ["StatefulSet/kafka-node", "Job/kafka-users-1"]) {
    const pod = textOf(rendered, name);
    for (const line of CONFINED) assert.match(pod, line, name);
  }
});

helmTest("dashboards and alerts are those of the repository", () => {
  const monitoring = { serviceMonitor: true, rules: true, dashboards: true };
  const rendered = render({ monitoring, replicas: 5 });
  assert.match(textOf(rendered, "PrometheusRule/kafka"), "< 5");
  assert.match(textOf(rendered, "PrometheusRule/kafka"), "{{ $value }} partitions");
  assert.match(textOf(rendered, "ConfigMap/kafka-dashboards"), "failover.json: ");
  assert.match(textOf(rendered, "ServiceMonitor/kafka"), "targetLabel: broker");
});

const REFUSED: readonly (readonly [object, RegExp])[] = [
  [{ replica: 3 }, /replica.* not allowed/],
  [{ replicas: "many" }, /replicas.*got string, want integer/],
  [{ storage: { size: "big" } }, /storage\/size/],
  [{ pools: { a: { roles: ["leader"] } } }, /pools\/a\/roles/],
  [{ users: { secret: "passwords" } }, /users\.secret needs tls\.secret/],
  [{ maxUnavailable: "half" }, /maxUnavailable.*want integer/],
  [{ outside: { type: "LoadBalancer" } }, /needs outside\.host with \{id\} in it/],
  [{ config: { "node.id": 7 } }, /config has node\.id, which the chart sets itself/],
  [{ pools: { a: { roles: ["broker"] } } }, /No pool has controllers/],
  [
    { pools: { a: { roles: ["controller"] }, b: { roles: ["broker"] } } },
    /both have a node with the number 0/,
  ],
  [{ pools: { a: {}, b: { firstId: 9 } } }, /restart one of each at the same time/],
  [{ fullnameOverride: "a".repeat(50) }, /has 55 characters, and Kubernetes takes 52/],
];

helmTest("values that do not fit are refused in words", () => {
  for (const [values, why] of REFUSED) {
    const said = `${JSON.stringify(values)} is refused`;
    assert.throws(
      () => render(values),
      (error: Error) => why.test(error.message),
      said,
    );
  }
});

test.run();
