// What each client library must do in a share group (KIP-932). The steps run in order on one group,
// and each checks every delivery of its records.

import { join } from "node:path";
import { reason } from "@odradek/base";
import { Admin, type Cluster, connect, topic, unwrap } from "@odradek/client";
import { loggedErrors } from "../../harness/health.ts";
import type { Software } from "../../harness/software.ts";
import { Journal } from "../groups/journal.ts";
import { memberProcesses } from "../groups/members.ts";
import { expectEqual } from "../groups/observed_group.ts";
import { type SingleNodeOptions, startSingleNode } from "../groups/single_node.ts";
import { PARTITIONS, type Task, TOPIC, Workers } from "./workers.ts";

export interface ClientShare {
  /** The command of the worker program, installed in the folder. */
  command(folder: string): readonly string[];
}

export interface ShareOptions extends SingleNodeOptions {
  readonly broker: Software;
}

const DEAD_LETTERS = "dlq.tasks";
const LOCK_MS = 60_000;
const SHORT_LOCK_MS = 4000;
const DELIVERY_LIMIT = 3;
const SETTINGS = [
  "group.share.min.heartbeat.interval.ms=500",
  "group.share.heartbeat.interval.ms=500",
  "group.share.min.session.timeout.ms=10000",
  "group.share.session.timeout.ms=10000",
  `group.share.min.record.lock.duration.ms=${SHORT_LOCK_MS}`,
  `group.share.record.lock.duration.ms=${LOCK_MS}`,
  `group.share.delivery.count.limit=${DELIVERY_LIMIT}`,
  "share.coordinator.state.topic.num.partitions=1",
];

const STEPS: Record<string, (workers: Workers, cluster: Cluster) => Promise<void>> = {
  accept,
  release,
  reject,
  "three members": threeMembers,
  renew,
  "a killed member": killedMember,
  close,
};

/** Returns the names of the steps. Throws at the first that fails. */
export async function runShare(
  client: ClientShare,
  folder: string,
  options: ShareOptions,
): Promise<string[]> {
  await using node = await startSingleNode(options.broker, { ...options, settings: SETTINGS });
  await using cluster = connect(node.addresses, { onWarning: () => undefined });
  using journal = new Journal(join(node.folder, "journal"));
  const startMember = memberProcesses(client.command(folder), journal);
  await using workers = new Workers({ cluster, bootstrap: node.addresses, journal, startMember });
  const configs = { "errors.deadletterqueue.group.enable": "true" };
  const topics = [
    { name: TOPIC, partitions: PARTITIONS },
    { name: DEAD_LETTERS, partitions: 1, configs },
  ];
  for (const result of (await new Admin(cluster).createTopics(topics)).values()) unwrap(result);
  await workers.configure({
    "share.auto.offset.reset": "earliest",
    "errors.deadletterqueue.topic.name": DEAD_LETTERS,
  });
  for (const [name, step] of Object.entries(STEPS)) {
    try {
      await step(workers, cluster);
      expectEqual("errors in the node's log", loggedErrors(node), []);
    } catch (error) {
      throw new Error(`share, ${name}: ${reason(error)}`, { cause: error });
    }
  }
  return Object.keys(STEPS);
}

/** There are more records than the locks of a partition allow at a time. */
async function accept(workers: Workers): Promise<void> {
  const ids = await workers.write(Array<Task>(5000).fill("work 0"));
  workers.start("a");
  await expectDeliveries(workers, ids, [1]);
}

/** Released records return until they are accepted or reach the delivery limit. */
async function release(workers: Workers, cluster: Cluster): Promise<void> {
  const once = await workers.write(Array<Task>(20).fill("release 1"));
  const always = await workers.write(Array<Task>(4).fill(`release ${DELIVERY_LIMIT}`));
  await expectDeliveries(workers, once, [1, 2]);
  await expectDeliveries(workers, always, [1, 2, 3]);
  await expectDeadLetters(workers, cluster, { ids: always, message: /delivery count/ });
}

