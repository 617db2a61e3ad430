// Derives the state of a job from its entries in the ledger.

import type { Entry } from "./ledger.ts";

/** In the order of the report. RELEASING.md defines them. */
export const STATES = ["passed", "waived", "missing", "outdated", "retried", "failed"] as const;
export type State = (typeof STATES)[number];

export interface Status {
  readonly state: State;
  readonly notes: readonly string[];
  /** The seed of a failed or interrupted run, which the next one must repeat. */
  readonly seed: number | undefined;
}

/** The flag of each decision, with its event and the states in which it can be made. */
export const DECISIONS = {
  explain: { event: "explained", from: ["retried"] },
  keep: { event: "kept", from: ["outdated"] },
  waive: { event: "waived", from: ["missing", "failed"] },
} as const;

export function isComplete({ state }: Status): boolean {
  return state === "passed" || state === "waived";
}

/** `isCurrent` returns whether a commit has the same files as the one that is being qualified. */
export function statusOf(
  entries: readonly Entry[],
  isCurrent: (commit: string) => boolean,
): Status {
  const lastIndex = (...events: Entry["event"][]): number =>
    entries.findLastIndex(({ event }) => events.includes(event));
  const passed = lastIndex("passed");
  const lastRun = entries[lastIndex("started", "passed", "failed")];
  // A job that hangs is usually interrupted long before its timeout.
  const finding = entries.findLastIndex(
    ({ event }, index) => event === "failed" || isUnfinished(entries, index),
  );
  const last = entries.at(-1);
  const evidence = entries[lastIndex("passed", "kept")];
  let state: State;
  if (last?.event === "waived" && isCurrent(last.commit)) state = "waived";
  else if (lastIndex("failed") > passed) state = "failed";
  else if (finding > passed || evidence === undefined) state = "missing";
  else if (finding > lastIndex("explained")) state = "retried";
  else state = isCurrent(evidence.commit) ? "passed" : "outdated";
  const seed = lastRun?.event === "passed" ? undefined : lastRun?.seed;
  return { state, seed, notes: entries.flatMap((_, index) => noteOf(entries, index, passed)) };
}

function isUnfinished(entries: readonly Entry[], index: number): boolean {
  const next = entries[index + 1]?.event;
  return entries[index]?.event === "started" && next !== "passed" && next !== "failed";
}

/** Failures, their explanations and unfinished runs stay in the report after a later pass. */
function noteOf(entries: readonly Entry[], index: number, lastPassed: number): string[] {
  const { event, commit, seed, reason } = entries[index] as Entry;
  const where = `at ${commit.slice(0, 8)}${seed === undefined ? "" : `, seed ${seed}`}`;
  if (event === "started") return isUnfinished(entries, index) ? [`unfinished run ${where}`] : [];
  const isSuperseded = index < lastPassed && event !== "failed" && event !== "explained";
  return isSuperseded ? [] : [`${event} ${where}${reason === undefined ? "" : `: ${reason}`}`];
}
