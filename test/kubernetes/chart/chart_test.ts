// The chart: each node gets a configuration that it can use, values that do not fit are refused in
// words, and a change restarts only whom it concerns. Skipped where there is no Helm.
// Runs in test:full.

import { dirname } from "node:path";
import { requiring } from "@odradek/base/testing/requirements";
import { keyOf } from "@odradek/base/texts/environment";
import {
  readConsoleListener,
  readHttpListener,
  readNodeConfig,
  withReferenced,
} from "@odradek/metadata/configs/mod";
import { readObjectStore } from "@odradek/metadata/configs/node/object_store";
import { ALLOWED_URLS } from "@odradek/metadata/configs/sources/java_properties";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { parse } from "yaml";
import { blocksOf } from "../../harness/page_session.ts";
import { renderBeside } from "./looked_up.ts";
import { CHART, hasHelm, helm, render, type Rendered } from "./rendered.ts";

const test = suite("chart");
const helmTest = requiring(test, hasHelm, "helm");

const POOLS = {
  pools: {
    controller: { roles: ["controller"], storage: { size: "5Gi" } },
    broker: { roles: ["broker"], firstId: 100, replicas: 4 },
  },
};
const SECURE = { tls: { secret: "certificates" }, users: { secret: "passwords" } };
const MUTUAL_TLS = {
  tls: SECURE.tls,
  config: { "ssl.client.auth": "required" },
  outside: { type: "NodePort" },
};

