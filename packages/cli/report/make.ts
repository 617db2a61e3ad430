// Makes a report: from a cluster that runs, from directories of dead nodes, from Kubernetes, or
// from several of these at once.

import { type Clock, systemClock } from "@odradek/base";
import { VERSION } from "@odradek/base/version";
import type { Cluster } from "@odradek/client";
import type { ReportSection } from "@odradek/client/admin/report";
import type { FileContent } from "@odradek/operations/diagnosis/collect/step";
import { ReportArchive } from "./archive.ts";
import type { ReportStep } from "@odradek/operations/diagnosis/collect/step";
import { Collection } from "./collection.ts";
import { type DockerSources, dockerSteps } from "./docker/steps.ts";
import { clusterSteps } from "@odradek/operations/diagnosis/collect/cluster_steps";
import { configSteps } from "@odradek/operations/diagnosis/collect/config_steps";
import { featureSteps } from "@odradek/operations/diagnosis/collect/feature_steps";
import { groupSteps } from "@odradek/operations/diagnosis/collect/group_steps";
import { document } from "@odradek/operations/diagnosis/collect/lines";
import { reachCluster } from "@odradek/operations/diagnosis/collect/live_cluster";
import { metricSteps } from "@odradek/operations/diagnosis/collect/metric_steps";
import { NODE_SECTIONS, nodeSteps } from "@odradek/operations/diagnosis/collect/node_steps";
import { partitionSteps } from "./live/partition_steps.ts";
import { producerSteps } from "./live/producer_steps.ts";
import { topicSteps } from "@odradek/operations/diagnosis/collect/topic_steps";
import {
  MANIFEST,
  type Manifest,
  type SecretsShown,
} from "@odradek/operations/diagnosis/facts/manifest";
import { redactedFile } from "./redaction/files.ts";
import { SectionLines } from "./section_lines.ts";

export interface ReportSources {
  /** Absent: no node is asked. */
  readonly live: { readonly cluster: Cluster; readonly servers: string } | undefined;
  readonly offline: readonly ReportStep[];
  readonly kubernetes: readonly ReportStep[];
  readonly docker: Omit<DockerSources, "live">;
}

export interface ReportOptions {
  /** Takes the archive. */
  readonly output: WritableStream<Uint8Array>;
  readonly secrets: SecretsShown;
  readonly withAcls: boolean;
  readonly withProducers: boolean;
  /** `topic-0` each: the last segments of their replicas as well. */
  readonly partitions: readonly string[];
  /** Sections of nodes that cost them something. */
  readonly extra: readonly ReportSection[];
  readonly print: (line: string) => void;
  /** Ends the report early, with what has come. */
  readonly signal: AbortSignal;
  readonly clock?: Clock;
}

/** Throws if the archive cannot be written. */
export async function makeReport(sources: ReportSources, options: ReportOptions): Promise<void> {
  const { output, secrets, print, signal, clock = systemClock } = options;
  const [createdMs, beganMs] = [clock.now(), clock.monotonic()];
  const archive = new ReportArchive(output);
  const early = new AbortController();
  signal.addEventListener("abort", () => early.abort(new Error("the report was interrupted")));
  const clean = secrets === "all" ? (content: FileContent) => content : redactedFile;
  const collection = new Collection({
    archive,
    lines: new SectionLines(print),
    clock,
    clean,
    signal: early.signal,
  });
  await Promise.all([
    collectLive(collection, sources, options),
    collection.run(sources.offline),
    collection.run(sources.kubernetes),
  ]);
  const manifest: Manifest = {
    version: 1,
    odradek: VERSION,
    createdMs,
    tookMs: Math.round(clock.monotonic() - beganMs),
    secrets,
    servers: sources.live?.servers ?? null,
    files: collection.manifest,
  };
  await archive.add(MANIFEST, clean(document(manifest), MANIFEST));
  await archive.close();
}

async function collectLive(
  collection: Collection,
  { live, docker }: ReportSources,
  { withAcls, withProducers, partitions, extra, clock = systemClock }: ReportOptions,
): Promise<void> {
  const reached = live && (await reachCluster(live.cluster, live.servers));
  const containers = dockerSteps({ ...docker, live: reached });
  if (live === undefined || reached === undefined) return await collection.run(containers);
  if (!reached.isReached) return await collection.run([...clusterSteps(reached), ...containers]);
  const steps = [
    ...clusterSteps(reached),
    ...configSteps(reached, { withAcls }),
    ...topicSteps(reached),
    ...featureSteps(reached),
    ...groupSteps(reached, clock),
    ...(withProducers ? producerSteps(reached) : []),
    ...metricSteps(reached),
    ...nodeSteps(reached, [...NODE_SECTIONS, ...extra]),
    ...partitionSteps(reached, partitions),
    ...containers,
  ];
  const { ofControllers } = live.cluster.settings;
  await collection.run(steps.filter(({ isOfBrokers }) => !ofControllers || isOfBrokers !== true));
}
