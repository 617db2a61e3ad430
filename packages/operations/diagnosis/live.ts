// Collects the facts of a running cluster without writing a report: the same steps save their files
// in memory. A step that fails is recorded in the manifest, where the health rules find it.

import { addressText, Fault, reason, unlessAborted } from "@odradek/base";
import { VERSION } from "@odradek/base/version";
import type { Cluster } from "@odradek/client";
import { isQuorumLost, type Way } from "../doctor/way.ts";
import { type ClusterAccess, readAccess } from "../snapshot/access.ts";
import type { ListTopics } from "../topic_metadata.ts";
import { clusterSteps } from "./collect/cluster_steps.ts";
import { configSteps } from "./collect/config_steps.ts";
import { directorySteps } from "./collect/directory_steps.ts";
import { featureSteps } from "./collect/feature_steps.ts";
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

export interface CollectOptions {
  /** Also reads logs, and two samples of groups and metrics, which takes ten seconds. */
  readonly isDeep?: boolean | undefined;
  /** The bootstrap servers to check, as `host:port,…`. Default: the connected broker. */
  readonly servers?: string;
  /** The topic that a client wants to use. */
  readonly topic?: string | undefined;
  readonly listTopics?: ListTopics;
  /** Selects steps whose facts the caller already has. */
  readonly skips?: (step: ReportStep) => boolean;
}

/** Unlike a report, these do not make nodes inspect their segments. */
function stepsOf(live: LiveCluster, { isDeep, skips }: CollectOptions): ReportStep[] {
  if (!live.isReached) return clusterSteps(live);
  const hasQuorum = live.way === undefined || mayForward(live.way);
  return [
    ...clusterSteps(live),
    ...configSteps(live, { withAcls: false }),
    ...topicSteps(live),
    ...featureSteps(live),
    ...directorySteps(live),
    ...groupSteps(live, live.cluster.clock),
    ...metricSteps(live),
    ...nodeSteps(live, ["log", "system"]),
  ]
    .filter((step) => (isDeep || step.state !== undefined) && !skips?.(step))
    .flatMap((step) => (hasQuorum || !step.state?.isForwarded ? step : withoutQuorum(step, live)));
}

/** If other brokers reach the quorum, `no-quorum` does not explain why the step is missing. */
function withoutQuorum(step: ReportStep, { way }: LiveCluster): ReportStep[] {
  if (!way?.nodes.some(({ hasQuorum }) => hasQuorum)) return [];
  const error = new Fault("network", "The bootstrap server reaches no active controller");
  return [{ ...step, collect: () => Promise.reject(error) }];
}

/** If every broker has reached a controller, the bootstrap server's failure was transient. */
function mayForward({ nodes, controllerTrouble }: Way): boolean {
  const probes = nodes.flatMap(({ hasQuorum }) => hasQuorum ?? []);
  return !isQuorumLost(controllerTrouble) || (probes.length > 0 && !probes.includes(false));
}

export async function collectFacts(
  cluster: Cluster,
  options: CollectOptions = {},
): Promise<ReportFacts> {
  const { clock } = cluster;
  const { topic, listTopics, isDeep = false } = options;
  const [createdMs, beganMs] = [clock.now(), clock.monotonic()];
  const servers =
    options.servers ?? addressText((await cluster.persist(() => cluster.link("any"))).address);
  const live = await reachCluster(cluster, servers, {
    topic,
    listTopics,
    isBrief: true,
    withControllers: isDeep,
  });
  const { contents, files } = await runSteps(cluster, stepsOf(live, options));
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

async function runSteps(cluster: Cluster, steps: readonly ReportStep[]) {
  let access: Promise<ClusterAccess> | undefined;
  const contents = new Map<string, Buffer>();
  const files: ManifestFile[] = [];
  const run = async (step: ReportStep): Promise<void> => {
    const save: Save = async (file, content, source = step.source) => {
      const bytes = await bytesOf(content);
      contents.set(file, bytes);
      files.push({ file, source, bytes: bytes.length, tookMs: 0, error: null });
    };
    const timeout = new AbortController();
    const timer = cluster.clock.schedule(step.limitMs, () => timeout.abort());
    const { signal } = timeout;
    const miss = (file: string, thrown: unknown): void => {
      const { source, state, limitMs } = step;
      const error = signal.aborted ? `no response within ${limitMs / 1000} s` : reason(thrown);
      files.push({
        file,
        source,
        bytes: 0,
        tookMs: 0,
        error,
        ...(state && { subjects: state.subjects }),
      });
    };
    try {
      for (const operation of step.state?.needs ?? []) {
        access ??= readAccess(cluster);
        const may = await unlessAborted(access, signal);
        if (!may(operation)) throw new Error(`this user lacks ${operation} on the cluster`);
      }
      await unlessAborted(step.collect(save, signal, miss), signal);
    } catch (thrown) {
      miss(step.folder, thrown);
    } finally {
      timer.cancel();
    }
  };
  await Promise.all(steps.map(run));
  return { contents, files };
}

async function bytesOf(content: FileContent): Promise<Buffer> {
  if (typeof content === "string") return Buffer.from(content);
  return Buffer.concat(content instanceof Uint8Array ? [content] : await Array.fromAsync(content));
}
