// Upgrades a cluster and its mirror from an older release under the soak's load, by the steps of
// docs/operate/restart.md. Each stage tiers, mirrors and backs up records, which this checkout then
// reads and restores.

import { once } from "node:events";
import { createServer } from "node:http";
import { reason } from "@odradek/base";
import { freePort, LOOPBACK } from "../../../harness/ports.ts";
import { type Checkout, checkout, ODRADEK, type Software } from "../../../harness/software.ts";
import { until } from "../../../harness/wait.ts";
import { LATEST_RELEASE_COMMIT } from "../../../released/releases.ts";
import { odradek } from "../../commands.ts";
import { stopCleanly } from "../../faults/processes.ts";
import type { Run } from "../../run.ts";
import { scenario } from "../../scenario.ts";
import type { ProcessSite } from "../../site.ts";
import { type AuditedSite, auditFeatures, FeatureAudit } from "./audit.ts";
import { checkLoad } from "./checks.ts";
import { connectUser } from "./connection.ts";
import { deployFeatures, LINK } from "./deployment.ts";
import { featureLoad, GROUP_TOPIC } from "./workloads.ts";

interface UpgradeSite extends AuditedSite {
  readonly older: Checkout;
}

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
const LOAD = { durationMs: 1_800_000, bytesPerSecond: 100_000 };
const CYCLE_MS = 10_000;
const WARM_UP_TRANSACTIONS = 25;

export const ROLLING_UPGRADE = scenario({
  name: "rolling-upgrade",
  purpose: "Upgrades a cluster and its mirror from a release under load, with tiering and backups",
  needs: ["Linux", "MinIO"],
  flags: {
    from: { default: LATEST_RELEASE_COMMIT, help: "an installed checkout, or a commit to install" },
    "without-rollback": { default: false, short: true, help: "upgrades each node once" },
  },
  plan(options) {
    const workloads = featureLoad(LOAD, CYCLE_MS);
    const features = { workloads, cycleMs: CYCLE_MS, backupRetentionMs: -1 };
    return {
      async deploy(run): Promise<UpgradeSite> {
        const older = await checkout(options.from);
        const site = await deployFeatures(run, { ...features, release: older });
        return { ...site, older, audit: new FeatureAudit(run, site) };
      },
      workloads,
      faults: (run) => upgrade(run, options["without-rollback"] ? WITHOUT_ROLLBACK : STAGES),
      checks: [checkLoad, auditFeatures, promote],
    };
  },
});

async function upgrade(run: Run<UpgradeSite>, stages: readonly Stage[]): Promise<void> {
  const { audit, older, mirror } = run.deployment;
  const sites = [run.deployment, mirror];
  await run.start([audit]);
  await until("the load", () => run.totals.transactions >= WARM_UP_TRANSACTIONS);
  for (const stage of stages) {
    const release = stage.release === "older" ? older : undefined;
    for (const site of sites) {
      const ids = stage.ids.filter((id) => site.nodes.ids.includes(id));
      if (ids.length > 0) await roll(run, site, { ids, software: release ?? ODRADEK });
    }
    await audit.untilCompared();
    const { id } = await audit.savePoint(stage.label, await run.checkpoint(), release);
    await audit.untilHealthy(release);
    run.log(`${stage.label}: records are tiered and mirrored, and backup point ${id} is complete`);
  }
  for (const { nodes } of sites) await odradek(nodes, "features upgrade --release-version 4.4");
  if (run.elapsedMs > LOAD.durationMs) run.fail(`the upgrade took over ${LOAD.durationMs} ms`);
}

/** The nodes are children of this process, so the command of `--run` sends it a request. */
async function roll(
  run: Run,
  site: ProcessSite,
  { ids, software }: { readonly ids: readonly number[]; readonly software: Software },
): Promise<void> {
  const { nodes } = site;
  const restart = async (id: number): Promise<void> => {
    run.log(`node ${id} restarts with ${software.name}`);
    await stopCleanly(run, site, id);
    await nodes.start(id, software);
    run.totals.faults++;
  };
  await using server = createServer(({ url = "" }, response) => {
    restart(Number(url.slice(1))).then(
      () => response.end(),
      (error: unknown) => {
        run.fail(reason(error));
        response.destroy();
      },
    );
  });
  const port = await freePort();
  await once(server.listen(port, LOOPBACK), "listening");
  const command = `"${process.execPath}" -e 'fetch("http://${LOOPBACK}:${port}/{id}")'`;
  const flags = ["--run", command, "--nodes", ids.join(), "--timeout", "180", "--execute"];
  await odradek(nodes, ["rolling-restart", ...flags]);
  const skipped = ids.filter((id) => nodes.softwareOf(id) !== software);
  if (skipped.length > 0) throw new Error(`rolling-restart skipped the nodes ${skipped}`);
}

async function promote({ deployment: { mirror }, verdicts }: Run<UpgradeSite>): Promise<void> {
  await odradek(mirror.nodes, `mirror promote --link ${LINK} --execute`);
  await using cluster = connectUser(mirror.nodes);
  await using producer = cluster.producer();
  const { offset } = await producer.send({ topic: GROUP_TOPIC.name, value: "promoted" });
  verdicts.add("the promoted mirror accepts a write", offset >= 0, `at offset ${offset}`);
}
