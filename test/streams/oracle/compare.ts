// Compares results with Kafka's, step by step. The guide lists the deliberate differences.

import { type CaseRecord, type OracleCase, runCase, type StepResults } from "./cases.ts";

/** Returns "equal", the deliberate difference that explains the results, or "DIFFERENT". */
async function compareResults(
  one: OracleCase,
  ours: StepResults,
  kafka: StepResults,
): Promise<string> {
  const areEqual = (a: StepResults, b: StepResults): boolean => firstDifference(a, b) < 0;
  if (areEqual(ours, kafka)) return "equal";
  if (one.operator === "stream-stream" && areEqual(ours, atEndOfGrace(one, kafka))) {
    return "unmatched records at the end of their grace";
  }
  if (
    one.operator === "sliding" &&
    areEqual(
      ours,
      kafka.map((step) => [...new Set(step)]),
    )
  ) {
    return "no repeated update";
  }
  if (one.operator !== "session") return "DIFFERENT";
  const retained = await runCase({ ...one, operator: "retained session" });
  return areEqual(retained, kafka) ? "limited retention" : "DIFFERENT";
}

/**
 * Each of Kafka's operators has its own stream time. A tick on every input after every record
 * gives them all the time of the task.
 */
export function withTicks(one: OracleCase): OracleCase {
  const sides = one.operator === "stream-stream" ? (["L", "R"] as const) : (["L"] as const);
  const records = one.records.flatMap((record) => [
    record,
    ...sides.map((side): CaseRecord => [side, `tick${side}`, "t", record[3]]),
  ]);
  return { ...one, records };
}

/** `ticked` has Kafka's results for `withTicks`, if the case is different without them. */
export async function explain(
  one: OracleCase,
  kafka: StepResults,
  ticked?: StepResults,
): Promise<string> {
  const ours = await runCase(one);
  if (ticked === undefined) return await compareResults(one, ours, kafka);
  const size = ticked.length / ours.length;
  const steps = ours.map((_, i) =>
    ticked
      .slice(i * size, (i + 1) * size)
      .flat()
      .filter((result) => !result.startsWith("tick")),
  );
  return (await compareResults(one, ours, steps)) === "DIFFERENT"
    ? "DIFFERENT"
    : "one clock per task";
}

/** Order matters within a key or window. Returns the index of a record, or -1. */
export function firstDifference(ours: StepResults, kafka: StepResults): number {
  const keyOf = (result: string): string =>
    isUnmatched(result) ? result : (result.split(" ")[0] ?? "");
  const ordered = (step: readonly string[] = []): string =>
    step.toSorted((a, b) => keyOf(a).localeCompare(keyOf(b))).join();
  return ours.findIndex((step, i) => ordered(step) !== ordered(kafka[i]));
}

function isUnmatched(result: string): boolean {
  return /\+null|null\+/.test(result);
}

/**
 * Keeps Kafka's pairs. A record that Kafka has in any result is unmatched at the end of its grace,
 * unless Kafka has paired it by then.
 */
function atEndOfGrace({ records, mode, a, b, grace }: OracleCase, kafka: StepResults): StepResults {
  const fixed = kafka.map((step) =>
    step.filter((result) => !isUnmatched(result) || result.startsWith("null ")),
  );
  const steps = structuredClone(fixed);
  for (const [i, [side, key, value, time]] of records.entries()) {
    const isOuterSide = mode === "outer" || (mode === "left" && side === "L");
    if (!isOuterSide || key === null || value === null || !`${kafka}`.includes(value)) continue;
    const endMs = time + (side === "L" ? b : a) + grace;
    const closing = Math.max(
      i,
      records.findIndex((other) => other[3] > endMs),
    );
    if (`${fixed.slice(0, closing + 1)}`.includes(value)) continue;
    steps[closing]?.push(`${key} ${side === "L" ? `${value}+null` : `null+${value}`} ${time}`);
  }
  return steps;
}
