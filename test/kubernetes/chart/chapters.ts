// What has to be true of the cluster after each chapter of docs/deploy/kubernetes.md.

import * as assert from "uvu/assert";
import type { Namespace } from "../cluster.ts";
import { CHART } from "./rendered.ts";

export interface Chapter {
  readonly title: string;
  readonly check: (space: Namespace) => Promise<void>;
}

/** By pod: when its present container began. */
let started: ReadonlyMap<string, string> = new Map();

async function startTimes(space: Namespace): Promise<ReadonlyMap<string, string>> {
  const time = ".status.containerStatuses[0].state.running.startedAt";
  const each = `{range .items[*]}{.metadata.name} {${time}}{"\\n"}{end}`;
  const text = await space.kubectl([
    "get",
    "pods",
    "--selector=app.kubernetes.io/instance=odradek",
    `--output=jsonpath=${each}`,
  ]);
  const lines = text.split("\n").filter((line) => line !== "");
  return new Map(lines.map((line) => line.split(" ") as [string, string]));
}

/** What a command prints in a pod. */
async function inPod(space: Namespace, ...command: readonly string[]): Promise<string> {
  return await space.kubectl(["exec", "odradek-node-0", "--", ...command]);
}

async function voters(space: Namespace): Promise<readonly string[]> {
  const text = await inPod(space, "odradek", "quorum", "describe", "--replication");
  return text
    .split("\n")
    .filter((line) => /\b(Leader|Follower)\b/.test(line))
    .map((line) => line.trim().split(/\s+/).slice(0, 2).join(" "))
    .sort();
}

/** Waits until all volumes have the size of the chapter about growth. */
async function allLarge(space: Namespace): Promise<void> {
  const large = "--for=jsonpath={.status.capacity.storage}=20Gi";
  await space.kubectl(["wait", large, "--timeout=60s", "pvc", "--all"]);
}

/** An upgrade after one that timed out has the values of the last that succeeded. */
async function checkKept(space: Namespace): Promise<void> {
  const upgrade = async (values: string): Promise<string> => {
    const kept = ["--reset-then-reuse-values", "--set", values];
    return await space.helm("upgrade", "odradek", CHART, ...kept).catch(String);
  };
  assert.match(await upgrade("replicas=3"), "has 5 nodes, and these values leave 3");
  assert.match(await upgrade("controllers=2"), "odradek-node-2 is a controller");
  assert.match(await upgrade("storage.size=10Gi"), "cannot shrink to storage.size=10Gi");
}

/** Logs in as alice, who may write to a topic and do nothing else. */
async function checkAlice(space: Namespace): Promise<void> {
  const secret = ["get", "secret", "orders-users", "--output=jsonpath={.data.alice}"];
  const password = Buffer.from(await space.kubectl(secret), "base64")
    .toString()
    .trim();
  const login = `org.apache.kafka.common.security.scram.ScramLoginModule required \
    username="alice" password="${password}";`;
  const properties = [
    "security.protocol=SASL_SSL",
    "sasl.mechanism=SCRAM-SHA-512",
    `sasl.jaas.config=${login}`,
    "ssl.truststore.type=PEM",
    "ssl.truststore.location=/etc/odradek/tls/ca.crt",
  ].join("\n");
  const inNode = ["exec", "-i", "orders-node-1", "--"];
  await space.kubectl([...inNode, "sh", "-c", "cat > /tmp/alice.properties"], properties);
  const asAlice = (...command: readonly string[]): Promise<string> =>
    space.kubectl([
      ...inNode,
      ...["odradek", ...command, "--command-config", "/tmp/alice.properties"],
    ]);
  await asAlice("produce", "--topic", "orders", "--value", "chairs");
  const refused = await asAlice("topics", "--create", "--topic", "other").catch(String);
  assert.match(refused, /not allowed|authoriz/i, "alice creates a topic");
}

/** Nothing is left of nodes 3 and 4, and every partition is fully replicated without them. */
async function checkShrunk(space: Namespace): Promise<void> {
  assert.is((await startTimes(space)).size, 3, "pods");
  assert.not.match(await space.kubectl(["get", "pvc", "--output=name"]), /node-[34]/);
  const endpoints = ["cluster", "list-endpoints", "--include-fenced-brokers"];
  const brokers = await inPod(space, "odradek", ...endpoints);
  assert.equal(brokers.match(/^\d+/gm)?.sort(), ["0", "1", "2"], brokers);
  const describe = ["odradek", "topics", "--describe"];
  assert.is(await inPod(space, ...describe, "--under-replicated-partitions"), "");
}

let firstVoters: readonly string[] = [];

export const CHAPTERS: readonly Chapter[] = [
  {
    title: "Install the chart",
    async check(space) {
      const zone = ".metadata.labels.topology\\.kubernetes\\.io/zone";
      const zones = await space.kubectl(["get", "pods", `--output=jsonpath={.items[*]${zone}}`]);
      assert.equal(zones.split(" ").sort(), ["a", "b", "c"], "zones of the pods");
      firstVoters = await voters(space);
      assert.is(firstVoters.length, 3, "voters");
      started = await startTimes(space);
    },
  },
  {
    title: "Rolling upgrade and configuration changes",
    async check(space) {
      const now = await startTimes(space);
      for (const [pod, time] of now) assert.is.not(time, started.get(pod), `${pod} restarted`);
      const described = ["configs", "--describe", "--all", "--entity-type", "brokers"];
      const text = await inPod(space, "odradek", ...described, "--entity-name", "1");
      assert.match(text, "log.retention.hours=72");
      started = now;
    },
  },
  {
    title: "Scale up",
    async check(space) {
      const now = await startTimes(space);
      assert.is(now.size, 5);
      for (const [pod, time] of started) assert.is(now.get(pod), time, `${pod} kept running`);
      assert.equal(await voters(space), firstVoters, "the voters are the same");
      await allLarge(space);
      await checkKept(space);
      const create = ["topics", "--create", "--topic", "wide", "--partitions", "10"];
      await inPod(space, "odradek", ...create);
      const topic = await inPod(space, "odradek", "topics", "--describe", "--topic", "wide");
      const leaders = new Set([...topic.matchAll(/Leader: (\d+)/g)].map(([, id]) => id));
      assert.is(leaders.size, 5, "brokers that lead partitions of a new topic");
    },
  },
  { title: "Shrink", check: checkShrunk },
  {
    title: "Pod, machine and volume failures",
    async check(space) {
      const now = await voters(space);
      assert.is(now.length, 3, "voters");
      const changed = now.filter((voter) => !firstVoters.includes(voter));
      assert.equal(
        changed.map((voter) => voter.split(" ")[0]),
        ["1"],
        "with another directory",
      );
    },
  },
  {
    title: "Kafka Connect and Kafka Streams",
    async check(space) {
      assert.match(await inPod(space, "odradek", "topics", "--list"), "connect-offsets");
    },
  },
  { title: "TLS and SASL authentication", check: checkAlice },
];
