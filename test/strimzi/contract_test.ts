// What Strimzi's operator expects of an image: its scripts, settings with references to secrets,
// the node's state for the operator alone, and probes. There is no Kubernetes in it.
// Runs in test:full.

import { chmod, readFile } from "node:fs/promises";
import { request } from "node:https";
import { join } from "node:path";
import tls from "node:tls";
import { fileURLToPath } from "node:url";
import { requiring } from "@odradek/base/testing/requirements";
import { Admin, type Cluster, type ConfigEntry, connect, unwrap } from "@odradek/client";
import { BROKER_CONFIG_NAMES } from "@odradek/metadata/configs/mod";
import { METADATA_VERSION, metadataVersionNamed } from "@odradek/metadata/features";
import { openReport } from "@odradek/cli/report/content";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { removeFolder, temporaryFolder } from "../harness/folders.ts";
import { runCommand } from "../harness/run_command.ts";
import { type NodeProcess, startCommand } from "../harness/processes.ts";
import { eventually, until } from "../harness/wait.ts";
import { type ApiServer, serveSecrets } from "./api_server.ts";
import { CLUSTER_ID, commandOf, makePod, type Pod, probe, RELEASE, settingsOf } from "./pod.ts";

const STORES = fileURLToPath(new URL("../../packages/network/testdata/tls/", import.meta.url));

interface Namespace {
  folder: string;
  api: ApiServer;
  pod: Pod;
  node: NodeProcess;
  cluster: Cluster;
  admin: Admin;
}

const test = suite<Namespace>("an image for Strimzi");

test.before(async (namespace) => {
  namespace.folder = await temporaryFolder("strimzi");
  const [ca, own] = await Promise.all([pem("ca.pem"), certificate("server.pem")]);
  namespace.api = await serveSecrets(
    new Map([
      ["pod-0", own],
      ["trust", { "a.crt": own["pod-0.crt"] ?? "", "b.crt": ca, "ca.password": "changeit" }],
    ]),
    join(STORES, "server.pem"),
  );
  namespace.pod = await makePod(namespace.folder, {
    apiPort: namespace.api.port,
    authority: join(STORES, "ca.pem"),
  });
  const { ports } = namespace.pod;
  namespace.node = await startPod(namespace.pod);
  namespace.cluster = await connect([`127.0.0.1:${ports.clients}`], { tls: { ca } });
  namespace.admin = new Admin(namespace.cluster);
});

test.after(async ({ folder, api, node, cluster }) => {
  cluster?.close();
  await node?.stop();
  await api?.[Symbol.asyncDispose]();
  await removeFolder(folder);
});

test("the node is the one that its files describe", async ({ admin, node, pod }) => {
  assert.match(node.output(), CLUSTER_ID);
  assert.not.match(node.output(), /Unknown key/);
  const [described] = (await admin.describeConfigs([{ type: "broker", name: "0" }])).values();
  assert.ok(Array.isArray(described));
  assert.is(described.find(({ name }) => name === "broker.rack")?.value, "zone-a");
  assert.equal(differences(described, settingsOf(pod)), []);
  const { finalizedFeatures } = await admin.apiVersions();
  assert.is(finalizedFeatures.get(METADATA_VERSION), metadataVersionNamed(RELEASE));
});

test("probes say that it serves", async ({ pod }) => {
  for (const name of ["liveness", "readiness"] as const) {
    const { status, said } = await probe(pod, name);
    assert.is(status, 0, said);
    assert.match(said, '"status":"ok"');
  }
});

test("only the operator is told its state", async ({ pod }) => {
  assert.equal(await stateOf(pod, await pem("client.pem")), { brokerState: 3 });
  for (const other of [undefined, await pem("mallory.pem")]) {
    const why = await stateOf(pod, other).catch((error: Error) => error);
    assert.instance(why, Error);
  }
});

test("a report is made in the pod, as the node that is there", async ({ pod }) => {
  const home = join(pod.folder, "opt/kafka");
  // As `odradek report --namespace` calls it from outside.
  const args = [`--as-node=${home}/custom-config/server.config`, `--out-dir=${pod.folder}`];
  // The report omits a node that does not respond within seconds, as on a busy machine.
  const text = await eventually(async () => {
    const command = ["report", "--no-docker", ...args];
    const output = await runCommand(join(home, "bin/odradek"), command, { env: pod.environment });
    const [, name = ""] = /^Report file (.*) created$/m.exec(output) ?? [];
    const { names, text } = await openReport(join(pod.folder, name));
    assert.ok(names.includes("nodes/0/log/current.log"), output);
    return text;
  });
  assert.not.match((await text("config/broker-0.json")) ?? "", "PRIVATE KEY");
});

test("a certificate is renewed by setting its reference again", async ({ admin, api, pod }) => {
  const serial = await serialOn(pod.ports.clients);
  api.secrets.set("pod-0", await certificate("server_next.pem"));
  const key = "listener.name.tls-9093.ssl.keystore";
  const secret = (name: string) => `\${strimzisecrets:here/pod-0:${name}}`;
  const set = { [`${key}.key`]: secret("pod-0.key") };
  const whole = { ...set, [`${key}.certificate.chain`]: secret("pod-0.crt") };
  const alter = async (set: Readonly<Record<string, string>>) => {
    const [outcome] = (await admin.alterConfigs([{ type: "broker", name: "0", set }])).values();
    return outcome === true ? "done" : (outcome?.message ?? "");
  };
  assert.match(await alter({ [`${key}.key`]: secret("other") }), /no such key in it; its keys are/);
  assert.is(await alter(whole), "done");
  // The secret is read beside everything else.
  await until(async () => (await serialOn(pod.ports.clients)) !== serial);
});

