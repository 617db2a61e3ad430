// Kills, restarts and pauses one node at a time. A restart would hide a leak, so node 1 is never
// restarted, and node 2 only early, so that it warms up before the growth of resources is measured.

import { setTimeout as sleep } from "node:timers/promises";
import type { TestCluster } from "../harness/cluster.ts";
import { connectOperator } from "./connection.ts";
import { untilInSync } from "../chaos/settled.ts";
import { BULK_TOPIC } from "./load/bulk.ts";
import type { Soak, SoakSettings } from "./soak.ts";

export interface SoakFault {
  readonly atMs: number;
  readonly kind: "kill" | "restart" | "pause";
  /** The position in its cluster, from 1. */
  readonly node: number;
}

const KINDS = ["kill", "pause", "restart"] as const;
/** Longer than `broker.session.timeout.ms`, so that the node is fenced and its leaders move. */
const DOWN_MS = 20_000;
/** Without faults at the end, so that the final checks see a whole cluster. */
const QUIET_END_MS = 40_000;
const IN_SYNC_MS_MAX = 120_000;
/** In a longer soak, later restarts would leave node 2 much less warm-up than node 1. */
const EARLY_MS_MAX = 15 * 60_000;

export function planFaults({ durationMs, faultIntervalMs }: SoakSettings): SoakFault[] {
  const faults: SoakFault[] = [];
  const earlyMs = Math.min(durationMs / 4, EARLY_MS_MAX);
  for (let atMs = faultIntervalMs / 2; atMs <= durationMs - QUIET_END_MS; atMs += faultIntervalMs) {
    const kind = KINDS[faults.length % KINDS.length] as SoakFault["kind"];
    const round = Math.floor(faults.length / KINDS.length);
    const restarted = atMs < earlyMs && faults.length % 2 === 0 ? 2 : 3;
    faults.push({ atMs, kind, node: kind === "pause" ? 1 + (round % 3) : restarted });
  }
  return faults;
}

/** Each fault comes `earlyMs` before its planned time. */
export async function runFaults(soak: Soak, nodes: TestCluster, earlyMs = 0): Promise<void> {
  for (const { atMs, kind, node: position } of planFaults(soak.settings)) {
    const node = nodes.ids[position - 1] as number;
    await sleep(Math.max(0, atMs - earlyMs - soak.elapsedMs));
    if (!soak.isRunning) return;
    soak.log(`fault: ${kind} node ${node}`);
    if (kind === "pause") nodes.signal(node, "SIGSTOP");
    else if (kind === "kill") await nodes.kill(node);
    else {
      const { code } = await nodes.stop(node);
      if (code !== 0) soak.fail(`node ${node} exited with status ${code} on SIGTERM`);
    }
    await sleep(DOWN_MS);
    if (kind === "pause") nodes.signal(node, "SIGCONT");
    else await nodes.start(node);
    await rebalance(soak, nodes, node);
    soak.totals.faults++;
  }
}

/** Gives the node its leaders back, so that all nodes carry the same load between faults. */
async function rebalance(soak: Soak, nodes: TestCluster, node: number): Promise<void> {
  await using cluster = connectOperator(nodes);
  const target = { topic: BULK_TOPIC.name, replicas: 3, msMax: IN_SYNC_MS_MAX };
  const problems = await untilInSync(cluster.admin, target);
  for (const problem of problems) soak.fail(`node ${node} did not catch up: ${problem}`);
  if (problems.length === 0) soak.log(`node ${node} is in sync`);
  await cluster.admin
    .electLeaders("preferred", "all")
    .catch((error: Error) => soak.timeline.failed("elect leaders", error));
}
