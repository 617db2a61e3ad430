// What is said of queries without an answer.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { type Ask, checkQuery } from "./check_queries.ts";

const test = suite("checkQuery");

/** Knows the series `there`; what contains `> 9` has no answer. */
const ask: Ask = async (expr) => {
  if (expr.includes("((")) throw new Error("parse error");
  return /\bthere\b/.test(expr) && !expr.includes("> 9") ? 1 : 0;
};

const CASES: [string, string, string | undefined][] = [
  ["panel", `sum(there{cluster="$cluster"})`, undefined],
  ["panel", "sum(gone)", "no series of gone"],
  ["panel", "there > 9", "no data, although its metrics exist: there > 9"],
  ["panel", "sum((there)", "parse error: sum((there)"],
  ["alert Quiet", "there > 9", undefined],
  ["alert Blind", "gone > 9", "no series of gone"],
];

for (const [by, expr, problem] of CASES) {
  test(`checkQuery says of ${expr} for ${by}: ${problem ?? "nothing"}`, async () => {
    assert.is((await checkQuery({ by, expr }, ask))?.problem, problem);
  });
}

test("checkQuery excuses a panel without an answer, not one without metrics", async () => {
  const by = "Odradek / Latency: JoinGroup";
  assert.ok((await checkQuery({ by, expr: "there > 9" }, ask))?.allowed);
  assert.is((await checkQuery({ by, expr: "gone > 9" }, ask))?.allowed, undefined);
});

test("checkQuery gives the reason of what may be empty", async () => {
  const expr = "odradek_certificate_expiry_timestamp_seconds > 1";
  assert.ok((await checkQuery({ by: "panel", expr }, ask))?.allowed);
  assert.is((await checkQuery({ by: "panel", expr: `${expr} + gone` }, ask))?.allowed, undefined);
});

test.run();
