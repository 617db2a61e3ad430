// The sections of a report that a running node makes of itself.

import { lookup } from "node:dns/promises";
import type { Worker } from "node:worker_threads";
import { type Clock, type Files, type Jobs, reason, sleep } from "@odradek/base";
import { withTimeout } from "@odradek/base/async/deadline";
import type { NodeConfig } from "@odradek/metadata/configs/mod";
import type { ThreadCounters } from "@odradek/network";
import { SAMPLED_METRICS } from "@odradek/operations/diagnosis/facts/samples";
import { CLIENT_METRICS_FILE } from "@odradek/protocol/messages/odradek/client_metrics_report";
import { HISTORY_FILE } from "@odradek/protocol/messages/odradek/history_report";
import type { ReportSection } from "@odradek/protocol/messages/odradek/node_report";
import { TRAFFIC_FILE, TRAFFIC_WINDOW_MS } from "@odradek/protocol/messages/odradek/traffic_report";
import { directoriesOf } from "../formatting/identities.ts";
import type { Family } from "../metrics/family.ts";
import type { NodeMetrics } from "../metrics/node_metrics.ts";
import { keptLogs } from "./kept_log.ts";
import { metadataFiles } from "./metadata.ts";
import { partitionFiles } from "./partition.ts";
import type { ReportPart } from "./report_file.ts";
import { runtimeFiles } from "./runtime.ts";
import { secretsOf, withoutSecrets } from "./secrets.ts";
import { directoriesFile, storageFiles } from "./storage.ts";
import { systemFiles } from "./system.ts";
import { heapSnapshots, threadProfiles } from "./threads.ts";

export interface ReportingNode {
  readonly node: NodeConfig;
  readonly files: Files;
  readonly clock: Clock;
  readonly jobs: Pick<Jobs, "run">;
  readonly metrics: NodeMetrics;
  /** By the name of the thread. */
  readonly counters: ReadonlyMap<string, ThreadCounters>;
  /** Undefined: the main thread. */
  readonly worker: (thread: string) => Worker | undefined;
  /** `topic-0`: what section "partition" is about. */
  readonly partition: string;
  /** The time over which section "traffic" measures. */
  readonly windowMs: number;
}

const SAMPLES_MS = 10_000;
const LOOKUP_MS_MAX = 3000;

type Make = (reporting: ReportingNode) => AsyncIterable<ReportPart>;

const MAKERS: Readonly<Record<ReportSection, Make>> = {
  log: ({ files, node }) => keptLogs(files, { directories: directoriesOf(node), isRunning: true }),
  runtime: (reporting) => runtimeFiles({ ...reporting, health: reporting.metrics }),
  system: (reporting) => {
    const directories = directoriesOf(reporting.node);
    const names = () => namesOf(reporting);
    return systemFiles({ files: reporting.files, directories, isNode: true, names });
  },
  storage: (reporting) =>
    storageFiles({ ...reporting, directories: directoriesOf(reporting.node) }),
  directories: ({ files, node }) => directoriesFile(files, directoriesOf(node)),
  metadata: ({ jobs, node }) => metadataFiles(jobs, node.metadataLogDir),
  metrics: ({ metrics, clock }) => twoSamples(clock, () => metrics.families()),
  "health-metrics": ({ metrics, clock }) => twoSamples(clock, () => healthFamilies(metrics)),
  traffic: trafficFile,
  history: historyFile,
  "client-metrics": clientMetricsFile,
  partition: (reporting) =>
    partitionFiles({ ...reporting, directories: directoriesOf(reporting.node) }),
  profile: (reporting) => threadProfiles({ ...reporting, names: [...reporting.counters.keys()] }),
  heap: (reporting) => heapSnapshots({ ...reporting, names: [...reporting.counters.keys()] }),
};

export function sectionOf(
  section: ReportSection,
  reporting: ReportingNode,
): AsyncIterable<ReportPart> {
  return withoutSecrets(MAKERS[section](reporting), secretsOf(reporting.node));
}

/** Rates are in the difference. */
async function* twoSamples(
  clock: Clock,
  read: () => Promise<Family[]>,
): AsyncGenerator<ReportPart> {
  // Its library is loaded by those who want metrics.
  const { MetricsText } = await import("../metrics/metrics.ts");
  for (const name of ["first.txt", "second.txt"]) {
    if (name !== "first.txt") await sleep(clock, SAMPLES_MS);
    const parts = await new MetricsText().of(await read());
    yield { name, bytes: Buffer.concat(parts) };
  }
}

/** Omits the series of topics, partitions and groups, but for non-zero ones that rules use. */
async function healthFamilies(metrics: ReportingNode["metrics"]): Promise<Family[]> {
  const families = await metrics.families({ hasDetails: true, hasLags: false });
  return families.map(({ rows, series: _, ...family }) => {
    if (rows === undefined || !SAMPLED_METRICS.includes(family.name)) return family;
    const labels = rows.labels.filter((_, i) => rows.values[i] !== 0);
    return { ...family, rows: { labels, values: Array.from(rows.values).filter(Boolean) } };
  });
}

async function* trafficFile({ metrics, windowMs }: ReportingNode): AsyncGenerator<ReportPart> {
  const { min, max } = TRAFFIC_WINDOW_MS;
  const report = await metrics.traffic(Math.min(Math.max(windowMs, min), max));
  if (report !== undefined)
    yield { name: TRAFFIC_FILE, bytes: Buffer.from(JSON.stringify(report)) };
}

async function* historyFile({ metrics }: ReportingNode): AsyncGenerator<ReportPart> {
  yield { name: HISTORY_FILE, bytes: Buffer.from(JSON.stringify(metrics.history.samples())) };
}

async function* clientMetricsFile(reporting: ReportingNode): AsyncGenerator<ReportPart> {
  const clients = reporting.metrics.clientMetrics?.clients(reporting.partition) ?? [];
  yield { name: CLIENT_METRICS_FILE, bytes: Buffer.from(JSON.stringify(clients)) };
}

/** Clients look up the advertised names elsewhere: a difference is worth knowing. */
async function namesOf({ node, clock }: ReportingNode): Promise<readonly object[]> {
  return await Promise.all(
    node.advertised.map(async ({ name: listener, host: name, port }) => {
      const timeout = { clock, timeoutMs: LOOKUP_MS_MAX, orElse: () => ({ error: "timed out" }) };
      const found = lookup(name, { all: true }).then(
        (all) => ({ addresses: all.map(({ address }) => address) }),
        (error: unknown) => ({ error: reason(error) }),
      );
      return { listener, name, port, ...(await withTimeout(found, timeout)) };
    }),
  );
}
