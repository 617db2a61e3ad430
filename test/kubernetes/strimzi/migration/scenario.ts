// scenario FOLDER NAMESPACE IMAGE CASE: deploys Kafka, and follows the guide to Odradek and back
// under load. Exits with 1 if a write fails, a record or commit is lost, or a node crashes.

import { reason } from "@odradek/base";
import { Admin, connect, unwrap } from "@odradek/client";
import * as assert from "uvu/assert";
import { removeFolder, temporaryFolder } from "../../../harness/folders.ts";
import { Cluster, Namespace } from "../../cluster.ts";
import { Load, summaryOf, TOPIC } from "../../rolls/load.ts";
import { obstacles, type Pod, podsOf, untilReady } from "../resources.ts";
import { ALICE, BOB, checkRights, deployShop, writerInPod } from "../shop.ts";
import { Guide } from "./guide.ts";
import { CASES, PLAIN_LISTENER, resourcesOf } from "./resources.ts";

interface Context {
  readonly guide: Guide;
  readonly load: Load;
  readonly admin: Admin;
}

const KAFKA = "kafka/shop";
const DIRECTIONS = [
  { step: "migrate", title: "roll to Odradek", days: 31 },
  { step: "rollBack", title: "roll back to Kafka", days: 32 },
] as const;
const DAY_MS = 86_400_000;
const [folder = "", name = "", image = "", caseName = ""] = process.argv.slice(2);
const kubernetes = await Cluster.start({ folder });
const namespace = new Namespace(kubernetes, name);
const startedMs = performance.now();

async function main(work: string): Promise<void> {
  const testCase = CASES.get(caseName);
  assert.ok(testCase, `Unknown case ${caseName}`);
  const resources = await resourcesOf(testCase);
  await using cleanup = new AsyncDisposableStack();
  cleanup.use(await deployShop(namespace, { resources, image }));
  const version = await namespace.kubectl(["get", KAFKA, "-o=jsonpath={.status.kafkaVersion}"]);
  log(`Kafka ${version} is ready`);
  const addresses = `shop-kafka-bootstrap.${name}.svc:${PLAIN_LISTENER.port}`;
  const cluster = cleanup.use(connect(addresses));
  const admin = new Admin(cluster);
  unwrap((await admin.createTopics([TOPIC])).get(TOPIC));
  const { environment } = kubernetes;
  const guide = new Guide({ folder: work, namespace: name, image, environment });
  await guide.follow("start");
  cleanup.defer(() => guide.follow("finish"));
  const context = { guide, admin, load: new Load({ cluster, admin, addresses, folder: work }) };
  const writer = writerInPod(kubernetes, namespace);
  writer.begin(ALICE);
  cleanup.defer(() => writer.kill());
  if (testCase.rejectedKey === undefined) await roundTrip(context);
  else await failedStart(context, testCase.rejectedKey);
  await writer.end();
  await writer.check([...BOB, "--group=billing"]);
  log(`${writer.written} more records, written with SCRAM throughout, were read with mTLS`);
}

async function roundTrip({ guide, load, admin }: Context): Promise<void> {
  await guide.follow("check");
  for (const { step, title, days } of DIRECTIONS) {
    const before = await nodePods();
    await underLoad(load, title, () => guide.follow(step));
    const after = await nodePods();
    assert.is(replacedCount(before, after), before.length, "the number of replaced pods");
    // The operator restarts a node whose configs differ from the desired ones, on every
    // reconciliation. This change starts one, and itself restarts nothing.
    await patch(KAFKA, { clientsCa: { renewalDays: days } });
    const settled = await nodePods();
    assert.is(replacedCount(after, settled), 0, "pods replaced by a later reconciliation");
    for (const { metadata, status } of settled) {
      assert.is(status.containerStatuses?.[0]?.restartCount, 0, `${metadata.name} crashed`);
    }
    await checkTopicOperator(admin, days * DAY_MS);
    await checkRights(namespace);
    log("the pods are stable, the topic operator works, and the ACLs apply");
  }
}

/** The user ignores a blocker: one pod fails, the others stay, and the rollback repairs it. */
async function failedStart({ guide, load }: Context, key: string): Promise<void> {
  const { code, output } = await guide.run("check");
  assert.is(code, 1, output);
  assert.match(output, new RegExp(`^blocker rejected-config .*${key}`, "m"));
  const before = await nodePods();
  await underLoad(load, "failed start and rollback", async () => {
    const change = JSON.stringify({ spec: { kafka: { image } } });
    await namespace.kubectl(["patch", KAFKA, "--type=merge", `--patch=${change}`]);
    await namespace.kubectl(["wait", KAFKA, "--for=condition=NotReady", "--timeout=10m"]);
    assert.match(await obstacles(namespace, KAFKA), key, "the pod's log names the key");
    await guide.follow("rollBack");
  });
  assert.is(replacedCount(before, await nodePods()), 1, "the number of replaced pods");
}

async function underLoad(load: Load, title: string, act: () => Promise<void>): Promise<void> {
  const result = await load.during(act);
  log(summaryOf(title, result, result.problems));
  assert.equal(result.problems, [], result.problems.join("\n"));
}

async function checkTopicOperator(admin: Admin, retentionMs: number): Promise<void> {
  await patch("kafkatopic/salaries", { config: { "retention.ms": retentionMs } });
  const resource = { type: "topic", name: "salaries" } as const;
  const configs = unwrap((await admin.describeConfigs([resource])).get(resource));
  assert.is(configs.find((config) => config.name === "retention.ms")?.value, `${retentionMs}`);
}

async function nodePods(): Promise<readonly Pod[]> {
  const pods = await podsOf(namespace, "shop");
  return pods.filter(({ status }) => status.containerStatuses?.[0]?.name === "kafka");
}

function replacedCount(before: readonly Pod[], after: readonly Pod[]): number {
  const remaining = new Set(after.map(({ metadata }) => metadata.uid));
  return before.filter(({ metadata }) => !remaining.has(metadata.uid)).length;
}

async function patch(resource: string, spec: object): Promise<void> {
  const flags = ["--type=merge", `--patch=${JSON.stringify({ spec })}`];
  await namespace.kubectl(["patch", resource, ...flags]);
  await untilReady(namespace, resource);
}

function log(message: string): void {
  const seconds = Math.round((performance.now() - startedMs) / 1000);
  console.log(`${String(seconds).padStart(4)} s  ${caseName}: ${message}`);
}

const work = await temporaryFolder("strimzi-migration");
try {
  await main(work);
  await removeFolder(work);
} catch (error) {
  const first = error instanceof SuppressedError ? error.suppressed : error;
  log(`FAILED: ${reason(first)}\nThe histories are in ${work}`);
  // The clients of the load may still be running.
  process.exit(1);
}
