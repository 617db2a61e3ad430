// scenario FOLDER NAMESPACE IMAGE: a cluster of the chart goes through what happens to clusters on
// Kubernetes, while clients work. Runs where the names of pods are known. Ends with 1 if a write
// failed, or a history shows what must never be.

import { Admin, connect, unwrap } from "@odradek/client";
import { untilInSync } from "../../chaos/settled.ts";
import { removeFolder, temporaryFolder } from "../../harness/folders.ts";
import { Cluster } from "../cluster.ts";
import { Load, summaryOf, TOPIC } from "./load.ts";
import { Release } from "./release.ts";

const NODES = 3;
const MORE_NODES = 5;
const NEW_TOPIC = { name: "after-growth", partitions: 30, replicationFactor: 3 } as const;
const IN_SYNC_MS_MAX = 30_000;
const [folder = "", name = "", image = ""] = process.argv.slice(2);

interface Step {
  readonly name: string;
  act(release: Release): Promise<void>;
  /** What else is wrong afterwards. */
  problems?(admin: Admin): Promise<readonly string[]>;
}

const STEPS: readonly Step[] = [
  { name: "all nodes restarted", act: (release) => release.restart() },
  {
    name: "a setting changed",
    act: (release) => release.change({ "config.message\\.max\\.bytes": 2_000_000 }),
  },
  { name: "a pod deleted", act: (release) => release.deletePod(1) },
  { name: "a volume lost", act: (release) => release.loseVolume(2), problems: votersMissing },
  {
    name: "from three nodes to five",
    act: (release) => release.change({ replicas: MORE_NODES }),
    problems: brokersWithoutShare,
  },
];

async function main(): Promise<number> {
  await using kubernetes = await Cluster.start({ folder });
  await using namespace = await kubernetes.namespace(name);
  const release = new Release(namespace);
  await release.change({ "image.repository": image, replicas: NODES });
  const addresses = release.addresses(NODES);
  await using cluster = connect(addresses);
  const admin = new Admin(cluster);
  const zones = new Set((await admin.describeCluster()).nodes.map(({ rack }) => rack));
  console.log(`${NODES} nodes are ready, in the zones ${[...zones].sort().join(", ")}`);
  unwrap((await admin.createTopics([TOPIC])).get(TOPIC));
  const histories = await temporaryFolder("rolls");
  const load = new Load({ cluster, admin, addresses, folder: histories });
  let problems = zones.size === NODES ? 0 : 1;
  for (const step of STEPS) {
    const felt = await load.during(() => step.act(release));
    const all = [...felt.problems, ...((await step.problems?.(admin)) ?? [])];
    console.log(summaryOf(step.name, felt, all));
    for (const problem of all) console.log(`  ${problem}`);
    problems += all.length;
  }
  await removeFolder(histories);
  return problems === 0 ? 0 : 1;
}

/** Each controller votes, also the one whose volume is new. */
async function votersMissing(admin: Admin): Promise<string[]> {
  const voters = (await admin.describeQuorum()).voters.map(({ id }) => id).sort();
  return voters.join() === "0,1,2" ? [] : [`the voters are ${voters.join(", ")}`];
}

/** New brokers have replicas of new partitions, and lead some. */
async function brokersWithoutShare(admin: Admin): Promise<string[]> {
  unwrap((await admin.createTopics([NEW_TOPIC])).get(NEW_TOPIC));
  const { name: topic, replicationFactor: replicas } = NEW_TOPIC;
  // Then every broker knows the topic, whichever is asked.
  const problems = await untilInSync(admin, { topic, replicas, msMax: IN_SYNC_MS_MAX });
  const { partitions } = unwrap((await admin.describeTopics([topic])).get(topic));
  for (let id = 0; id < MORE_NODES; id++) {
    const held = partitions.filter((one) => one.replicas.some((replica) => replica === id));
    const led = partitions.filter(({ leader }) => leader === id);
    console.log(`broker ${id} has ${held.length} new partitions, and leads ${led.length}`);
    if (held.length === 0 || led.length === 0) problems.push(`broker ${id} has no share`);
  }
  return problems;
}

process.exit(await main());
