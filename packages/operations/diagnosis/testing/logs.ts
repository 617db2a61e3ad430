// Facts from the logs of nodes, for tests of the rules.

import type { ReportFacts } from "../facts/facts.ts";
import { type NodeRun, runOf } from "../facts/runs.ts";
import { NOW_MS } from "./healthy.ts";

export function log(...lines: readonly object[]): string {
  return lines.map((one) => JSON.stringify(one)).join("\n");
}

export function run(isRunning: boolean, ...lines: readonly object[]): NodeRun[] {
  const found = runOf("nodes/2/log/current.log", log(...lines), isRunning);
  return found === undefined ? [] : [found];
}

export function logged(msg: string, agoMs: number): ReportFacts["logged"][number] {
  return { file: "nodes/3/log/current.log", timeMs: NOW_MS - agoMs, msg, count: 1 };
}
