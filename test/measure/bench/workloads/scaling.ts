// How a node's capacity grows with its cores: calculated from the CPU time of its threads, and
// measured at saturation.

import { median } from "../../../harness/statistics.ts";
import type { Cells } from "../../../harness/verdicts.ts";
import { countText, markdownTable } from "../table.ts";
import {
  activeReactorsText,
  reactorShares,
  type Series,
  sum,
  threadShare,
  type Window,
  workOf,
} from "./metrics.ts";

const CORES = [8, 32];

export const CEILING_LEGEND = `- Shares are of the node's CPU time.
- The excess is what the busiest reactor uses beyond the mean of the others.
- A ceiling is a multiple of one core's capacity: 1 / (s + (1 - s) / cores),
  where s is the share on one thread.
- The lower value counts the excess in s. The higher one does not,
  since more partitions and groups spread more evenly.
- Both assume that a request costs no more on more reactors, and that disks and network keep up.`;

/** Empty unless a series has several reactors. */
export function ceilingsOf(spread: readonly Series[]): string {
  return markdownTable(ceilingRows(spread));
}

export function ceilingRows(spread: readonly Series[]): Cells[] {
  return spread.filter(isMeasured).flatMap(({ workload, rounds }): Cells[] => {
    const [busiest = 0, ...others] = reactorShares(rounds).sort((a, b) => b - a);
    if (others.length === 0) return [];
    // Coordinators are placed by a hash, so any reactor can have the excess.
    const excess = busiest - sum(others) / others.length;
    const [main, quorum] = [threadShare(rounds, /^main$/), threadShare(rounds, /^quorum$/)];
    const serial = main + quorum + excess;
    const ceilings = CORES.map((cores) => [
      `ceiling on ${cores} cores (calculated)`,
      [serial, main + quorum].map((share) => speedup(share, cores).toFixed(1)).join("–"),
    ]);
    const shares = Object.entries({ main, quorum, excess, "on one thread": serial }).map(
      ([title, share]) => [title, `${(100 * share).toFixed(1)} %`],
    );
    const row = { workload, "active reactors": activeReactorsText(rounds) };
    return [{ ...row, ...Object.fromEntries([...shares, ...ceilings]) }];
  });
}

/** Amdahl's law. */
function speedup(serialShare: number, cores: number): number {
  return 1 / (serialShare + (1 - serialShare) / cores);
}

/** Each speedup is relative to the workload's first subject. */
export function saturationOf(all: readonly Series[]): string {
  const measured = all.filter(isMeasured);
  const rows = measured.map((series): Cells => {
    const { workload, subject, rounds } = series;
    const first = measured.find((other) => other.workload === workload) ?? series;
    return {
      workload,
      broker: subject,
      "active reactors": activeReactorsText(rounds),
      "records/s": countText(perSecond(series, workOf)),
      speedup: (perSecond(series, workOf) / perSecond(first, workOf)).toFixed(2),
      "broker cores": perSecond(series, (window) => window.cpuSeconds).toFixed(1),
      "driver cores": perSecond(series, (window) => window.driverCpuSeconds ?? 0).toFixed(1),
    };
  });
  return markdownTable(rows);
}

function perSecond({ rounds }: Series, amount: (window: Window) => number): number {
  return median(rounds.map((window) => amount(window) / window.seconds));
}

function isMeasured({ rounds, failure }: Series): boolean {
  return rounds.length > 0 && failure === undefined;
}