/** Rejected records lie between accepted ones in the same batches. */
async function reject(workers: Workers, cluster: Cluster): Promise<void> {
  const tasks = Array.from({ length: 30 }, (_, i): Task => (i % 3 === 0 ? "reject 0" : "work 0"));
  const all = await workers.write(tasks);
  await expectDeliveries(workers, all, [1]);
  const ids = all.filter((_, i) => tasks[i] === "reject 0");
  await expectDeadLetters(workers, cluster, { ids, message: /rejected/ });
}

/** The group has more members than the topic has partitions, and all of them get records. */
async function threeMembers(workers: Workers): Promise<void> {
  for (const name of ["b", "c"]) workers.start(name);
  await workers.stable();
  const ids: string[] = [];
  await workers.until("100 records, and 10 for each worker", async () => {
    ids.push(...(await workers.write(Array<Task>(4).fill("work 100"))));
    const receivers = ids.map((id) => workers.deliveriesOf(id)[0]?.worker);
    const counts = workers.names.map((name) => receivers.filter((one) => one === name).length);
    return ids.length >= 100 && Math.min(...counts) >= 10;
  });
  await expectDeliveries(workers, ids, [1]);
}

/** A task that outlasts its lock is delivered once, although other members wait for records. */
async function renew(workers: Workers): Promise<void> {
  await workers.configure({ "share.record.lock.duration.ms": `${SHORT_LOCK_MS}` });
  // The broker has applied the config when it has delivered a later record.
  await expectDeliveries(workers, await workers.write(["work 0"]), [1]);
  await expectDeliveries(workers, await workers.write([`work ${2.5 * SHORT_LOCK_MS}`]), [1]);
  await workers.configure({ "share.record.lock.duration.ms": `${LOCK_MS}` });
  await expectDeliveries(workers, await workers.write(["work 0"]), [1]);
}

/** Its record goes to another member before the lock expires, and its membership expires. */
async function killedMember(workers: Workers): Promise<void> {
  const writtenMs = performance.now();
  const [id = ""] = await workers.write(["hang 1"]);
  await workers.until("the first delivery", () => workers.deliveriesOf(id).length > 0);
  await workers.stop(workers.deliveriesOf(id)[0]?.worker ?? "", "kill");
  await expectDeliveries(workers, [id], [1, 2]);
  expectEqual("redelivery before the lock expired", performance.now() - writtenMs < LOCK_MS, true);
  await workers.stable();
  await expectDeliveries(workers, await workers.write(Array<Task>(20).fill("work 0")), [1]);
}

async function close(workers: Workers): Promise<void> {
  for (const name of workers.names) {
    expectEqual(`the errors of ${name}`, await workers.stop(name, "close"), undefined);
  }
  await workers.stable();
}

async function expectDeliveries(
  workers: Workers,
  ids: readonly string[],
  counts: readonly number[],
): Promise<void> {
  await workers.drained();
  for (const id of ids) {
    const found = workers.deliveriesOf(id).map(({ count }) => count);
    expectEqual(`the delivery counts of ${id}`, found, counts);
  }
}

/** Exactly these records must have dead letters with that message. */
async function expectDeadLetters(
  workers: Workers,
  cluster: Cluster,
  { ids, message }: { readonly ids: readonly string[]; readonly message: RegExp },
): Promise<void> {
  const found: string[] = [];
  await workers.until("the dead letters", async () => {
    found.length = 0;
    for await (const batch of cluster.read(topic(DEAD_LETTERS), { until: "end" })) {
      for (const { headers } of batch) {
        const [partition, offset, text = ""] = ["partition", "offset", "message"].map((name) =>
          Buffer.from(headers.find(({ key }) => key.endsWith(name))?.value ?? []).toString(),
        );
        if (message.test(text)) found.push(`${partition}:${offset}`);
      }
    }
    return found.length >= ids.length;
  });
  expectEqual("the dead letters", found.sort(), ids.toSorted());
}
