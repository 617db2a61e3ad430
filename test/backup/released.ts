// Backs up the data directory of a released node, restores it, and compares what clients see.

import { mkdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { connect } from "@odradek/client";
import type { Json } from "@odradek/protocol/schema/json";
import { differences } from "../compatibility/replay/normalize.ts";
import { AUTHORIZER } from "../data_directory/archives.ts";
import { ALL_FEATURES, type Contents, readContents } from "../data_directory/contents.ts";
import { KEEP_ALL } from "../data_directory/keep_all.ts";
import { formatCluster, startCluster, type TestCluster } from "../harness/cluster.ts";
import type { Minio } from "../harness/minio.ts";
import { runCommand } from "../harness/run_command.ts";
import type { Verdicts } from "../harness/verdicts.ts";
import { eventually } from "../harness/wait.ts";
import { readSchemas, releaseLayout } from "../released/layout.ts";
import { backUp, backupConfig, NEW_CLUSTER_ID, restore } from "./bucket.ts";

/** What a restore does not promise: see "What is restored" in docs/recover/backup.md. */
const NOT_RESTORED =
  /^(clusterId|features|config broker:1)$|^(transaction|group|members) |^(\w+ |config topic:)__/;

/**
 * A restore rebuilds these from the batches: expired producers return, and an aborted transaction
 * without records does not. A share group's leader epoch is that of the new leader.
 */
const REBUILT = /^\.partition \S+\.(producers|aborted)\b|^\.offsets \S+\.leaderEpoch/;

/** `archive` is a compressed tar file with one directory. */
export async function drillRelease(minio: Minio, archive: string, verdicts: Verdicts) {
  const bucket = backupConfig(minio, "released");
  const layout = { ...(await releaseLayout(ALL_FEATURES)), nodes: 1, quorum: "dynamic" } as const;
  const config = [...KEEP_ALL, ...AUTHORIZER];
  let expected: Contents;
  {
    await using source = await formatCluster({ ...layout, config: [...config, ...bucket] });
    await startOn(source, archive);
    await abortOpenTransactions(source);
    expected = await readFacts(source);
    await backUp(source);
  }
  await using target = await startCluster({ ...layout, config: [...config, NEW_CLUSTER_ID] });
  await restore(target, bucket);
  const found = differences((await readFacts(target)) as Json, expected as Json);
  const lines = found.filter((line) => !REBUILT.test(line));
  const problems = lines.map((line) => line.replace(", Kafka ", " instead of "));
  verdicts.none(`the release's ${Object.keys(expected).length} facts are the same`, problems);
}

async function startOn(nodes: TestCluster, archive: string): Promise<void> {
  const folder = nodes.folderOf(1);
  await mkdir(folder);
  await runCommand("tar", ["-xf", archive, "-C", folder, "--strip-components=1"]);
  const identity = await readFile(join(folder, "meta.properties"), "utf8");
  nodes.addConfig(1, identity.match(/^cluster\.id=.*/m) ?? []);
  // An unpacked directory is a copy, which does not write to a bucket unless that is confirmed.
  nodes.addConfig(1, [`odradek.tiered.copies.confirmed.until.ms=${Number.MAX_SAFE_INTEGER}`]);
  await nodes.startAll();
}

/** Otherwise one could time out between the reading and the backup. */
async function abortOpenTransactions(nodes: TestCluster): Promise<void> {
  await using cluster = connect(nodes.addresses);
  for (const { transactionalId, state } of await cluster.admin.listTransactions()) {
    if (state === "Ongoing") await cluster.admin.terminateTransaction(transactionalId);
  }
}

function readFacts(nodes: TestCluster): Promise<Contents> {
  return eventually(async () => {
    const all = { ...(await readContents(nodes.addresses)), ...(await readSchemas(ALL_FEATURES)) };
    return Object.fromEntries(Object.entries(all).filter(([name]) => !NOT_RESTORED.test(name)));
  }, 60_000);
}
