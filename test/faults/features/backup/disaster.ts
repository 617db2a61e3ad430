// Backs up three nodes under load while a leader is killed, and restores a deleted topic. Then all
// disks are deleted, and the backup is restored into new clusters.

import { unwrap } from "@odradek/client";
import { describeBackups } from "@odradek/operations/backup/backups";
import {
  backUp,
  backupConfig,
  bucketFlags,
  limitRate,
  type Store,
  verify,
} from "../../../backup/bucket.ts";
import { untilHealthy } from "../../../harness/health.ts";
import { until } from "../../../harness/wait.ts";
import { MB, megabytes } from "../../../tiered/progress.ts";
import { endOffsets } from "../../checks/offsets.ts";
import { inject } from "../../faults/fault.ts";
import { kill } from "../../faults/processes.ts";
import { mainTopic, node, partitionsOf } from "../../faults/victims.ts";
import type { Run } from "../../run.ts";
import type { RunState } from "../../run_state.ts";
import type { Plan } from "../../scenario.ts";
import { connectTo } from "../../site.ts";
import { readRows } from "../../workloads/batches/table.ts";
import type { Checkpoint } from "../../workloads/workload.ts";
import { ClientLibraries } from "../clients.ts";
import { TIERED_PRODUCERS } from "../tiered/tiered_load.ts";
import { backupLoads, ERASED_KEY, KEYED, LARGE, OPEN, ORDERS, READ_MS_MAX } from "./loads.ts";
import {
  type Disaster,
  type RestoredCluster,
  restoreCluster,
  restoreTopic,
  useRestored,
} from "./restored.ts";
import { addUserAndSchemas, readUserAndSchemas, startBackupSite } from "./site.ts";
import { StoreProxy } from "./store_proxy.ts";

export interface DisasterOptions {
  startStore(run: RunState): Promise<Store>;
  /** The names of the other client libraries, with commas between them. */
  readonly clients: string;
  /** The size of the transactions before the second backup. */
  readonly bytes: number;
  /** The number of nodes of each new cluster. */
  readonly targets: readonly number[];
}

/** The load writes the initial size again in this time. */
const DOUBLING_MS = 200_000;
/** Even a small drill writes during the kill and the restore. */
const STEP_MS_MAX = 20_000;
/** The quota stretches the second backup to about this time, so that the kill interrupts it. */
const BACKUP_SECONDS = 5;

export function disasterPlan(options: DisasterOptions): Plan<Disaster> {
  const { bytes, targets } = options;
  const [loads, clients] = [backupLoads(bytes), new ClientLibraries(ORDERS, options.clients)];
  let userAndSchemas = "";
  /** The lifecycle's final read is on the last target, before anything is written to it. */
  let last!: RestoredCluster;
  return {
    async deploy(run) {
      await clients.install(run);
      const store = await options.startStore(run);
      const bucket = backupConfig(store, "disaster");
      return { ...(await startBackupSite(run, 3, bucket)), store, bucket, loads, clients };
    },
    workloads: Object.values(loads),
    async faults(run) {
      await prepare(run, bytes);
      userAndSchemas = await readUserAndSchemas(run.deployment);
      const backedUp = await operateUnderLoad(run, bytes);
      await destroySource(run);
      for (const count of targets.slice(0, -1)) {
        const restored = await restoreCluster(run, count);
        await using cluster = connectTo(restored.site.operator);
        await backedUp(cluster, `the reader of ${restored.name}`);
        await useRestored(run, restored, userAndSchemas);
        await restored.site.nodes[Symbol.asyncDispose]();
      }
      last = await restoreCluster(run, targets.at(-1) ?? 1);
      [run.site, run.finalCheckpoint] = [last.site, backedUp];
    },
    checks: [
      (run) => useRestored(run, last, userAndSchemas),
      async ({ deployment: { store }, verdicts }) =>
        store instanceof StoreProxy && store.judge(verdicts),
    ],
    stepMsMax: READ_MS_MAX,
  };
}

/** Takes the first backup halfway through the initial data. */
async function prepare(run: Run<Disaster>, bytes: number): Promise<void> {
  const { deployment: site } = run;
  const { nodes, loads, clients, store } = site;
  const half = { steps: Math.ceil(bytes / 2 / loads.tiered.stepBytes) };
  await loads.large.write(site);
  await loads.orders.write(site);
  await clients.consume({ site });
  await loads.orders.write(site);
  await addUserAndSchemas(site);
  await loads.keyed.write(site);
  await loads.tiered.write(site, half);
  run.log(`the first backup has ${megabytes((await backUp(nodes)).sizeBytes)}`);
  if (store instanceof StoreProxy) {
    await using cluster = connectTo(site.operator);
    const { topicId } = unwrap((await cluster.admin.describeTopics([LARGE.name])).get(LARGE.name));
    const { length } = store.backupUploads.filter((key) => key.includes(`/${topicId}/`));
    run.verdicts.add("the large segment is uploaded once", length === 1, `${length} uploads`);
    if (store.has("archive")) await archiveSegments(run, store);
  }
  await loads.tiered.write(site, half);
}

