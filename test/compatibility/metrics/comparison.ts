// Compares two snapshots, and finds the reason for each difference.

import { DIFFERENCES, type Difference } from "./differences.ts";
import { isCounter, nameOf, type Snapshot } from "./series.ts";

export interface Comparison {
  readonly equal: string[];
  readonly explained: Map<string, Difference>;
  /** One line for each series. */
  readonly unexplained: string[];
}

/** Compares every series of `names` that either side has. */
export function compare(ours: Snapshot, kafka: Snapshot, names: ReadonlySet<string>): Comparison {
  const result: Comparison = { equal: [], explained: new Map(), unexplained: [] };
  for (const series of Object.keys({ ...ours, ...kafka }).sort()) {
    if (!names.has(nameOf(series))) continue;
    // Both create some counters only at their first event.
    const absent = isCounter(series) ? 0 : undefined;
    const [a, b] = [ours[series] ?? absent, kafka[series] ?? absent];
    const difference = DIFFERENCES.find((one) => one.series.test(series) && one.holds(a, b));
    if (a === b) result.equal.push(series);
    else if (difference !== undefined) result.explained.set(series, difference);
    else result.unexplained.push(`${series}: Odradek ${a ?? "absent"}, Kafka ${b ?? "absent"}`);
  }
  return result;
}
