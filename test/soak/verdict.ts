// Turns the results of a soak into checks, each of which passes or fails.

import type { HistoryReport } from "../history/history.ts";
import { reportLines } from "../history/main.ts";
import type { Observations } from "./monitor.ts";
import { growthOf } from "./resources.ts";
import { clockText, type Soak } from "./soak.ts";
import { passesTarget } from "../harness/verdicts.ts";

export interface SoakResults extends Observations {
  readonly history: HistoryReport;
  readonly deletedByRetention: number;
  readonly removedByCompaction: number;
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

export function checksOf(soak: Soak, results: SoakResults): Check[] {
  const { durationMs, bytesPerSecond } = soak.settings;
  const { history, deletedByRetention, removedByCompaction } = results;
  const { bytes, records, transactions, topics, connections, faults } = soak.totals;
  const stall = soak.stalls.longest();
  const bytesMin = (RATE_SHARE_MIN * bytesPerSecond * durationMs) / 1000;
  const whenSteady = durationMs >= STEADY_STATE_MS ? check : info;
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
      bytes > 0 && passesTarget("throughput", bytes >= bytesMin),
      `acknowledged: ${gigabytes(bytes)} (minimum ${gigabytes(bytesMin)}) in ${records} records`,
    ),
    check(
      passesTarget("progress of every load", transactions > 0 && topics > 0 && connections > 0),
      `${faults} faults, ${transactions} transactions, ${topics} short-lived topics and groups, ` +
        `${connections} short-lived connections`,
    ),
    whenSteady(
      deletedByRetention > 0 && removedByCompaction > 0,
      `retention deleted ${deletedByRetention} records, compaction ${removedByCompaction}; ` +
        `peak disk use ${gigabytes(results.diskBytesMax)}`,
    ),
    info(
      true,
      `threads waited for a CPU ${results.cpuPressure.toFixed(0)} % of the time, on average`,
    ),
    ...growthChecks(results, durationMs),
  ];
}

export function growthChecks(
  { samples }: Pick<Observations, "samples">,
  durationMs: number,
): Check[] {
  const growths = [...samples].map(([node, all]) => ({ node, growth: growthOf(all, durationMs) }));
  const isSteady = durationMs >= STEADY_STATE_MS;
  const checks = growths.flatMap(({ node, growth }) => {
    if (growth === undefined) return [info(true, `node ${node}: restarted, so not compared`)];
    return growth.map(({ resource, middle, last, isWithinLimit }) => {
      const percent = `${last >= middle ? "+" : ""}${(100 * (last / middle - 1)).toFixed(1)} %`;
      const means = `middle third ${middle.toFixed(0)}, last third ${last.toFixed(0)}`;
      const text = `node ${node} ${resource}: ${means} (${percent})`;
      return (isSteady ? check : info)(isWithinLimit, text);
    });
  });
  if (!isSteady) {
    checks.push(info(true, `growth is judged from ${STEADY_STATE_MS / 60_000} minutes on`));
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
