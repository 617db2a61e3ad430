// Kills, restarts and pauses one node at a time. A restart would hide a leak, so node 1 is never
// restarted, and node 2 only early, so that it warms up before the growth of resources is measured.

import { pause } from "../../../harness/wait.ts";
import { forMs, inject } from "../../faults/fault.ts";
import { kill, stop, suspend } from "../../faults/processes.ts";
import { node } from "../../faults/victims.ts";
import type { Run } from "../../run.ts";
import { connectTo, type NodeSite } from "../../site.ts";

export interface Schedule {
  readonly durationMs: number;
  readonly faultIntervalMs: number;
  /** Each fault comes this much before its planned time. */
  readonly earlyMs?: number;
}

export interface SoakFault {
  readonly atMs: number;
  readonly kind: "kill" | "restart" | "pause";
  /** The position in its cluster, from 1. */
  readonly node: number;
}

const KINDS = ["kill", "pause", "restart"] as const;
const FAULTS = { kill, pause: suspend, restart: stop };
/** Longer than `broker.session.timeout.ms`, so that the node is fenced and its leaders move. */
const DOWN_MS = 20_000;
/** Without faults at the end, so that the final checks see a whole cluster. */
const QUIET_END_MS = 40_000;
/** In a longer soak, later restarts would leave node 2 much less warm-up than node 1. */
const EARLY_MS_MAX = 15 * 60_000;

export function planFaults({ durationMs, faultIntervalMs }: Schedule): SoakFault[] {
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

export async function runFaults(run: Run<NodeSite>, site: NodeSite, schedule: Schedule) {
  for (const { atMs, kind, node: position } of planFaults(schedule)) {
    await pause(atMs - (schedule.earlyMs ?? 0) - run.elapsedMs);
    const victim = node(site.nodes.ids[position - 1] as number, site);
    await inject(run, FAULTS[kind](victim), { hold: forMs(DOWN_MS) });
    // The node gets its leaders back, so that all nodes carry the same load between faults.
    await using cluster = connectTo(site.operator);
    await cluster.admin
      .electLeaders("preferred", "all")
      .catch((error: Error) => run.timeline.failed("elect leaders", error));
  }
}