/** The operator does not compare these: they may be references, or Kafka does not describe them. */
const UNCOMPARED =
  /^(broker\.id|advertised\.listeners|broker\.rack|super\.users|odradek\..*|cluster\.id)$/;

/** Where the operator would see another value than it has written, and restart the node for it. */
function differences(described: readonly ConfigEntry[], lines: readonly string[]): string[] {
  const written = new Map(
    lines.map((line) => [line.slice(0, line.indexOf("=")), line.slice(line.indexOf("=") + 1)]),
  );
  return described
    .filter(({ name }) => BROKER_CONFIG_NAMES.some((known) => known === name))
    .filter(({ name }) => !UNCOMPARED.test(name))
    .flatMap(({ name, value, isDefault }) => {
      const wanted = written.get(name);
      if (wanted === undefined ? isDefault : isSame(wanted, value)) return [];
      return `${name}: ${value}, not ${wanted}`;
    });
}

/** Compares numbers by value, not by notation. */
function isSame(wanted: string, value: string | null): boolean {
  return wanted === value || (wanted !== "" && Number(wanted) === Number(value ?? Number.NaN));
}

test("a new container goes on with the data", async (namespace) => {
  const { pod, node, api } = namespace;
  assert.is(await node.stop(), 0);
  const asked = api.asked.length;
  namespace.node = await startPod(pod);
  assert.is((await probe(pod, "readiness")).status, 0);
  // Those of the file, and those that were set while it ran.
  assert.ok(api.asked.length - asked > 2);
  assert.not.match(namespace.node.output(), /Formatted|Cannot resolve a config/);
});

const asRoot = requiring(test, process.getuid?.() === 0 && process.platform === "linux", "root");

asRoot("the image's user takes over a volume of Strimzi's Kafka user", async (namespace) => {
  const { pod, folder } = namespace;
  const ca = await pem("ca.pem");
  const volume = join(folder, "var/lib/kafka");
  const produce = async (value: string): Promise<number> => {
    await using cluster = connect([`127.0.0.1:${pod.ports.clients}`], { tls: { ca } });
    await using producer = cluster.producer();
    return (await producer.send({ topic: "orders", value })).offset;
  };
  const topic = { name: "orders", partitions: 1 };
  unwrap((await namespace.admin.createTopics([topic])).get(topic));
  assert.is(await produce("before"), 0);
  assert.is(await namespace.node.stop(), 0);
  await chmod(folder, 0o755);
  await runCommand("chown", ["-R", "1001:0", volume]);
  const start = (): Promise<NodeProcess> => {
    const user = ["setpriv", "--reuid=1000", "--regid=1000", "--groups=0"];
    const environment = { ...pod.environment, NODE_COMPILE_CACHE: join(volume, "cache") };
    return startCommand([...user, ...commandOf(pod)], { port: pod.ports.clients, environment });
  };
  const failure = await start().then(
    async (node) => `It started, and exited with ${await node.stop()}`,
    (error: Error) => error.message,
  );
  assert.match(failure, /^exit 1:.*kafka-log0.*permission denied/is);
  // The kubelet does this for the pod's fsGroup, which the operator sets to 0.
  await runCommand("chmod", ["-R", "g+rwX", volume]);
  namespace.node = await start();
  assert.is(await produce("after"), 1);
  assert.is(await namespace.node.stop(), 0);
});

function startPod(pod: Pod): Promise<NodeProcess> {
  const { ports, environment } = pod;
  return startCommand(commandOf(pod), { port: ports.clients, environment });
}

async function pem(name: string): Promise<string> {
  return await readFile(join(STORES, name), "utf8");
}

/** The secret of a pod. */
async function certificate(name: string): Promise<Record<string, string>> {
  const text = await pem(name);
  const at = text.indexOf("-----BEGIN CERT");
  return { "pod-0.key": text.slice(0, at), "pod-0.crt": text.slice(at) };
}

/** `own`: the certificate that the caller shows, with its key. */
async function stateOf({ ports }: Pod, own: string | undefined): Promise<unknown> {
  const ca = await pem("ca.pem");
  const place = { host: "127.0.0.1", port: ports.state, path: "/v1/broker-state/", ca };
  const shown = own === undefined ? {} : { key: own, cert: own };
  return await new Promise((resolve, reject) => {
    const asked = request({ ...place, ...shown, agent: false }, (answer) => {
      let text = "";
      answer.on("data", (part: Buffer) => (text += part.toString()));
      answer.on("end", () => resolve(JSON.parse(text)));
    });
    asked.on("error", reject).end();
  });
}

async function serialOn(port: number): Promise<string> {
  const socket = tls.connect({ host: "127.0.0.1", port, ca: await pem("ca.pem") });
  try {
    return await new Promise((resolve, reject) => {
      socket.once("secureConnect", () => resolve(socket.getPeerCertificate().serialNumber));
      socket.once("error", reject);
    });
  } finally {
    socket.destroy();
  }
}

test.run();