/** The configuration of a node, read by what reads it in a node. */
function configOf({ properties }: Rendered, pod: string, variables: object = {}) {
  const text = properties.get(pod);
  assert.ok(text !== undefined, `${pod} among ${[...properties.keys()].join(", ")}`);
  const environment = { ZONE: "b", HOST_IP: "10.0.0.7", ...variables };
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

helmTest("the console has a Service with affinity and an Ingress, only with a sign-in", () => {
  const publicUrl = "https://tools.example.org:8443/kafka";
  const ingress = { enabled: true, tlsSecret: "tools" };
  const values = { console: { enabled: true, publicUrl, trustedProxies: ["10.0.0.0/8"], ingress } };
  assert.throws(() => render(values), /console.publicUrl needs users.secret/);
  assert.throws(() => render({ ...SECURE, console: { ingress } }), /console.ingress needs/);
  assert.not.ok(render({ console: { enabled: true } }).resources.has("Service/kafka-console"));
  const rendered = render({ ...SECURE, ...values });
  const service = parse(textOf(rendered, "Service/kafka-console")).spec;
  assert.equal([service.sessionAffinity, service.ports[0].port], ["ClientIP", 9480]);
  const { tls, rules } = parse(textOf(rendered, "Ingress/kafka-console")).spec;
  assert.equal(tls, [{ hosts: ["tools.example.org"], secretName: "tools" }]);
  const backend = { service: { name: "kafka-console", port: { name: service.ports[0].name } } };
  const paths = [{ path: "/kafka", pathType: "Prefix", backend }];
  assert.equal(rules, [{ host: "tools.example.org", http: { paths } }]);
  const node = configOf(rendered, "kafka-node-0");
  const listener = readConsoleListener(node);
  assert.equal([listener?.publicUrl, listener?.trustedProxies[0]?.bits], [publicUrl, 8]);
  assert.is(node.config.value("odradek.cluster.name"), "shop/kafka");
});

helmTest("schemaRegistry serves the registry on brokers, as securely as the client port", () => {
  assert.not.match(render({}).text, "8081");
  const rendered = render({ ...POOLS, ...SECURE, schemaRegistry: { enabled: true } });
  const listenerOf = (pod: string) =>
    readHttpListener(configOf(rendered, pod), "odradek.schema.registry");
  const { address, security } = listenerOf("kafka-broker-0") ?? {};
  assert.equal([address?.port, security?.name, security?.protocol], [8081, "CLIENTS", "SASL_SSL"]);
  assert.is(listenerOf("kafka-controller-0"), undefined);
  for (const name of ["Service/kafka", "NetworkPolicy/kafka"]) {
    assert.match(textOf(rendered, name), "port: 8081");
  }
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
  assert.not.ok(node.config.isSet("min.insync.replicas"));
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

helmTest("clients outside are told where each broker is", async () => {
  const ports = render({ ...SECURE, outside: { type: "NodePort" } });
  assert.is(addressOf(ports, "kafka-node-2", "OUTSIDE"), "10.0.0.7:30902");
  assert.match(textOf(ports, "Service/kafka-node-2-outside"), "nodePort: 30902");
  const names = render(await valuesIn("External access"));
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

helmTest("each rule covers only its own release and namespace", () => {
  const rendered = render({ monitoring: { serviceMonitor: true, rules: true } });
  for (const { rules } of parse(textOf(rendered, "PrometheusRule/kafka")).spec.groups) {
    for (const { expr } of rules) {
      assert.match(expr, /\) and on \(namespace, cluster\) label_replace.*"cluster", "kafka"/);
      assert.not.match(expr, /\b(by|on) \((?!namespace, cluster)/);
    }
  }
});

helmTest("dashboards and alerts are those of the repository", () => {
  const monitoring = { serviceMonitor: true, rules: true, dashboards: true, clientMetrics: true };
  const rendered = render({ monitoring, replicas: 5 });
  assert.match(textOf(rendered, "PrometheusRule/kafka"), "< 5");
  assert.match(textOf(rendered, "PrometheusRule/kafka"), "{{ $value }} partitions");
  assert.match(textOf(rendered, "ConfigMap/kafka-dashboards"), "failover.json: ");
  assert.match(textOf(rendered, "ServiceMonitor/kafka"), "targetLabel: broker");
  const { endpoints } = parse(textOf(rendered, "ServiceMonitor/kafka")).spec;
  assert.equal(endpoints.slice(1), [{ ...endpoints[0], path: "/client_metrics" }]);
});

const AUTHORIZER = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
const TOKEN_FILE = "odradek.metrics.token.file";

interface PodSpec {
  readonly containers: readonly {
    readonly env: readonly { name: string; value?: string; valueFrom?: object }[];
    readonly volumeMounts: readonly { name: string; mountPath: string }[];
  }[];
  readonly volumes: readonly { name: string; secret?: { secretName: string } }[];
}

const podOf = (rendered: Rendered, set = "kafka-node"): PodSpec =>
  parse(textOf(rendered, `StatefulSet/${set}`)).spec.template.spec;

function secretAt(rendered: Rendered, path: string): string | undefined {
  const { containers, volumes } = podOf(rendered);
  const mount = containers[0]?.volumeMounts.find(({ mountPath }) => mountPath === path);
  return volumes.find(({ name }) => name === mount?.name)?.secret?.secretName;
}

helmTest("with an authorizer, metrics need a token, which the ServiceMonitor sends", () => {
  const cases: readonly [object, object, string | undefined][] = [
    [{}, {}, undefined],
    [SECURE, {}, "kafka-metrics"],
    [{ config: { "authorizer.class.name": AUTHORIZER } }, {}, "kafka-metrics"],
    [
      { extraEnv: [{ name: "KAFKA_AUTHORIZER_CLASS_NAME", value: AUTHORIZER }] },
      {},
      "kafka-metrics",
    ],
    [MUTUAL_TLS, {}, "kafka-metrics"],
    [SECURE, { allowUnauthenticated: true }, undefined],
    [SECURE, { tokenSecret: "own" }, "own"],
    [{}, { tokenSecret: "own" }, "own"],
  ];
  for (const [values, monitoring, name] of cases) {
    const rendered = render({ ...values, monitoring: { ...monitoring, serviceMonitor: true } });
    const {
      host,
      port,
      tokenFile: file,
    } = configOf(rendered, "kafka-node-0").metricsListener ?? {};
    assert.equal([host, port], ["", 9404], "Prometheus and the kubelet use the pod's address");
    assert.is(file, name && "/etc/odradek/metrics/token");
    assert.is(secretAt(rendered, "/etc/odradek/metrics"), name);
    const [{ authorization }] = parse(textOf(rendered, "ServiceMonitor/kafka")).spec.endpoints;
    assert.equal(authorization, name && { type: "Bearer", credentials: { name, key: "token" } });
    assert.is(rendered.resources.has("Secret/kafka-metrics"), name === "kafka-metrics");
  }
  const own = render({ ...SECURE, config: { [TOKEN_FILE]: "/own" } });
  assert.is(configOf(own, "kafka-node-0").metricsListener?.tokenFile, "/own");
  assert.not.ok(own.resources.has("Secret/kafka-metrics"));
});

const tokenOf = (rendered: Rendered): string =>
  atob(parse(textOf(rendered, "Secret/kafka-metrics")).data.token);

helmTest("a new token is random and restarts no node; an upgrade keeps the token", async () => {
  const [first, second] = [render(SECURE), render(SECURE)];
  assert.match(tokenOf(first), /^\w{40}$/);
  assert.is.not(tokenOf(first), tokenOf(second));
  assert.is(textOf(first, "StatefulSet/kafka-node"), textOf(second, "StatefulSet/kafka-node"));
  const installed = parse(textOf(first, "Secret/kafka-metrics"));
  Object.assign(installed.metadata.annotations, {
    "meta.helm.sh/release-name": "kafka",
    "meta.helm.sh/release-namespace": "shop",
  });
  assert.is(tokenOf(await renderBeside([installed], SECURE)), tokenOf(first));
  assert.match(tokenOf(await renderBeside([], SECURE)), /^\w{40}$/);
});

helmTest("secrets and variables reach all nodes, and no reference can read the secrets", () => {
  const jaas = "listener.name.clients.scram-sha-512.sasl.jaas.config";
  const options = { name: "KAFKA_OPTS", value: `-D${ALLOWED_URLS}=https://id.example.org/keys` };
  const values = {
    secretConfig: {
      "delegation.token.secret.key": { secret: "tokens", key: "key" },
      [jaas]: { secret: "jaas", key: "clients" },
    },
    extraEnv: [options, { name: "PARTITIONS", value: "7" }],
    extraSecrets: ["provider.ca"],
    config: { "num.partitions": "${env:PARTITIONS}" },
  };
  const rendered = render({ ...values, ...POOLS });
  for (const set of ["kafka-broker", "kafka-controller"]) {
    const [tokens, entry, ...rest] = podOf(rendered, set).containers[0]?.env.slice(3) ?? [];
    assert.equal(tokens?.valueFrom, { secretKeyRef: { name: "tokens", key: "key" } });
    assert.is(keyOf(entry?.name ?? ""), jaas);
    assert.equal(rest, values.extraEnv);
    const variable = tokens?.name ?? "";
    const environment = { [variable]: "s3cret", PARTITIONS: "7", KAFKA_OPTS: options.value };
    const { config, loginSources } = configOf(rendered, `${set}-0`, environment);
    assert.is(config.settings.get("delegation.token.secret.key")?.text, "s3cret");
    assert.is(config.value("num.partitions"), 7);
    assert.equal(loginSources.allowedUrls, ["https://id.example.org/keys"]);
    const reading = { ...environment, KAFKA_SSL_KEY_PASSWORD: `\${env:${variable}}` };
    assert.throws(() => configOf(rendered, `${set}-0`, reading), /allowlist.* does not allow it/);
  }
  assert.is(secretAt(render(values), "/etc/odradek/secrets/provider.ca"), "provider.ca");
});

/** The YAML example in a chapter of the manual. */
async function valuesIn(chapter: string, page = "docs/deploy/kubernetes.md"): Promise<object> {
  const blocks = await blocksOf(page, chapter);
  return parse(blocks.find(({ language }) => language === "yaml")?.text ?? "");
}

helmTest("the manual's pools give each zone a node with that rack", async () => {
  const rendered = render(await valuesIn("Chart values"));
  const pods = [...rendered.properties.keys()];
  const racks = pods.map((pod) => configOf(rendered, pod).config.value("broker.rack"));
  assert.equal(racks, ["a", "b", "c"]);
});

helmTest("the manual's secrets and variables reach a node", async () => {
  const rendered = render(await valuesIn("Secrets and environment variables"));
  const [key, options, ca] = podOf(rendered, "kafka-node").containers[0]?.env.slice(3) ?? [];
  const environment = { [key?.name ?? ""]: "s3cret", KAFKA_OPTS: options?.value };
  const { config, loginSources } = configOf(rendered, "kafka-node-0", environment);
  assert.is(config.settings.get("delegation.token.secret.key")?.text, "s3cret");
  assert.equal(loginSources.allowedUrls, ["https://id.example.org/keys"]);
  assert.is(secretAt(rendered, dirname(ca?.value ?? "")), "provider-ca");
});

const FROM_SECRET = { secret: "a", key: "b" };

const REFUSED: readonly (readonly [object, RegExp])[] = [
  [{ replica: 3 }, /replica.* not allowed/],
  [{ replicas: "many" }, /replicas.*got string, want integer/],
  [{ storage: { size: "big" } }, /storage\/size/],
  [{ pools: { a: { roles: ["leader"] } } }, /pools\/a\/roles/],
  [{ users: { secret: "passwords" } }, /users\.secret needs tls\.secret/],
  [{ serviceAccount: { annotations: { a: "b" } } }, /needs serviceAccount\.create/],
  [{ maxUnavailable: "half" }, /maxUnavailable.*want integer/],
  [{ outside: { type: "NodePort" } }, /outside\.type=NodePort needs users\.secret/],
  [{ tls: SECURE.tls, outside: { type: "LoadBalancer", host: "k{id}" } }, /needs users\.secret/],
  [{ outside: { type: "LoadBalancer" } }, /needs outside\.host with \{id\} in it/],
  [{ config: { "node.id": 7 } }, /config has node\.id, which the chart sets itself/],
  [{ extraEnv: [{ name: "KAFKA_NODE_ID", value: "7" }] }, /sets node\.id, which the chart sets/],
  [{ extraEnv: [{ name: "ZONE", value: "a" }] }, /extraEnv has ZONE, which the chart sets/],
  [{ secretConfig: { "a.b": "secret" } }, /secretConfig\/a\.b.*want object/],
  [{ secretConfig: { "a.b": FROM_SECRET }, config: { "a.b": 1 } }, /a\.b is set more than once/],
  [{ secretConfig: { "a.b": FROM_SECRET }, extraEnv: [{ name: "KAFKA_A_B" }] }, /more than once/],
  [{ monitoring: { tokenSecret: "a", allowUnauthenticated: true } }, /mutually exclusive/],
  [{ monitoring: { tokenSecret: "a" }, config: { [TOKEN_FILE]: "/a" } }, /mutually exclusive/],
  [{ pools: { a: { roles: ["broker"] } } }, /No pool has controllers/],
  [
    { pools: { a: { roles: ["controller"] }, b: { roles: ["broker"] } } },
    /both have a node with id 0/,
  ],
  [{ pools: { a: {}, b: { firstId: 9 } } }, /restart one of each at the same time/],
  [{ fullnameOverride: "a".repeat(50) }, /has 55 characters, but Kubernetes allows 52/],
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

helmTest("the console is off by default, and leaves the pod only with a sign-in", () => {
  const listenerOf = (values: object) =>
    readConsoleListener(configOf(render(values), "kafka-node-0"));
  const console = { enabled: true, hosts: ["kafka.example.com"] };
  assert.is(listenerOf({}), undefined);
  assert.equal(listenerOf({ console })?.address, { host: "127.0.0.1", port: 9480 });
  assert.not.match(textOf(render({ console }), "NetworkPolicy/kafka"), "9480");
  const { address, isSecure, security } = listenerOf({ console, ...SECURE }) ?? {};
  assert.equal([address?.host, isSecure, security?.name], ["", true, "CLIENTS"]);
  assert.match(textOf(render({ console, ...SECURE }), "NetworkPolicy/kafka"), "9480");
});

helmTest("the guide's values schedule backups, which need a bucket and a secret", async () => {
  const values = await valuesIn("Enable backups", "docs/recover/backup.md");
  const rendered = render({ ...values, ...POOLS });
  const secrets = podOf(rendered, "kafka-broker").containers[0]?.env.slice(3) ?? [];
  const environment = Object.fromEntries(secrets.map(({ name }) => [name, "s".repeat(32)]));
  const { config } = configOf(rendered, "kafka-broker-0", environment);
  assert.ok(config.value("odradek.backup.enable"));
  assert.is(Number(config.value("odradek.backup.interval.ms")), 3_600_000);
  assert.is(Number(config.value("odradek.backup.retention.ms")), 604_800_000);
  assert.throws(() => render({ ...values, secretConfig: {} }), /backup.enabled needs/);
});

helmTest("the guide's values give brokers a bucket, its keys and a service account", async () => {
  const values = await valuesIn("Compose and Helm", "docs/operate/tiered_storage.md");
  const rendered = render({ ...values, ...POOLS });
  const secrets = podOf(rendered, "kafka-broker").containers[0]?.env.slice(3) ?? [];
  const environment = Object.fromEntries(secrets.map(({ name }) => [name, "s3cret"]));
  const storeOf = (pod: string) => readObjectStore(configOf(rendered, pod, environment).config);
  const store = storeOf("kafka-broker-0");
  assert.ok(store?.kind === "s3");
  assert.equal([store.bucket, store.region], ["kafka-archive", "eu-west-1"]);
  assert.equal(store.credentials, { accessKeyId: "s3cret", secretAccessKey: "s3cret" });
  assert.is(storeOf("kafka-controller-0"), undefined);
  assert.match(textOf(rendered, "ServiceAccount/kafka"), "eks.amazonaws.com/role-arn");
  assert.match(textOf(rendered, "StatefulSet/kafka-broker"), "serviceAccountName: kafka");
  assert.not.match(textOf(rendered, "StatefulSet/kafka-controller"), "serviceAccountName");
  assert.not.match(render({}).text, /serviceAccountName|remote\.log/);
});

test.run();
