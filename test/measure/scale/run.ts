// Runs all steps on one cluster, and measures what each costs its real nodes.

import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { formatCluster, type TestCluster } from "../../harness/cluster.ts";
import { cpuMs, nearlyAnonymousBytes } from "../../harness/costs.ts";
import { freePort, LOOPBACK } from "../../harness/ports.ts";
import { LAZY_REACTORS } from "../../harness/processes.ts";
import type { Software } from "../../harness/software.ts";
import { until } from "../../harness/wait.ts";
import { FakeBroker } from "./fake_broker.ts";
import { type Incidents, incidentsBetween } from "./incidents.ts";
import { ActiveController, type QuorumState } from "./quorum.ts";
import {
  BROKER,
  pidOf,
  type ScaleCluster,
  type ScaleSizes,
  type ScaleStep,
  STEPS,
  ZONES,
} from "./steps.ts";

export interface ScaleOptions extends ScaleSizes {
  readonly fakeBrokers: number;
  /** More lines of every server.properties. */
  readonly config: readonly string[];
  /** Keeps the data and the logs of the nodes. Default: a temporary directory. */
  readonly folder: string | undefined;
}

export interface NodeCost {
  readonly cpuMs: number;
  /** Anonymous resident memory after the step. */
  readonly bytes: number;
}

export interface StepCost {
  readonly step: string;
  /** The controller that is active after the step. */
  readonly active: NodeCost;
  /** The larger values of the other two controllers. */
  readonly standby: NodeCost;
  /** Undefined before it has joined. */
  readonly broker: NodeCost | undefined;
  readonly slowestHeartbeatMs: number;
  readonly expected: Incidents;
  /** The high watermark of the metadata log after the step. */
  readonly endOffset: number;
}

export interface ScaleResult {
  readonly steps: readonly (StepCost & { readonly actual: Incidents })[];
  readonly unexpectedExits: readonly string[];
}

const FIRST_FAKE_ID = 100;
const CONFIG = [
  "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "super.users=User:ANONYMOUS",
  "auto.leader.rebalance.enable=false",
  // The incidents are read from the whole log.
  "metadata.max.retention.bytes=-1",
  LAZY_REACTORS,
];

export async function runScale(software: Software, options: ScaleOptions): Promise<ScaleResult> {
  const metricsPort = await freePort();
  const ofBroker = [
    `broker.rack=${ZONES[0]}`,
    `odradek.metrics.listener=${LOOPBACK}:${metricsPort}`,
  ];
  const folder = options.folder && join(options.folder, software.kind);
  // This fails if an earlier run has left its data there.
  if (folder) await mkdir(folder);
  await using nodes = await formatCluster({
    ...(folder && { folder }),
    software,
    quorum: "static",
    nodes: [1, 2, 3, BROKER].map((id) => ({ id, role: id === BROKER ? "broker" : "controller" })),
    config: [...CONFIG, ...options.config],
    configOf: (id) => (id === BROKER ? ofBroker : []),
  });
  await Promise.all(nodes.controllers.map((id) => nodes.start(id)));
  using stack = new DisposableStack();
  const controller = stack.use(new ActiveController(nodes));
  const fakes = Array.from({ length: options.fakeBrokers }, (_, i) => {
    const rack = ZONES[i % ZONES.length] as string;
    return stack.use(new FakeBroker(nodes, { id: FIRST_FAKE_ID + i, rack }));
  });
  await Promise.all(fakes.map((broker) => broker.start()));
  const cluster = { nodes, controller, fakes, sizes: options, metricsPort };
  const { highWatermark: startOffset } = await replicated(cluster);
  const costs: StepCost[] = [];
  for (const step of STEPS) {
    if (step.isOdradekOnly && software.kind !== "odradek") continue;
    console.error(`${software.name}: ${step.name}`);
    costs.push(await measure(step, cluster));
  }
  const { leaderId } = await controller.describe();
  stack.dispose();
  await nodes.killAll();
  const offsets = [startOffset, ...costs.map(({ endOffset }) => endOffset)];
  const incidents = await incidentsBetween(nodes.metadataFolderOf(leaderId), offsets);
  const steps = costs.map((cost, i) => ({ ...cost, actual: incidents[i] as Incidents }));
  return { steps, unexpectedExits: nodes.unexpectedExits };
}

async function measure(step: ScaleStep, cluster: ScaleCluster): Promise<StepCost> {
  const { nodes, fakes } = cluster;
  const before = new Map(runningPids(nodes).map((pid) => [pid, cpuMs(pid)]));
  for (const broker of fakes) broker.slowestHeartbeatMs = 0;
  const { elections = 0, fenced = [] } = (await step.run(cluster)) ?? {};
  const { leaderId, highWatermark } = await replicated(cluster);
  const costOf = (id: number): NodeCost | undefined => {
    const pid = pidOf(nodes, id);
    if (pid === undefined) return undefined;
    return { cpuMs: cpuMs(pid) - (before.get(pid) ?? 0), bytes: nearlyAnonymousBytes(pid) };
  };
  const standbys = nodes.controllers.flatMap((id) => (id === leaderId ? [] : (costOf(id) ?? [])));
  const most = (field: keyof NodeCost): number => Math.max(...standbys.map((one) => one[field]));
  return {
    step: step.name,
    active: costOf(leaderId) as NodeCost,
    standby: { cpuMs: most("cpuMs"), bytes: most("bytes") },
    broker: costOf(BROKER),
    slowestHeartbeatMs: Math.max(...fakes.map((one) => one.slowestHeartbeatMs)),
    expected: { elections, fenced },
    endOffset: highWatermark,
  };
}

function runningPids(nodes: TestCluster): number[] {
  return nodes.ids.flatMap((id) => pidOf(nodes, id) ?? []);
}

/** Waits until every running node has fetched what is committed, so that the step pays for it. */
async function replicated({ nodes, controller }: ScaleCluster): Promise<QuorumState> {
  const { highWatermark } = await controller.describe();
  return await until("all nodes have fetched the metadata log", async () => {
    if (nodes.unexpectedExits.length > 0) throw new Error(nodes.unexpectedExits.join("; "));
    const state = await controller.describe();
    const isBehind = (id: number): boolean =>
      pidOf(nodes, id) !== undefined && (state.endOffsets.get(id) ?? -1) < highWatermark;
    return !nodes.ids.some(isBehind) && state;
  });
}
