// Moves three nodes from Kafka, or from an older Odradek, to this checkout and back under load.

import { type NewTopic, unwrap } from "@odradek/client";
import { SHARE_VERSION, STREAMS_VERSION } from "@odradek/metadata/features";
import { SETTINGS as CLUSTER_SETTINGS } from "../../../exactly_once/settings.ts";
import { checkout, KAFKA, ODRADEK } from "../../../harness/software.ts";
import { untilClear } from "../../../harness/wait.ts";
import { migrateCheck } from "../../../migration/commands.ts";
import type { Run } from "../../run.ts";
import { scenario } from "../../scenario.ts";
import { connectTo, type ProcessSite } from "../../site.ts";
import { startSite } from "../../start_site.ts";
import { COMPACTED_TOPIC, compacted } from "../../workloads/compacted.ts";
import { numbered } from "../../workloads/numbered.ts";
import { JobQueue } from "../../workloads/queue.ts";
import { WordCounts } from "../../workloads/streams.ts";
import { TRANSACTIONS_TOPIC, transactions } from "../../workloads/transactions.ts";
import { type Workload, withConfigs } from "../../workloads/workload.ts";
import { checkKafkaAlone } from "./kafka_alone.ts";
import { Replacements } from "./replacement.ts";

type Migration = Run<ProcessSite>;

const SETTINGS = [
  ...CLUSTER_SETTINGS,
  "offsets.topic.num.partitions=3",
  "transaction.state.log.num.partitions=3",
  "share.coordinator.state.topic.num.partitions=3",
  "share.coordinator.state.topic.replication.factor=3",
  // The scenario elects leaders itself, so that it knows when the share group loses its locks.
  "auto.leader.rebalance.enable=false",
  // Each program then starts from a snapshot that the other has written.
  "metadata.log.max.record.bytes.between.snapshots=4096",
  "log.cleaner.backoff.ms=3000",
  "odradek.log.format=text",
];
const SHORT_SEGMENTS = { "segment.ms": "15000" };
/** Makes both programs compact the coordinators' records within a short run. */
const INTERNAL_TOPIC_CONFIGS = { ...SHORT_SEGMENTS, "min.cleanable.dirty.ratio": "0.1" };
/** The share group needs dead-letter topics. */
const SHARE_LEVEL = 2;
/** The client errors of the three producers. Retries must hide every restart from them. */
const WRITE_ERROR = /^(?:send|produce|transaction): /;
/** Kafka continues after a failed load or snapshot, so only its log shows these. */
const FATAL_LINE =
  /^\[[^\]]*\] FATAL |^\S+ fatal |Encountered .*fault|Failed to load|Error loading/;
/** A change of leader interrupts a load. */
const INTERRUPTED_LOAD = /Stopped loading records .* no longer the leader/;

export const MIGRATE_CLUSTER = scenario({
  name: "migrate-cluster",
  purpose: "Migrates three Kafka nodes to Odradek and back under load",
  needs: ["Kafka"],
  flags: {
    from: { default: "", help: "a checkout or commit of an older Odradek, instead of Kafka" },
    voters: { default: "dynamic", choices: ["static", "dynamic"], help: "the kind of quorum" },
    signal: { default: "TERM", choices: ["TERM", "KILL"], help: "stops a node that is replaced" },
    nodes: { default: "3", short: "1", choices: ["1", "2", "3"], help: "the nodes that move" },
    "kill-minutes": { default: 0, min: 0, help: "random kills while the cluster is mixed" },
    set: { default: "", help: "more broker configs, as KEY=VALUE with spaces between them" },
  },
  plan: (options) => ({
    async deploy(run) {
      const software = options.from === "" ? KAFKA : await checkout(options.from);
      const config = [...SETTINGS, ...options.set.split(" ").filter((line) => line !== "")];
      return await startSite(run, { software, quorum: options.voters, config });
    },
    workloads: basicWorkloads(),
    async faults(run) {
      const { ids, origin } = run.deployment.nodes;
      await startGroups(run);
      const replacements = new Replacements(run, options.signal);
      await compactInternalTopics(run);
      if (origin.kind === "kafka") await checkBeforeMigration(run);
      for (let moved = 1; moved <= Number(options.nodes); moved++) {
        if (!(await replacements.next(ODRADEK))) throw new Error(`Only ${moved - 1} nodes moved`);
        // Each kind of node has the majority for half of the time.
        if (moved < ids.length) await replacements.killAtRandom(options["kill-minutes"] * 30_000);
      }
      if (Number(options.nodes) === ids.length && (await replacements.next(ODRADEK))) {
        run.fail("migrate status names another node after all have moved");
      }
      await using cluster = connectTo(run.site.operator);
      await (await run.checkpoint())(cluster, "the reader before the rollback");
      while (await replacements.next(origin));
      const remaining = ids.filter((id) => run.deployment.nodes.softwareOf(id) !== origin);
      run.verdicts.none(`all nodes run ${origin.name} again`, remaining.map(String));
    },
    checks: [checkClients, checkKafkaAlone, checkLogs],
  }),
});

