// Turns the results of a soak into checks, each of which passes or fails.

import { reason } from "@odradek/base";
import type { HistoryReport } from "../history/history.ts";
import { reportLines } from "../history/main.ts";
import { BULK_BYTES_MAX } from "./load/bulk.ts";
import type { Observations } from "./monitor.ts";
import { growthOf } from "./resources.ts";
import { clockText, type Soak, type SoakSettings } from "./soak.ts";
import { passesTarget } from "../harness/verdicts.ts";

export interface SoakResults extends Observations {
  readonly history: HistoryReport;
  readonly deletedByRetention: number;
  readonly removedByCompaction: number;
  readonly featureChecks: readonly Check[];
}

export interface Check {
  /** "info": reported only, since this soak cannot judge it. */
  readonly status: "ok" | "FAIL" | "info";
  readonly text: string;
}

const STALL_MS_MAX = 15_000;
const RATE_SHARE_MIN = 0.85;
/** Retention runs every five minutes; a shorter soak does not reach a steady state. */
const STEADY_STATE_MS = 20 * 60_000;
/** From this duration on, the second half is also judged by itself. */
const LONG_MS = 120 * 60_000;
const DISK_BYTES_MAX = 15e9;

/** The checks of a soak and of a rolling upgrade. */
export function loadChecks(soak: Soak, results: SoakResults): Check[] {
  const { history, featureChecks } = results;
  const { transactions, aborts, topics, connections, faults } = soak.totals;
  const stall = soak.stalls.longest();
  return [
    check(
      history.counts.size === 0,
      `history: ${reportLines(history, new Set()).join("\n      ")}`,
    ),
    check(soak.problems.length === 0, `${soak.problems.length} problems with records or nodes`),
    ...soak.problems.slice(0, 20).map((problem) => check(false, problem)),
    check(
      passesTarget("longest stall", stall.durationMs <= STALL_MS_MAX),
      `longest stall: ${seconds(stall.durationMs)} (limit ${seconds(STALL_MS_MAX)}), ` +
        `${stall.activity}, from ${clockText(stall.sinceMs)}`,
    ),
    check(
      passesTarget(
        "progress of every load",
        transactions > aborts && aborts > 0 && topics > 0 && connections > 0,
      ),
      `${faults} faults, ${transactions} transactions (${aborts} aborted), ` +
        `${topics} short-lived topics and groups, ${connections} short-lived connections`,
    ),
    ...featureChecks,
  ];
}

/** The checks of throughput and resources. `clusters` has the node ids of each cluster. */
export function enduranceChecks(
  soak: Soak,
  results: SoakResults,
  clusters: readonly (readonly number[])[],
): Check[] {
  const { durationMs, bytesPerSecond } = soak.settings;
  const { deletedByRetention, removedByCompaction, diskBytesMax } = results;
  const { bytes, records } = soak.totals;
  const bytesMin = (RATE_SHARE_MIN * bytesPerSecond * durationMs) / 1000;
  const steadyMs = steadyStateMs(soak.settings);
  const whenSteady = durationMs >= steadyMs ? check : info;
  return [
    check(
      bytes > 0 && passesTarget("throughput", bytes >= bytesMin),
      `acknowledged: ${gigabytes(bytes)} (minimum ${gigabytes(bytesMin)}) in ${records} records`,
    ),
    whenSteady(
      deletedByRetention > 0 && removedByCompaction > 0,
      `retention deleted ${deletedByRetention} records, compaction ${removedByCompaction}`,
    ),
    (soak.hasAllFeatures ? check : info)(
      diskBytesMax <= DISK_BYTES_MAX,
      `peak disk use: ${gigabytes(diskBytesMax)}`,
    ),
    info(
      true,
      `threads waited for a CPU ${results.cpuPressure.toFixed(0)} % of the time, on average`,
    ),
    ...clusters.flatMap((ids) => {
      const samples = new Map([...results.samples].filter(([id]) => ids.includes(id)));
      return growthChecks({ samples }, durationMs, steadyMs);
    }),
  ];
}

/** The bucket and the mirror must reach their full size within the first third. */
function steadyStateMs({ featureCycleMs, bytesPerSecond }: SoakSettings): number {
  const fillMs = featureCycleMs === undefined ? 0 : (1000 * BULK_BYTES_MAX) / bytesPerSecond;
  return Math.max(STEADY_STATE_MS, 3 * fillMs);
}

export function growthChecks(
  { samples }: Pick<Observations, "samples">,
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

/** Passes with the string that `verify` returns, and fails with its error. */
export function checkThat(what: string, verify: () => Promise<string>): Promise<Check> {
  return verify().then(
    (seen) => check(true, `${what}: ${seen}`),
    (error: unknown) => check(false, `${what}: ${reason(error)}`),
  );
}

export function check(isOk: boolean, text: string): Check {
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
