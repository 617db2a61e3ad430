// Deploys Kafka with Strimzi, and follows the guide to Odradek and back under load.

import { unwrap } from "@odradek/client";
import * as assert from "uvu/assert";
import type { NumberedWriter } from "../../../../harness/numbered_writer.ts";
import type { Namespace } from "../../../../kubernetes/cluster.ts";
import {
  obstacles,
  type Pod,
  podsOf,
  untilReady,
} from "../../../../kubernetes/strimzi/resources.ts";
import {
  ALICE,
  BOB,
  checkRights,
  deployShop,
  writerInPod,
} from "../../../../kubernetes/strimzi/shop.ts";
import type { Run } from "../../../run.ts";
import type { RunState } from "../../../run_state.ts";
import { scenario } from "../../../scenario.ts";
import { connectTo, plainSite, type Site } from "../../../site.ts";
import { launched } from "../launch.ts";
import { changeUnderLoad, ROLLS_LOAD } from "../under_load.ts";
import { Guide } from "./guide.ts";
import { launchWithOperator, STRIMZI_FLAGS } from "./launch.ts";
import { CASES, type Case, PLAIN_LISTENER, resourcesOf } from "./resources.ts";

interface Deployment extends Site {
  readonly namespace: Namespace;
  readonly image: string;
  readonly guide: Guide;
  /** It runs in a pod, and authenticates with SCRAM. */
  readonly writer: NumberedWriter;
}

const KAFKA = "kafka/shop";
const DIRECTIONS = [
  { step: "migrate", title: "roll to Odradek", days: 31 },
  { step: "rollBack", title: "roll back to Kafka", days: 32 },
] as const;
const DAY_MS = 86_400_000;

export const STRIMZI_MIGRATION = scenario({
  name: "strimzi-migration",
  purpose: "Migrates a Strimzi cluster from Kafka to Odradek and back under load",
  needs: ["Kubernetes"],
  cases: [...CASES.keys()],
  flags: STRIMZI_FLAGS,
  launch: launchWithOperator,
  plan(_, name) {
    const testCase = CASES.get(name) ?? {};
    const { rejectedKey } = testCase;
    return {
      deploy: (run) => deploy(run, testCase),
      workloads: [ROLLS_LOAD],
      faults: (run) => (rejectedKey === undefined ? roundTrip(run) : failedStart(run, rejectedKey)),
      checks: [checkWriter],
    };
  },
});

async function deploy(run: RunState, testCase: Case): Promise<Deployment> {
  const { cleanup, folder } = run;
  const { kubernetes, namespace, image } = await launched();
  cleanup.use(await deployShop(namespace, { resources: await resourcesOf(testCase), image }));
  const version = await namespace.kubectl(["get", KAFKA, "-o=jsonpath={.status.kafkaVersion}"]);
  run.log(`Kafka ${version} is ready`);
  const { environment } = kubernetes;
  const guide = new Guide({ folder, namespace: namespace.name, image, environment });
  await guide.follow("start");
  cleanup.defer(() => guide.follow("finish"));
  const writer = writerInPod(kubernetes, namespace);
  writer.begin(ALICE);
  cleanup.defer(() => writer.kill());
  const addresses = `shop-kafka-bootstrap.${namespace.name}.svc:${PLAIN_LISTENER.port}`;
  return { ...plainSite(addresses), namespace, image, guide, writer };
}

async function checkWriter(run: Run<Deployment>): Promise<void> {
  const { writer } = run.deployment;
  await writer.end();
  await writer.check([...BOB, "--group=billing"]);
  run.log(`${writer.written} more records, written with SCRAM throughout, were read with mTLS`);
}

async function roundTrip(run: Run<Deployment>): Promise<void> {
  const { guide, namespace } = run.deployment;
  await guide.follow("check");
  for (const { step, title, days } of DIRECTIONS) {
    const before = await nodePods(namespace);
    await changeUnderLoad(run, title, () => guide.follow(step));
    const after = await nodePods(namespace);
    assert.is(replacedCount(before, after), before.length, "the number of replaced pods");
    // The operator restarts a node whose configs differ from the desired ones, on every
    // reconciliation. This change starts one, and itself restarts nothing.
    await patch(namespace, KAFKA, { clientsCa: { renewalDays: days } });
    const settled = await nodePods(namespace);
    assert.is(replacedCount(after, settled), 0, "pods replaced by a later reconciliation");
    for (const { metadata, status } of settled) {
      assert.is(status.containerStatuses?.[0]?.restartCount, 0, `${metadata.name} crashed`);
    }
    await checkTopicOperator(run.deployment, days * DAY_MS);
    await checkRights(namespace);
    run.log("the pods are stable, the topic operator works, and the ACLs apply");
  }
}

/** The user ignores a blocker: one pod fails, the others stay, and the rollback repairs it. */
async function failedStart(run: Run<Deployment>, key: string): Promise<void> {
  const { guide, namespace, image } = run.deployment;
  const { code, output } = await guide.run("check");
  assert.is(code, 1, output);
  assert.match(output, new RegExp(`^blocker rejected-config .*${key}`, "m"));
  const before = await nodePods(namespace);
  await changeUnderLoad(run, "failed start and rollback", async () => {
    const change = JSON.stringify({ spec: { kafka: { image } } });
    await namespace.kubectl(["patch", KAFKA, "--type=merge", `--patch=${change}`]);
    await namespace.kubectl(["wait", KAFKA, "--for=condition=NotReady", "--timeout=10m"]);
    assert.match(await obstacles(namespace, KAFKA), key, "the pod's log names the key");
    await guide.follow("rollBack");
  });
  assert.is(replacedCount(before, await nodePods(namespace)), 1, "the number of replaced pods");
}

async function checkTopicOperator({ namespace, operator }: Deployment, retentionMs: number) {
  await using cluster = connectTo(operator);
  await patch(namespace, "kafkatopic/salaries", { config: { "retention.ms": retentionMs } });
  const resource = { type: "topic", name: "salaries" } as const;
  const configs = unwrap((await cluster.admin.describeConfigs([resource])).get(resource));
  assert.is(configs.find((config) => config.name === "retention.ms")?.value, `${retentionMs}`);
}

async function nodePods(namespace: Namespace): Promise<readonly Pod[]> {
  const pods = await podsOf(namespace, "shop");
  return pods.filter(({ status }) => status.containerStatuses?.[0]?.name === "kafka");
}

function replacedCount(before: readonly Pod[], after: readonly Pod[]): number {
  const remaining = new Set(after.map(({ metadata }) => metadata.uid));
  return before.filter(({ metadata }) => !remaining.has(metadata.uid)).length;
}

async function patch(namespace: Namespace, resource: string, spec: object): Promise<void> {
  const flags = ["--type=merge", `--patch=${JSON.stringify({ spec })}`];
  await namespace.kubectl(["patch", resource, ...flags]);
  await untilReady(namespace, resource);
}
