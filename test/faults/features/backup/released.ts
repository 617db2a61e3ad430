// Backs up the data directory of a released node, restores it, and compares what clients see.

import { mkdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { connect } from "@odradek/client";
import type { Json } from "@odradek/protocol/schema/json";
import { differences } from "../../../compatibility/replay/normalize.ts";
import { AUTHORIZER } from "../../../data_directory/archives.ts";
import { ALL_FEATURES, type Contents, readContents } from "../../../data_directory/contents.ts";
import { KEEP_ALL } from "../../../data_directory/keep_all.ts";
import type { TestCluster } from "../../../harness/cluster.ts";
import type { ClusterOptions } from "../../../harness/layout.ts";
import { runCommand } from "../../../harness/run_command.ts";
import { eventually } from "../../../harness/wait.ts";
import { readSchemas, releaseLayout } from "../../../released/layout.ts";
import {
  backUp,
  backupConfig,
  NEW_CLUSTER_ID,
  restore,
  type Store,
} from "../../../backup/bucket.ts";
import type { RunState } from "../../run_state.ts";
import type { Plan } from "../../scenario.ts";
import type { ProcessSite } from "../../site.ts";
import { formatSite, startSite } from "../../start_site.ts";
import { numbered } from "../../workloads/numbered.ts";

interface Deployment extends ProcessSite {
  /** The configuration that gives access to the backups. */
  readonly bucket: readonly string[];
}

const CONFIG = [...KEEP_ALL, ...AUTHORIZER];
const NEW_RECORDS = 100;

/** The paths of the facts that may differ: see "What is restored" in docs/recover/backup.md. */
const EXEMPT = [
  /^\.clusterId:/,
  // Producers register again with new ids, since their old sequences are ahead of the point.
  /^\.(transaction |(topic |config topic:)__transaction_state:)/,
  // The new coordinators write the offsets to topics of their own.
  /^\.(partition __|topic __\w+\.(topicId|replicas))/,
  // Members belong to the old cluster, and the first new one sets the group's type and protocol.
  /^\.(group|members) .+\.(members|state|protocol|protocolType|groupEpoch|targetAssignmentEpoch):/,
  /^\.group .+\.type: "classic", Kafka "(consumer|streams)"/,
];

/** The parts of a partition's facts that a restore rebuilds from its batches. */
interface Rebuilt {
  producers: { producerId: number }[];
  aborted?: unknown;
}

/** `archive` is a compressed tar file with one directory. */
export function releasePlan(
  startStore: (run: RunState) => Promise<Store>,
  archive: string,
): Plan<Deployment> {
  return {
    async deploy(run) {
      const bucket = backupConfig(await startStore(run), "released");
      const source = await formatSite(run, await layoutWith(bucket));
      await startOn(source.nodes, archive);
      return { ...source, bucket };
    },
    workloads: [numbered({ topic: { name: "after-the-upgrade" }, recordsPerSecond: 100 })],
    async faults(run) {
      const { nodes, bucket } = run.deployment;
      await run.untilProgress(NEW_RECORDS);
      await run.stopWorkloads();
      await abortOpenTransactions(nodes);
      const expected = await readFacts(nodes);
      await backUp(nodes);
      run.log("killing the node and deleting its disk");
      await nodes[Symbol.asyncDispose]();
      const target = await startSite(run, await layoutWith([NEW_CLUSTER_ID]));
      await restore(target.nodes, bucket);
      run.site = target;
      compareFacts(run, await readFacts(target.nodes), expected);
    },
  };
}

async function layoutWith(config: readonly string[]): Promise<ClusterOptions> {
  const layout = await releaseLayout(ALL_FEATURES);
  return { ...layout, nodes: 1, quorum: "dynamic", config: [...CONFIG, ...config] };
}

function compareFacts({ verdicts }: RunState, restored: Contents, expected: Contents): void {
  omitRebuilt(restored, expected);
  const found = differences(restored as Json, expected as Json);
  const lines = found.filter((line) => !isExempt(line));
  const problems = lines.map((line) => line.replace(", Kafka ", " instead of "));
  const compared = Object.keys(expected).filter((name) => !isExempt(`.${name}:`));
  verdicts.none(`the release's ${compared.length} facts are the same`, problems);
}

function isExempt(difference: string): boolean {
  return EXEMPT.some((path) => path.test(difference));
}

function omitRebuilt(restored: Contents, expected: Contents): void {
  const fieldOf = (name: string, field: string) => (expected[name] as Contents)[field];
  for (const name of Object.keys(expected).filter((one) => one in restored)) {
    const both = [restored[name], expected[name]];
    const [, group] = /^offsets (.*)/.exec(name) ?? [];
    if (group !== undefined && fieldOf(`group ${group}`, "type") === "share") {
      // It is the epoch of the last leader that has served the group.
      for (const offset of both.flat() as Contents[]) delete offset["leaderEpoch"];
    }
    const [, topic] = /^partition (.*)-\d+$/.exec(name) ?? [];
    if (topic === undefined) continue;
    const [after, before] = both as [Rebuilt, Rebuilt];
    // Producers that had expired are known again until the next expiration check.
    const ids = new Set(before.producers.map(({ producerId }) => producerId));
    after.producers = after.producers.filter(({ producerId }) => ids.has(producerId));
    // An aborted transaction whose batches compaction has removed is no longer listed.
    if (`${fieldOf(`config topic:${topic}`, "cleanup.policy")}`.includes("compact")) {
      for (const one of [after, before]) delete one.aborted;
    }
  }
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
    return { ...(await readContents(nodes.addresses)), ...(await readSchemas(ALL_FEATURES)) };
  }, 60_000);
}
