// A release of the Helm chart is restarted, reconfigured, damaged and scaled under load.

import { unusable } from "../../../harness/command_line.ts";
import { ensureTopics } from "../../../harness/topics.ts";
import { eventually } from "../../../harness/wait.ts";
import { Cluster, helmMissing } from "../../../kubernetes/cluster.ts";
import { outOfSync } from "../../checks/replicas.ts";
import { partitionsOf } from "../../faults/victims.ts";
import type { Run } from "../../run.ts";
import type { RunState } from "../../run_state.ts";
import { type Plan, type Step, scenario } from "../../scenario.ts";
import { connectTo, plainSite, type Site } from "../../site.ts";
import { CLUSTER_FLAG, launched, launchRun } from "./launch.ts";
import { Release } from "./release.ts";
import { changeUnderLoad, ROLLS_LOAD } from "./under_load.ts";

interface Deployment extends Site {
  readonly release: Release;
}

interface Change {
  readonly what: string;
  apply(release: Release): Promise<void>;
  readonly check?: Step;
}

const NODES = 3;
const MORE_NODES = 5;
const NEW_TOPIC = { name: "after-growth", partitions: 30, replicationFactor: 3 } as const;
const IN_SYNC_MS_MAX = 30_000;

const CHANGES: Readonly<Record<string, Change>> = {
  restart: { what: "all nodes restarted", apply: (release) => release.restart() },
  config: {
    what: "a config changed",
    apply: (release) => release.change({ "config.message\\.max\\.bytes": 2_000_000 }),
  },
  pod: { what: "a pod deleted", apply: (release) => release.deletePod(1) },
  volume: { what: "a volume lost", apply: (release) => release.loseVolume(2), check: checkVoters },
  grow: {
    what: "from three nodes to five",
    apply: (release) => release.change({ replicas: MORE_NODES }),
    check: checkNewBrokers,
  },
};

export const KUBERNETES_ROLLS = scenario({
  name: "kubernetes-rolls",
  purpose: "Restarts, reconfigures, damages and scales a Helm release under load",
  needs: ["Kubernetes"],
  flags: {
    ...CLUSTER_FLAG,
    namespace: { default: "rolls", help: "it is created, and deleted afterwards" },
    image: { default: "odradek", help: "the name of the image that a local cluster gets" },
    changes: { default: Object.keys(CHANGES).join(), short: "volume,grow", help: "in this order" },
  },
  async launch(args, options) {
    const missing = await helmMissing();
    if (missing !== undefined) throw unusable(missing);
    await using kubernetes = await Cluster.start({ folder: options.cluster || undefined });
    const image = await kubernetes.nodeImage(options.image);
    await using namespace = await kubernetes.namespace(options.namespace);
    return await launchRun(args, { kubernetes, namespace, image });
  },
  plan(options): Plan<Deployment> {
    const changes = options.changes.split(",").map(changeNamed);
    return {
      deploy,
      workloads: [ROLLS_LOAD],
      async faults(run) {
        for (const { what, apply, check } of changes) {
          await changeUnderLoad(run, what, () => apply(run.deployment.release));
          await check?.(run);
        }
      },
    };
  },
});

function changeNamed(name: string): Change {
  if (Object.hasOwn(CHANGES, name)) return CHANGES[name] as Change;
  throw unusable(`Unknown change "${name}": expected ${Object.keys(CHANGES).join(", ")}`);
}

async function deploy({ verdicts }: RunState): Promise<Deployment> {
  const { namespace, image } = await launched();
  const release = new Release(namespace);
  await release.change({ "image.repository": image, replicas: NODES });
  const site = plainSite(release.addresses(NODES));
  await using cluster = connectTo(site.operator);
  const zones = new Set((await cluster.admin.describeCluster()).nodes.map(({ rack }) => rack));
  verdicts.add("each node has its own zone", zones.size === NODES, [...zones].sort().join(", "));
  return { ...site, release };
}

async function checkVoters({ site, verdicts }: Run): Promise<void> {
  await using cluster = connectTo(site.operator);
  const voters = (await cluster.admin.describeQuorum()).voters.map(({ id }) => id).sort();
  verdicts.add("the controller with the new volume votes", voters.join() === "0,1,2", `${voters}`);
}

async function checkNewBrokers({ site, verdicts }: Run): Promise<void> {
  await using cluster = connectTo(site.operator);
  await ensureTopics(cluster.admin, [NEW_TOPIC]);
  verdicts.none("a new topic is in sync", await outOfSync(site, [NEW_TOPIC], IN_SYNC_MS_MAX));
  // A new connection can reach a broker that does not know the topic yet.
  const partitions = await eventually(() => partitionsOf(site, NEW_TOPIC.name), IN_SYNC_MS_MAX);
  for (let id = 0; id < MORE_NODES; id++) {
    const held = partitions.filter(({ replicas }) => replicas.some((one) => one === id)).length;
    const led = partitions.filter(({ leader }) => leader === id).length;
    const seen = `${held} replicas, ${led} leaders`;
    verdicts.add(`broker ${id} has a share of it`, held > 0 && led > 0, seen);
  }
}
