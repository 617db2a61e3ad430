// The checks of a soak beyond its history: stalls, throughput, and the growth of resources.

import type { Run } from "../../run.ts";
import { clockText } from "../../run_state.ts";
import { BULK_BYTES_MAX } from "../../workloads/bulk.ts";
import type { Monitor } from "./monitor.ts";
import { growthOf, type ResourceSample } from "./resources.ts";
import type { Rate } from "./workloads.ts";

export interface Check {
  /** "info": reported only, since this soak cannot judge it. */
  readonly status: "ok" | "FAIL" | "info";
  readonly text: string;
}

const STALL_MS_MAX = 15_000;
const RATE_SHARE_MIN = 0.85;
/** In a shorter soak, warm-up and garbage cannot be told from a leak. */
const STEADY_STATE_MS = 60 * 60_000;
/** From this duration on, the second half is also judged by itself. */
const LONG_MS = 120 * 60_000;
const DISK_BYTES_MAX = 15e9;

/** The checks of a soak and of a rolling upgrade. */
export async function checkLoad({ totals, stalls, verdicts }: Run): Promise<void> {
  const { transactions, aborts, topics, connections, faults } = totals;
  const { durationMs, activity, sinceMs } = stalls.longest();
  verdicts.target(
    "longest stall",
    durationMs <= STALL_MS_MAX,
    `${seconds(durationMs)} (limit ${seconds(STALL_MS_MAX)}), ` +
      `${activity}, from ${clockText(sinceMs)}`,
  );
  verdicts.target(
    "progress of every workload",
    transactions > aborts && aborts > 0 && topics > 0 && connections > 0,
    `${faults} faults, ${transactions} transactions (${aborts} aborted), ` +
      `${topics} short-lived topics and groups, ${connections} short-lived connections`,
  );
}

export async function checkEndurance(
  run: Run,
  { samples, diskBytesMax, cpuPressure }: Monitor,
  { durationMs, bytesPerSecond, hasFeatures }: Rate & { readonly hasFeatures?: boolean },
): Promise<void> {
  const { bytes, records, deletedByRetention, removedByCompaction } = run.totals;
  const bytesMin = (RATE_SHARE_MIN * bytesPerSecond * durationMs) / 1000;
  const seen = `${gigabytes(bytes)} (minimum ${gigabytes(bytesMin)}) in ${records} records`;
  run.verdicts.target("throughput", bytes >= bytesMin, seen);
  // The bucket and the mirror must reach their full size within the first third.
  const fillMs = hasFeatures ? (1000 * BULK_BYTES_MAX) / bytesPerSecond : 0;
  const steadyMs = Math.max(STEADY_STATE_MS, 3 * fillMs);
  const checks = [
    (durationMs >= steadyMs ? check : info)(
      deletedByRetention > 0 && removedByCompaction > 0,
      `retention deleted ${deletedByRetention} records, compaction ${removedByCompaction}`,
    ),
    (hasFeatures ? check : info)(
      diskBytesMax <= DISK_BYTES_MAX,
      `peak disk use is ${gigabytes(diskBytesMax)}`,
    ),
    info(true, `threads waited for a CPU ${cpuPressure.toFixed(0)} % of the time, on average`),
    ...run.clusters.flatMap(({ ids }) => {
      const own = new Map([...samples].filter(([id]) => ids.includes(id)));
      return growthChecks(own, durationMs, steadyMs);
    }),
  ];
  for (const { status, text } of checks) {
    if (status === "info") run.log(`info ${text}`);
    else run.verdicts.add("resources", status === "ok", text);
  }
}

/** `samples` are by node id. */
export function growthChecks(
  samples: ReadonlyMap<number, readonly ResourceSample[]>,
  durationMs: number,
  steadyMs: number = STEADY_STATE_MS,
): Check[] {
  const growths = (durationMs >= LONG_MS ? [3, 4] : [3]).flatMap((parts) =>
    [...samples].map(([node, all]) => ({ node, parts, growth: growthOf(all, durationMs, parts) })),
  );
  const isSteady = durationMs >= steadyMs;
  const checks = growths.flatMap(({ node, parts, growth }) => {
    if (growth === undefined) return [info(true, `node ${node}: restarted, so not compared`)];
    const [first, second] = [2, 1].map((left) => clockText((durationMs * (parts - left)) / parts));
    return growth.map(({ resource, middle, last, isWithinLimit }) => {
      const percent = `${last >= middle ? "+" : ""}${(100 * (last / middle - 1)).toFixed(1)} %`;
      const means = `mean ${middle.toFixed(0)} from ${first}, ${last.toFixed(0)} from ${second}`;
      const text = `node ${node} ${resource}: ${means} (${percent})`;
      return (isSteady ? check : info)(isWithinLimit, text);
    });
  });
  if (!isSteady) {
    checks.push(info(true, `growth is judged from ${Math.ceil(steadyMs / 60_000)} minutes on`));
  } else if (growths.every(({ growth }) => growth === undefined)) {
    checks.push(check(false, "no node ran through the last two thirds"));
  }
  return checks;
}

function check(isOk: boolean, text: string): Check {
  return { status: isOk ? "ok" : "FAIL", text };
}

function info(_isOk: boolean, text: string): Check {
  return { status: "info", text };
}

function gigabytes(bytes: number): string {
  return `${(bytes / 1e9).toFixed(2)} GB`;
}

function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`;
}
