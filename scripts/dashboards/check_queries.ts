// Asks a Prometheus what the dashboards and rules ask, and says what has no answer, or a wrong one.
// An alert has no answer while all is well; of alerts it looks whether their metrics are there.

import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { root } from "../checks/sources.ts";
import { MAY_BE_EMPTY } from "./expected.ts";
import { DASHBOARDS, FOLDER } from "./main.ts";
import { allRuleQueries, type Asked, metricsOf, panelQueries } from "./queries.ts";

/** How many series an expression has now. Rejects with what Prometheus has against it. */
export type Ask = (expr: string) => Promise<number>;

export interface Finding {
  readonly by: string;
  readonly problem: string;
  /** Why that may be. */
  readonly allowed?: string;
}

export async function checkQuery(asked: Asked, ask: Ask): Promise<Finding | undefined> {
  const { by } = asked;
  const expr = chosen(asked.expr);
  let count: number;
  try {
    count = await ask(expr);
  } catch (error) {
    return { by, problem: `${(error as Error).message}: ${expr}` };
  }
  if (count > 0) return undefined;
  const missing: string[] = [];
  for (const metric of metricsOf(expr)) {
    if (await ask(metric) === 0) missing.push(metric);
  }
  if (missing.length === 0 && by.startsWith("alert ")) return undefined;
  // Why a panel may be empty does not excuse a metric that is not there at all.
  const reasons = (missing.length === 0 ? [by] : missing).map((name) => MAY_BE_EMPTY[name]);
  const allowed = reasons.includes(undefined) ? undefined : [...new Set(reasons)].join("; ");
  const problem = missing.length === 0
    ? `no data, although its metrics exist: ${expr}`
    : `no series of ${missing.join(", ")}`;
  return { by, problem, ...(allowed === undefined ? {} : { allowed }) };
}

/** What Grafana makes of a query when everything is chosen. */
function chosen(expr: string): string {
  return expr
    .replaceAll(`cluster="$cluster"`, `cluster=~".*"`)
    .replaceAll(`"$broker"`, `".*"`)
    .replaceAll(/"\$\w+"/g, `".+"`)
    .replaceAll("$__rate_interval", "1m");
}

function prometheusAt(address: string): Ask {
  return async (expr) => {
    const url = new URL("/api/v1/query", address);
    const response = await fetch(url, {
      method: "POST",
      body: new URLSearchParams({ query: expr }),
      signal: AbortSignal.timeout(10_000),
    });
    const answer = await response.json() as {
      status: string;
      error?: string;
      data?: { result: unknown[] };
    };
    if (answer.status !== "success") throw new Error(answer.error ?? `HTTP ${response.status}`);
    return answer.data?.result.length ?? 0;
  };
}

async function main(): Promise<number> {
  const { values } = parseArgs({
    options: { prometheus: { type: "string", default: "http://127.0.0.1:9090" } },
  });
  const ask = prometheusAt(values.prometheus);
  if (await ask("up") === 0) throw new Error(`${values.prometheus} has no scrape targets`);
  const texts = await Promise.all(
    Object.keys(DASHBOARDS).map((name) => readFile(join(root, FOLDER, name), "utf8")),
  );
  const all = [
    ...texts.flatMap((text) => panelQueries(JSON.parse(text))),
    ...await allRuleQueries(),
  ];
  let wrong = 0;
  for (const asked of all) {
    const finding = await checkQuery(asked, ask);
    if (finding === undefined) continue;
    const { by, problem, allowed } = finding;
    if (allowed === undefined) wrong++;
    console.log(allowed === undefined ? `${by}: ${problem}` : `(${by}: ${problem}; ${allowed})`);
  }
  console.log(`${all.length} queries, ${wrong} failed or unexpectedly empty`);
  return wrong === 0 ? 0 : 1;
}

if (import.meta.main) process.exitCode = await main();
