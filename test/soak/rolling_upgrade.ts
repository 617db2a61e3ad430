// Upgrades a cluster and its mirror from an older release under the soak's load, by the steps of
// docs/operate/restart.md. Each stage tiers, mirrors and backs up records, which this checkout then
// reads and restores.

import { reason } from "@odradek/base";
import { once } from "node:events";
import { createServer } from "node:http";
import { parseArgs } from "node:util";
import type { TestCluster } from "../harness/cluster.ts";
import { unusable, wholeNumber } from "../harness/command_line.ts";
import { freePort, LOOPBACK } from "../harness/ports.ts";
import { TEST_REACTORS } from "../harness/processes.ts";
import { type Checkout, checkout, ODRADEK, type Software } from "../harness/software.ts";
import { until } from "../harness/wait.ts";
import { LATEST_RELEASE_COMMIT } from "../released/releases.ts";
import { connectUser } from "./connection.ts";
import { deploy, type FeatureDeployment, LINK } from "./deployment.ts";
import type { FeatureAudit } from "./features/audit.ts";
import { odradek } from "./features/commands.ts";
import { GROUP_TOPIC } from "./load/group.ts";
import { runTask, runUnderLoad } from "./runner.ts";
import type { Soak } from "./soak.ts";
import { check, checkThat, loadChecks } from "./verdict.ts";

interface Stage {
  readonly label: string;
  /** The nodes that restart. 1 to 3 are the source, and 4 to 6 the mirror. */
  readonly ids: readonly number[];
  /** The release of those nodes, and of the commands that check the stage. */
  readonly release: "older" | "current";
}

/** Node 1 coordinates the backups, and node 4 the link. */
const STAGES: readonly Stage[] = [
  { label: "before the upgrade", ids: [], release: "older" },
  { label: "first nodes upgraded", ids: [1, 4], release: "current" },
  { label: "first nodes rolled back", ids: [1, 4], release: "older" },
  { label: "other nodes upgraded", ids: [2, 3, 5, 6], release: "current" },
  { label: "all nodes upgraded", ids: [1, 4], release: "current" },
  { label: "late rollback", ids: [1, 4], release: "older" },
  { label: "upgraded again", ids: [1, 4], release: "current" },
];
const WITHOUT_ROLLBACK: readonly Stage[] = [
  { label: "before the upgrade", ids: [], release: "older" },
  { label: "all nodes upgraded", ids: [1, 2, 3, 4, 5, 6], release: "current" },
];
/** At this rate, retention deletes nothing that the older release wrote within the time limit. */
const LOAD = { durationMs: 1_800_000, bytesPerSecond: 100_000, faultIntervalMs: Infinity };
const WARM_UP_TRANSACTIONS = 25;
const FLAGS = {
  from: { type: "string", default: LATEST_RELEASE_COMMIT },
  "without-rollback": { type: "boolean", default: false },
  reactors: { type: "string", default: TEST_REACTORS },
  seed: { type: "string", default: "1" },
} as const;

interface Upgrade {
  readonly clusters: readonly TestCluster[];
  readonly stages: readonly Stage[];
  readonly older: Checkout;
}

async function upgrade(
  soak: Soak,
  audit: FeatureAudit,
  { clusters, stages, older }: Upgrade,
): Promise<void> {
  await until("the load", () => soak.totals.transactions >= WARM_UP_TRANSACTIONS);
  for (const stage of stages) {
    const release = stage.release === "older" ? older : undefined;
    for (const nodes of clusters) {
      const ids = stage.ids.filter((id) => nodes.ids.includes(id));
      if (ids.length > 0) await roll(soak, nodes, { ids, software: release ?? ODRADEK });
    }
    await audit.untilCompared();
    const { id } = await audit.savePoint(stage.label, release);
    await audit.untilHealthy(release);
    soak.log(`${stage.label}: records are tiered and mirrored, and backup point ${id} is complete`);
  }
  for (const nodes of clusters) await odradek(nodes, "features upgrade --release-version 4.4");
  if (!soak.isRunning) throw new Error("The load ended before the upgrade");
}

/** The nodes are children of this process, so the command of `--run` sends it a request. */
async function roll(
  soak: Soak,
  nodes: TestCluster,
  { ids, software }: { readonly ids: readonly number[]; readonly software: Software },
): Promise<void> {
  const restart = async (id: number): Promise<void> => {
    soak.log(`node ${id} restarts with ${software.name}`);
    const { code } = await nodes.stop(id);
    if (code !== 0) soak.fail(`node ${id} exited with status ${code} on SIGTERM`);
    await nodes.start(id, software);
    soak.totals.faults++;
  };
  await using server = createServer(({ url = "" }, response) => {
    restart(Number(url.slice(1))).then(
      () => response.end(),
      (error: unknown) => {
        soak.fail(reason(error));
        response.destroy();
      },
    );
  });
  const port = await freePort();
  await once(server.listen(port, LOOPBACK), "listening");
  const run = `"${process.execPath}" -e 'fetch("http://${LOOPBACK}:${port}/{id}")'`;
  const flags = ["--run", run, "--nodes", ids.join(), "--timeout", "180", "--execute"];
  await odradek(nodes, ["rolling-restart", ...flags]);
  const skipped = ids.filter((id) => nodes.softwareOf(id) !== software);
  if (skipped.length > 0) throw new Error(`rolling-restart skipped the nodes ${skipped}`);
}

async function promote({ mirror }: FeatureDeployment): Promise<string> {
  await odradek(mirror, `mirror promote --link ${LINK} --execute`);
  await using cluster = connectUser(mirror);
  await using producer = cluster.producer();
  const { offset } = await producer.send({ topic: GROUP_TOPIC.name, value: "promoted" });
  return `the mirror accepts a write at offset ${offset}`;
}

function readFlags() {
  try {
    return parseArgs({ options: FLAGS }).values;
  } catch (error) {
    throw unusable(reason(error));
  }
}

await runTask("rolling-upgrade", async (task) => {
  const flags = readFlags();
  const seed = wholeNumber("--seed", flags.seed, 1);
  const config = [`odradek.reactors=${wholeNumber("--reactors", flags.reactors, 1)}`];
  const older = await checkout(flags.from);
  const settings = { ...LOAD, seed, isSecure: true, featureCycleMs: 10_000 };
  const deployment = await deploy(task, {
    settings,
    config,
    backupRetentionMs: -1,
    release: older,
  });
  const { source, clusters, features } = deployment;
  console.log(`rolling upgrade from ${flags.from} on ${source.addresses}`);
  const stages = flags["without-rollback"] ? WITHOUT_ROLLBACK : STAGES;
  const { soak, results } = await runUnderLoad(task, deployment, (soak, audit) =>
    upgrade(soak, audit as FeatureAudit, { clusters, stages, older }).finally(() => soak.stop()),
  );
  return [
    ...loadChecks(soak, results),
    check(results.history.unknown === 0, `${results.history.unknown} writes failed`),
    await checkThat("promotion", () => promote(features as FeatureDeployment)),
  ];
});
