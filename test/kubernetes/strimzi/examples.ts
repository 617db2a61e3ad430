// Resources as people write them, each with our image: most run, and a node refuses the others in
// words that name the field. Without that field they run too.

import { readFile } from "node:fs/promises";
import { join } from "node:path";
import * as assert from "uvu/assert";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";
import { runCommand } from "../../harness/run_command.ts";
import { odradek as odradekHere } from "../../compose/project.ts";
import type { Namespace } from "../cluster.ts";
import { balanceLoad } from "./load_balancers.ts";
import { manifest, obstacles, removeClusters, untilReady, withImage } from "./resources.ts";

/** Until its pods are there, and have said why they do not start. */
const REFUSED_MS_MAX = 300_000;
const RECORD = "a record";

interface Example {
  readonly file: string;
  /** The `Kafka` resource. */
  readonly name: string;
  /** Whose password clients in the cluster need; absent: none. */
  readonly user?: string;
  /** Where clients of this machine find it. */
  readonly outside?: string;
  readonly refused?: Refused;
}

interface Refused {
  /** What a node says instead of starting. */
  readonly says: RegExp;
  /** A JSON pointer into the `Kafka` resource. */
  readonly field: string;
}

export const EXAMPLES: readonly Example[] = [
  { file: "single_node", name: "single" },
  { file: "three_nodes", name: "events" },
  { file: "load_balancers", name: "production" },
  { file: "java_options", name: "measured" },
  { file: "own_certificate", name: "public" },
  { file: "passwords", name: "guarded", user: "operations" },
  { file: "node_port", name: "local", outside: "127.0.0.1:32094" },
  { file: "exporter", name: "observed" },
  {
    file: "cruise_control",
    name: "balanced",
    refused: { says: /spec\.cruiseControl/, field: "/spec/cruiseControl" },
  },
  {
    file: "single_sign_on",
    name: "signed-on",
    refused: { says: /sasl\.server\.callback\.handler\.class/, field: "/spec/kafka/listeners/1" },
  },
];

export interface ExampleOptions {
  readonly namespace: Namespace;
  readonly image: string;
}

/** Resolves with what became of it. */
export async function checkExample(example: Example, options: ExampleOptions): Promise<string> {
  const { namespace, image } = options;
  const { file, name, refused } = example;
  const text = await manifest(`resources/${file}.yaml`);
  if (text.includes("brokerCertChainAndKey")) await makeCertificate(namespace);
  await namespace.kubectl(["apply", "--filename=-"], withImage(text, image));
  const balancing = text.includes("type: loadbalancer") ? balanceLoad(namespace) : undefined;
  try {
    const said = refused === undefined ? undefined : await refusalOf(namespace, name, refused);
    await untilReady(namespace, `kafka/${name}`);
    const others = (await namespace.kubectl(["get", "kafkatopics,kafkausers", "--output=name"]))
      .split("\n")
      .filter((one) => one !== "");
    for (const one of others) await untilReady(namespace, one);
    await exchange(namespace, example);
    if (said !== undefined) return `is refused, and runs without ${refused?.field}: ${said}`;
    return `runs, with ${others.length} topics and users`;
  } finally {
    await balancing?.stop();
    await removeClusters(namespace, name);
  }
}

/** What a node says. Then the resource is changed as it asks. */
async function refusalOf(namespace: Namespace, name: string, refused: Refused): Promise<string> {
  const deadline = performance.now() + REFUSED_MS_MAX;
  for (;;) {
    const said = await obstacles(namespace, `kafka/${name}`);
    const line = said.split("\n").find((one) => refused.says.test(one));
    if (line !== undefined) {
      const patch = JSON.stringify([{ op: "remove", path: refused.field }]);
      await namespace.kubectl(["patch", `kafka/${name}`, "--type=json", `--patch=${patch}`]);
      return line;
    }
    if (performance.now() > deadline) throw new Error(`${name} is not refused:\n${said}`);
    await new Promise((resolve) => setTimeout(resolve, 1000));
  }
}

/** Creates a certificate from a CA unknown to the operator, like a corporate one. */
async function makeCertificate(namespace: Namespace): Promise<void> {
  const folder = await temporaryFolder("certificate");
  try {
    const [key, certificate] = [join(folder, "tls.key"), join(folder, "tls.crt")];
    const names = "subjectAltName=DNS:kafka-0.example.com,DNS:kafka.example.com";
    await runCommand("openssl", [
      ...["req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes"],
      ...["-subj", "/CN=kafka.example.com", "-addext", names, "-keyout", key, "-out", certificate],
    ]);
    const data = {
      "tls.key": await readFile(key, "utf8"),
      "tls.crt": await readFile(certificate, "utf8"),
    };
    const secret = { apiVersion: "v1", kind: "Secret", metadata: { name: "kafka-example-com" } };
    await namespace.kubectl(
      ["apply", "--filename=-"],
      JSON.stringify({ ...secret, stringData: data }),
    );
  } finally {
    await removeFolder(folder);
  }
}

/** One record, from a client in a broker's pod. */
async function exchange(namespace: Namespace, example: Example): Promise<void> {
  const { name, user, outside } = example;
  const selector = `--selector=strimzi.io/name=${name}-kafka,strimzi.io/broker-role=true`;
  const pods = await namespace.kubectl(["get", "pods", selector, "--output=name"]);
  const [pod = ""] = pods.split("\n");
  const at = [`--bootstrap-server=${name}-kafka-bootstrap:9092`, ...(await login(namespace, user))];
  const odradek = async (...args: string[]): Promise<string> =>
    await namespace.kubectl(["exec", pod, "--container=kafka", "--", "odradek", ...args, ...at]);
  const topic = "--topic=seen";
  await odradek("topics", "--create", "--if-not-exists", topic);
  await odradek("produce", topic, `--value=${RECORD}`);
  const read = await odradek("consume", topic, "--from-beginning", "--max-messages=1");
  assert.is(read.split("\n")[0], RECORD);
  if (outside === undefined) return;
  const from = ["consume", topic, "--from-beginning", "--max-messages=1", "--timeout-ms=30000"];
  const readHere = odradekHere([...from, `--bootstrap-server=${outside}`]);
  assert.is(readHere.split("\n")[0], RECORD);
}

async function login(namespace: Namespace, user?: string): Promise<readonly string[]> {
  if (user === undefined) return [];
  const path = String.raw`--output=jsonpath={.data.sasl\.jaas\.config}`;
  const encoded = await namespace.kubectl(["get", "secret", user, path]);
  const properties = {
    "security.protocol": "SASL_PLAINTEXT",
    "sasl.mechanism": "SCRAM-SHA-512",
    "sasl.jaas.config": Buffer.from(encoded, "base64").toString(),
  };
  return Object.entries(properties).map(([key, value]) => `--command-property=${key}=${value}`);
}