/** The segments stay archived, so the later restores fail if a point still needs one. */
async function archiveSegments({ deployment, verdicts }: Run<Disaster>, proxy: StoreProxy) {
  const { nodes } = deployment;
  await using cluster = connectTo(deployment.operator);
  const backUpAgain = async (what: string): Promise<void> => {
    const { uploadedBytes, sizeBytes } = await backUp(nodes);
    verdicts.add(what, uploadedBytes >= sizeBytes, `${uploadedBytes} of ${sizeBytes} bytes`);
  };
  await proxy.archiveBackupSegments({ isListed: false });
  const { problems } = await verify(nodes);
  const isReported = problems.some((problem) => problem.includes("is archived"));
  verdicts.add("verify reports archived segments", isReported, `${problems.length} problems`);
  const isDamaged = (await describeBackups(cluster))?.points.at(-1)?.isDamaged === true;
  verdicts.add("their point is marked as damaged", isDamaged, `${isDamaged}`);
  await backUpAgain("the next point uploads them again");
  await proxy.archiveBackupSegments({ isListed: true });
  await backUpAgain("a point uploads segments again that are listed as archived");
}

/** Returns what was committed when the second backup began. */
async function operateUnderLoad(run: Run<Disaster>, bytes: number): Promise<Checkpoint> {
  const { deployment, verdicts } = run;
  const { nodes, bucket, loads } = deployment;
  await using cluster = connectTo(deployment.operator);
  const ending = Promise.withResolvers<void>();
  const stepsPerProducer = bytes / loads.tiered.stepBytes / TIERED_PRODUCERS.length;
  await loads.keyed.write(deployment);
  loads.keyed.keepWriting({ intervalMs: 100 });
  loads.tiered.keepWriting({ intervalMs: Math.min(DOUBLING_MS / stepsPerProducer, STEP_MS_MAX) });
  loads.open.keepWriting({ hold: () => ending.promise, steps: 1 });
  await until("the open transaction", async () => (await endOffsets(cluster, [OPEN]))[0] === 1);
  await until("compaction removes the deleted key and its tombstone", async () => {
    return (await readRows(cluster, KEYED.name)).every(({ key }) => key !== ERASED_KEY);
  });
  const checkpoint = await run.checkpoint();
  await backUpWithKill(run, bytes);
  verdicts.none("the cluster verifies the backup", (await verify(nodes)).problems);
  const { problems } = await verify(nodes, await bucketFlags(nodes, bucket));
  verdicts.none("verify --config verifies it", problems);
  await restoreTopic(run);
  ending.resolve();
  return checkpoint;
}

/** Kills the leader with the lowest id, which usually is also the backup coordinator. */
async function backUpWithKill(run: Run<Disaster>, bytes: number): Promise<void> {
  const { deployment: site } = run;
  const { nodes } = site;
  await using cluster = connectTo(site.operator);
  await limitRate(nodes, bytes / 2 / nodes.ids.length / BACKUP_SECONDS);
  const partitions = await partitionsOf(site, mainTopic(run));
  const leader = Math.min(...partitions.map((one) => one.leader ?? Infinity));
  const backingUp = backUp(nodes);
  const hold = async (): Promise<void> => {
    const killedMs = Date.now();
    await limitRate(nodes, 1024 * MB);
    const { completedMs } = await backingUp;
    const seen = `${completedMs - killedMs} ms after the kill`;
    run.verdicts.add(`the backup completes without node ${leader}`, completedMs > killedMs, seen);
  };
  const killing = until("the backup uploads", async () => {
    return Boolean((await describeBackups(cluster))?.running?.uploadedBytes);
  }).then(() => inject(run, kill(node(leader)), { hold }));
  await Promise.all([backingUp, killing]);
  await untilHealthy(nodes, nodes.ids.length);
}

/** The records after the backup are lost on purpose, so the source is read first. */
async function destroySource(run: Run<Disaster>): Promise<void> {
  const { nodes, operator } = run.deployment;
  await run.stopWorkloads();
  await using cluster = connectTo(operator);
  await (await run.checkpoint())(cluster, "the reader of the source");
  run.log("killing all nodes and deleting their disks");
  await nodes[Symbol.asyncDispose]();
}
