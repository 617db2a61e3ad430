// Runs one workload on three nodes of Kafka, then of Odradek, and compares the values of all
// metrics that have the same name. It fails for a difference that `differences.ts` does not list.

import { existsSync } from "node:fs";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { type Cluster, connect } from "@odradek/client";
import { formatCluster } from "../../harness/cluster.ts";
import { root } from "../../harness/folders.ts";
import { freePorts } from "../../harness/ports.ts";
import { KAFKA, ODRADEK, type Software } from "../../harness/software.ts";
import { pause, until } from "../../harness/wait.ts";
import { compare } from "./comparison.ts";
import { exportedKafka } from "./jmx_exporter.ts";
import { exporterSeries } from "./kafka_exporter.ts";
import { nameOf, type Snapshot, since, snapshotOf } from "./series.ts";
import { CONFIG, GROUP, Workload } from "./workload.ts";

/** Longer than a follower's fetch, the cleaner's backoff and the cache of a scrape. */
const SETTLING_MS = 5000;
/** Odradek measures lag every ten seconds. */
const AGREEMENT_MS_MAX = 20_000;

type Scrape = () => Promise<Snapshot>;
type Observer = (stage: string, scrape: Scrape, cluster: Cluster) => Promise<void>;

async function run(software: Software, observe: Observer): Promise<void> {
  console.log(`Starting three nodes of ${software.name}`);
  const port = await freePorts(3);
  const addressOf = (id: number) => `127.0.0.1:${port + id - 1}`;
  const configOf = (id: number) => [`odradek.metrics.listener=${addressOf(id)}`];
  await using nodes = await formatCluster({ software, quorum: "static", config: CONFIG, configOf });
  const serverAt = software === KAFKA ? await exportedKafka(nodes.folder) : () => software;
  await Promise.all(nodes.ids.map((id) => nodes.start(id, serverAt(addressOf(id)))));
  const scrape: Scrape = async () => {
    const pages = new Map<number, string>();
    for (const id of nodes.ids.filter((one) => nodes.outputOf(one) !== "")) {
      pages.set(id, await (await fetch(`http://${addressOf(id)}/metrics`)).text());
    }
    return snapshotOf(pages);
  };
  await using cluster = connect(nodes.addressOf(1));
  using workload = new Workload(nodes, cluster);
  await workload.setUp();
  const baseline = await settled(scrape);
  for (const [stage, act] of Object.entries(workload.stages)) {
    console.log(`${software.name} with ${stage}`);
    await act();
    await observe(stage, async () => since(baseline, await scrape()), cluster);
  }
}

/** Scrapes when the followers and the cleaner have seen the last request. */
async function settled(scrape: Scrape): Promise<Snapshot> {
  await pause(SETTLING_MS);
  return await scrape();
}

/** The names that Odradek documents as Kafka's. A name that a scrape omits must still count. */
async function documentedNames(): Promise<Set<string>> {
  const page = await readFile(join(root, "docs/reference/metrics.md"), "utf8");
  const rows = page.matchAll(/^\| `(kafka_\w+)`[ *]+\| (\w+)/gm);
  return new Set(
    rows.flatMap(([, name = "", type]) => (type === "summary" ? [name, `${name}_count`] : [name])),
  );
}

async function measureKafka(file: string | undefined): Promise<Record<string, Snapshot>> {
  if (file !== undefined && existsSync(file)) return JSON.parse(await readFile(file, "utf8"));
  const stages: Record<string, Snapshot> = {};
  await run(KAFKA, async (stage, scrape, cluster) => {
    stages[stage] = { ...(await settled(scrape)), ...(await exporterSeries(cluster, GROUP)) };
  });
  if (file !== undefined) await writeFile(file, JSON.stringify(stages));
  return stages;
}

const { values } = parseArgs({ options: { "kafka-results": { type: "string" } } });
const kafka = await measureKafka(values["kafka-results"]);
const documented = await documentedNames();
const names = documented.intersection(
  new Set(Object.values(kafka).flatMap(Object.keys).map(nameOf)),
);
await run(ODRADEK, async (stage, scrape) => {
  const deadlineMs = performance.now() + AGREEMENT_MS_MAX;
  const { equal, explained, unexplained } = await until(async () => {
    const result = compare(await settled(scrape), kafka[stage] ?? {}, names);
    return (result.unexplained.length === 0 || performance.now() > deadlineMs) && result;
  });
  console.log(`  ${equal.length} series are equal`);
  for (const [{ reason }, { length }] of Map.groupBy(explained.values(), (one) => one)) {
    console.log(`  ${length} differ: ${reason}`);
  }
  for (const line of unexplained) console.log(`  UNEXPLAINED ${line}`);
  if (unexplained.length > 0) process.exitCode = 1;
});
console.log(`Compared ${names.size} names. Not reported by Kafka in this workload:`);
for (const name of documented.difference(names)) console.log(`  ${name}`);
