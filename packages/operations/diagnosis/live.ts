// Diagnoses a running cluster without writing a report: the same steps collect the files in
// memory, and the same rules judge them. A step that fails leaves its files out.

import { addressText, reason, unlessAborted } from "@odradek/base";
import { VERSION } from "@odradek/base/version";
import type { Cluster } from "@odradek/client";
import { clusterSteps } from "./collect/cluster_steps.ts";
import { configSteps } from "./collect/config_steps.ts";
import { groupSteps } from "./collect/group_steps.ts";
import { document } from "./collect/lines.ts";
import { type LiveCluster, reachCluster } from "./collect/live_cluster.ts";
import { metricSteps } from "./collect/metric_steps.ts";
import { nodeSteps } from "./collect/node_steps.ts";
import type { FileContent, ReportStep, Save } from "./collect/step.ts";
import { topicSteps } from "./collect/topic_steps.ts";
import { contentInMemory } from "./facts/content.ts";
import { type ReportFacts, readFacts } from "./facts/facts.ts";
import { MANIFEST, type Manifest, type ManifestFile } from "./facts/manifest.ts";
import type { ReportFinding, Rule } from "./finding.ts";
import { offline, underMinIsr, underReplicated } from "./partitions.ts";
import { quorum, unreachable } from "./reach.ts";
import { RULES } from "./rules.ts";
import { unchecked } from "./unchecked.ts";

const AVAILABILITY_RULES: readonly Rule[] = [
  unreachable,
  quorum,
  offline,
  underMinIsr,
  underReplicated,
  unchecked,
];
/** The steps that those rules need, as `section/name`. */
const AVAILABILITY_STEPS = [
  "cluster/nodes",
  "cluster/quorum",
  "config/topics",
  "topics/partitions",
  "topics/reassignments",
];

const CONFIGS = { withAcls: false, isBrief: true };

/** Checks nodes, the quorum and replication. It needs only metadata, so it can run often. */
export async function checkAvailability(cluster: Cluster): Promise<ReportFinding[]> {
  const facts = await collectFacts(cluster, (live) =>
    [...clusterSteps(live), ...configSteps(live, CONFIGS), ...topicSteps(live)].filter(
      ({ section, name }) => AVAILABILITY_STEPS.includes(`${section}/${name}`),
    ),
  );
  return [...AVAILABILITY_RULES.flatMap((rule) => rule(facts)), ...failedSteps(facts, "topics/")];
}

/**
 * Applies all other rules. It takes about ten seconds, because it compares two samples of groups
 * and metrics. Unlike a report, it does not make nodes inspect their segments.
 */
export async function checkInDepth(cluster: Cluster): Promise<ReportFinding[]> {
  const facts = await collectFacts(cluster, (live) => [
    ...clusterSteps(live),
    ...configSteps(live, CONFIGS),
    ...topicSteps(live),
    ...groupSteps(live, cluster.clock),
    ...metricSteps(live),
    ...nodeSteps(live, ["log", "system"]),
  ]);
  const rules = Object.values(RULES).filter((rule) => !AVAILABILITY_RULES.includes(rule));
  return [...rules.flatMap((rule) => rule(facts)), ...failedSteps(facts, "groups/")];
}

/** A report lists its missing files. Here they become a finding. */
function failedSteps({ manifest }: ReportFacts, folder: string): ReportFinding[] {
  const failed = manifest.files.find(({ file }) => file === folder);
  if (failed === undefined) return [];
  const [subject, fault] = [folder.slice(0, -1), `not checked: ${failed.error}`];
  const remedy = `check ${failed.source} with odradek doctor`;
  return [{ severity: "warning", subject, fault, sinceMs: null, remedy, files: [] }];
}

async function collectFacts(
  cluster: Cluster,
  stepsOf: (live: LiveCluster) => readonly ReportStep[],
): Promise<ReportFacts> {
  const { clock } = cluster;
  const [createdMs, beganMs] = [clock.now(), clock.monotonic()];
  const servers = addressText((await cluster.persist(() => cluster.link("any"))).address);
  const contents = new Map<string, Buffer>();
  const files: ManifestFile[] = [];
  const run = async (step: ReportStep): Promise<void> => {
    const save: Save = async (file, content, source = step.source) => {
      const bytes = await bytesOf(content);
      contents.set(file, bytes);
      files.push({ file, source, bytes: bytes.length, tookMs: 0, error: null });
    };
    const timeout = new AbortController();
    const timer = clock.schedule(step.limitMs, () => timeout.abort());
    const { signal } = timeout;
    try {
      await unlessAborted(step.collect(save, signal, ignore), signal);
    } catch (thrown) {
      const error = signal.aborted ? `no response within ${step.limitMs / 1000} s` : reason(thrown);
      files.push({ file: step.folder, source: step.source, bytes: 0, tookMs: 0, error });
    } finally {
      timer.cancel();
    }
  };
  await Promise.all(stepsOf(await reachCluster(cluster, servers)).map(run));
  const manifest: Manifest = {
    version: 1,
    odradek: VERSION,
    createdMs,
    tookMs: Math.round(clock.monotonic() - beganMs),
    secrets: "hidden",
    servers,
    files,
  };
  contents.set(MANIFEST, Buffer.from(document(manifest)));
  return await readFacts(contentInMemory(contents));
}

function ignore(): void {}

async function bytesOf(content: FileContent): Promise<Buffer> {
  if (typeof content === "string") return Buffer.from(content);
  return Buffer.concat(content instanceof Uint8Array ? [content] : await Array.fromAsync(content));
}
