// Restores a topic or a whole cluster from the disaster drill's backup, and checks the result.

import { unwrap } from "@odradek/client";
import { NEW_CLUSTER_ID, restore, type Store } from "../../../backup/bucket.ts";
import { CLUSTER_ID } from "../../../harness/layout.ts";
import { fetchLog, recordsOf } from "../../../harness/wire/partition_log.ts";
import { endOffsets } from "../../checks/offsets.ts";
import type { Run } from "../../run.ts";
import { connectTo } from "../../site.ts";
import type { ClientLibraries } from "../clients.ts";
import { type BackupLoads, OPEN, ORDERS, ORDERS_PER_STEP } from "./loads.ts";
import { type BackupSite, readUserAndSchemas, startBackupSite } from "./site.ts";

export interface Disaster extends BackupSite {
  readonly store: Store;
  /** The configuration that gives access to the backups. */
  readonly bucket: readonly string[];
  readonly loads: BackupLoads;
  readonly clients: ClientLibraries;
}

export interface RestoredCluster {
  readonly site: BackupSite;
  readonly name: string;
  /** The source's objects before the restore. */
  readonly keys: ReadonlySet<string>;
}

export async function restoreTopic(run: Run<Disaster>): Promise<void> {
  const { deployment: source } = run;
  run.log(`deleting and restoring topic ${ORDERS.name}`);
  await using cluster = connectTo(source.operator);
  (await cluster.admin.deleteTopics([ORDERS.name])).forEach(unwrap);
  await restore(source.nodes, source.bucket, ["--topic", ORDERS.name, "--with-offsets"]);
  await continueOrders(run, source, "restored-topic");
}

/** Starts a new cluster of `count` nodes, and restores the latest backup into it. */
export async function restoreCluster(run: Run<Disaster>, count: number): Promise<RestoredCluster> {
  const { deployment, verdicts } = run;
  const { store, bucket } = deployment;
  run.log(`restoring into a cluster of ${count}`);
  const site = await startBackupSite(run, count, [...bucket, NEW_CLUSTER_ID]);
  const keys = await sourceKeys(store);
  const { cutTransactions } = await restore(site.nodes, bucket, ["--from-cluster", CLUSTER_ID]);
  const isReported = cutTransactions.some(({ topic }) => topic === OPEN.name);
  verdicts.add("the open transaction is reported", isReported, `${cutTransactions.length} cut`);
  await using cluster = connectTo(site.operator);
  // This throws unless the last stable offset has passed the record and its marker.
  const request = { topic: OPEN.name, partition: 0, from: 0, to: 2 } as const;
  const log = await fetchLog(cluster, { ...request, isolationLevel: "read_committed" });
  verdicts.none(
    "it is aborted",
    recordsOf(log, 0).map(({ offset }) => `offset ${offset}`),
  );
  return { site, name: `cluster${run.clusters.length}`, keys };
}

/** Applications continue on the restored cluster. `userAndSchemas` is what the source had. */
export async function useRestored(
  run: Run<Disaster>,
  { site, name, keys }: RestoredCluster,
  userAndSchemas: string,
): Promise<void> {
  const { deployment, verdicts } = run;
  const seen = await readUserAndSchemas(site);
  verdicts.add("the user authenticates, and schema ids resolve", seen === userAndSchemas, seen);
  await continueOrders(run, site, name);
  const committed = await deployment.loads.tiered.fork(name, site);
  verdicts.add("transactions commit", committed > 0, `${committed} records`);
  const changed = keys.symmetricDifference(await sourceKeys(deployment.store));
  verdicts.none("the backup is unchanged", [...changed]);
}

async function continueOrders(run: Run<Disaster>, site: BackupSite, name: string): Promise<void> {
  const { clients, loads } = run.deployment;
  await clients.consume({ site, from: [ORDERS_PER_STEP] });
  // With a reused producer id, the broker would acknowledge these records as duplicates.
  await loads.orders.fork(name, site);
  await using cluster = connectTo(site.operator);
  const [end] = await endOffsets(cluster, [ORDERS]);
  const isStored = end === 3 * ORDERS_PER_STEP;
  run.verdicts.add("a new idempotent producer's records are stored", isStored, `up to ${end}`);
}

async function sourceKeys(store: Store): Promise<Set<string>> {
  return new Set((await store.keys()).filter((key) => key.includes(CLUSTER_ID)));
}
