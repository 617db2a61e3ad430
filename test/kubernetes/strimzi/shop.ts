// A cluster of three nodes and its two users, from the resources to a roll under load.

import * as assert from "uvu/assert";
import { NumberedWriter } from "../../harness/numbered_writer.ts";
import type { Cluster, Namespace } from "../cluster.ts";
import { manifest, type Pod, podsOf, removeClusters, untilReady, withImage } from "./resources.ts";

const RESOURCES = [
  "kafka/shop",
  "kafkatopic/orders",
  "kafkatopic/salaries",
  "kafkauser/alice",
  "kafkauser/bob",
];
/** Nodes that trust the network: an annotation, until Strimzi has a field for it. */
const NONE = { type: "none" };
const SECURITY = "strimzi.io/internal-cluster-security";
const OPEN = `{ ${SECURITY}: '${JSON.stringify({ encryption: NONE, authentication: NONE })}' }`;
/** Makes the operator renew an authority, and all that it has signed. */
const RENEW = "strimzi.io/force-renew=true";
const RENEWED = "strimzi.io/cluster-ca-cert-generation";
export const ALICE = ["--command-config", "/clients/alice.properties"];
export const BOB = ["--command-config", "/clients/bob.properties"];

export interface ShopOptions {
  readonly cluster: Cluster;
  readonly namespace: Namespace;
  readonly image: string;
  /** Whether nodes reach each other without TLS. */
  readonly isOpen: boolean;
  readonly say: (what: string) => void;
}

export async function checkShop(options: ShopOptions): Promise<void> {
  const { namespace, image, isOpen, say } = options;
  const text = await manifest("shop.yaml");
  const own = isOpen ? text.replace("annotations: {}", `annotations: ${OPEN}`) : text;
  {
    await using _clients = await deployShop(namespace, { resources: withImage(own, image), image });
    say("three nodes, two topics and two users are ready");
    await checkRights(namespace);
    say("each may do what the resource says, and nothing else");
    await rollUnderLoad(options);
  }
  await removeClusters(namespace, "shop");
}

/** Creates the resources and the pod `clients`, which runs `image`. Disposal deletes that pod. */
export async function deployShop(
  namespace: Namespace,
  { resources, image }: { readonly resources: string; readonly image: string },
): Promise<AsyncDisposable> {
  await namespace.kubectl(["apply", "--filename=-"], resources);
  for (const resource of RESOURCES) await untilReady(namespace, resource);
  const clients = (await manifest("clients.yaml")).replace("image: odradek", `image: ${image}`);
  await namespace.kubectl(["apply", "--filename=-"], clients);
  await namespace.kubectl(["wait", "pod/clients", "--for=condition=Ready", "--timeout=60s"]);
  return {
    async [Symbol.asyncDispose](): Promise<void> {
      await namespace.kubectl(["delete", "--filename=-", "--grace-period=1"], clients);
    },
  };
}

/** Writes to the topic `orders` from the pod `clients`. */
export function writerInPod(cluster: Cluster, namespace: Namespace): NumberedWriter {
  const { KUBECONFIG = "", PATH = "" } = cluster.environment;
  const kubectl = ["env", `KUBECONFIG=${KUBECONFIG}`, `PATH=${PATH}`, "kubectl"];
  const pod = ["--namespace", namespace.name, "exec", "--stdin", "clients", "--"];
  return new NumberedWriter({ topic: "orders", odradek: [...kubectl, ...pod, "odradek"] });
}

export async function checkRights(namespace: Namespace): Promise<void> {
  const refused = [
    ["alice writes to another topic", "produce", ...ALICE, "--topic=salaries", "--value=1"],
    ["alice reads", "consume", ...ALICE, "--topic=orders", "--timeout-ms=20000"],
    ["bob writes", "produce", ...BOB, "--topic=orders", "--value=1"],
    [
      "bob reads as another group",
      "consume",
      ...BOB,
      "--topic=orders",
      "--group=other",
      "--timeout-ms=20000",
    ],
  ];
  for (const [what, ...command] of refused) {
    const said = await inPod(namespace, command).then(
      () => "done",
      (error: Error) => error.message,
    );
    assert.match(said, /Not authorized|which permission is missing/, what);
  }
}

async function inPod(namespace: Namespace, command: readonly string[]): Promise<string> {
  return await namespace.kubectl(["exec", "clients", "--", "odradek", ...command]);
}

/** A setting that no running node can change restarts them all, and so do new certificates. */
async function rollUnderLoad(options: ShopOptions): Promise<void> {
  const { cluster, namespace, isOpen, say } = options;
  const writer = writerInPod(cluster, namespace);
  const before = await nodesOf(namespace);
  writer.begin(ALICE);
  try {
    if (!isOpen) await namespace.kubectl(["annotate", "secret", "shop-cluster-ca-cert", RENEW]);
    const setting = { spec: { kafka: { config: { "auto.create.topics.enable": "false" } } } };
    const patch = ["--type=merge", `--patch=${JSON.stringify(setting)}`];
    await namespace.kubectl(["patch", "kafka/shop", ...patch]);
    await untilReady(namespace, "kafka/shop");
    await writer.end();
  } finally {
    writer.kill();
  }
  const after = await nodesOf(namespace);
  assert.equal([before.length, after.length], [3, 3]);
  const old = before.map(({ metadata }) => metadata.uid);
  assert.equal(
    after.filter(({ metadata }) => old.includes(metadata.uid)),
    [],
    "not restarted",
  );
  const generations = after.map(({ metadata }) => metadata.annotations?.[RENEWED]);
  if (!isOpen) assert.equal(generations, ["1", "1", "1"], "certificates of a renewed authority");
  await writer.check([...BOB, "--group=billing"]);
  const change = isOpen ? "a new setting" : "a new setting and new certificates";
  say(`all nodes restarted for ${change}; ${writer.written} records were written, none is lost`);
}

/** Each restart makes a new pod. */
async function nodesOf(namespace: Namespace): Promise<readonly Pod[]> {
  const pods = await podsOf(namespace, "shop");
  return pods.filter(({ metadata }) => metadata.name.startsWith("shop-node-"));
}