function basicWorkloads(): Workload[] {
  const rolling = (topic: NewTopic): NewTopic => withConfigs(topic, SHORT_SEGMENTS);
  const group = { id: "steady", members: 2, replaceMs: 20_000 };
  return [
    numbered({ topic: rolling({ name: "steady", partitions: 6 }), recordsPerSecond: 10, group }),
    transactions({ topic: rolling(TRANSACTIONS_TOPIC), intervalMs: 500 }),
    compacted({ topic: rolling(COMPACTED_TOPIC) }),
  ];
}

/** Starts a streams group and a share group, if the cluster has them. */
async function startGroups(run: Migration): Promise<void> {
  await using cluster = connectTo(run.site.operator);
  const { finalizedFeatures } = await cluster.admin.apiVersions();
  for (const [workload, feature, level] of [
    [new WordCounts("streams"), STREAMS_VERSION, 1],
    [new JobQueue(), SHARE_VERSION, SHARE_LEVEL],
  ] as const) {
    if ((finalizedFeatures.get(feature) ?? 0) >= level) await run.start([workload]);
    else run.log(`no workload ${workload.name}: the cluster has no ${feature}=${level}`);
  }
}

async function compactInternalTopics({ site }: Migration): Promise<void> {
  await using cluster = connectTo(site.operator);
  const changes = (await cluster.admin.listTopics())
    .filter(({ isInternal }) => isInternal)
    .map(({ name }) => ({ type: "topic", name, set: INTERNAL_TOPIC_CONFIGS }) as const);
  (await cluster.admin.alterConfigs(changes)).forEach(unwrap);
}

async function checkBeforeMigration(run: Migration): Promise<void> {
  const { nodes } = run.deployment;
  const args = [...nodes.ids.map((id) => nodes.fileOf(id)), "--bootstrap-server", nodes.addresses];
  // A voter can lag for a moment.
  await untilClear("odradek migrate check", async () => {
    const { blockers, warnings } = await migrateCheck(...args);
    if (blockers.length > 0) return blockers.map(({ message }) => message).join("; ");
    for (const { message } of warnings) run.log(`migrate check warns: ${message}`);
    return undefined;
  });
}

async function checkClients(run: Migration): Promise<void> {
  const { verdicts, timeline, totals, stalls } = run;
  const removed = totals.removedByCompaction;
  verdicts.add("the compacted topic was compacted", removed > 0, `${removed} records removed`);
  const errors = [...timeline.errors].filter(([error]) => WRITE_ERROR.test(error));
  verdicts.none(
    "retries hide every restart",
    errors.map(([error, n]) => `${n} times: ${error}`),
  );
  const { activity, durationMs } = stalls.longest();
  run.log(`longest stall: ${(durationMs / 1000).toFixed(1)} s, ${activity}`);
}

async function checkLogs({ deployment: { nodes }, verdicts }: Migration): Promise<void> {
  const fatalLines = nodes.ids.flatMap((id) => {
    const lines = nodes.logOf(id).split("\n");
    const fatal = lines.find((line) => FATAL_LINE.test(line) && !INTERRUPTED_LOAD.test(line));
    return fatal === undefined ? [] : [`node ${id} logged: ${fatal.slice(0, 300)}`];
  });
  verdicts.none("no node logs a fatal error", fatalLines);
}
