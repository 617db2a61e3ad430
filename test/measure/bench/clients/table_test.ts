// What the table of clients compares.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { clientTables, ratioToBest } from "./table.ts";

const test = suite("client tables");

const comparison = { own: "ours", others: ["slow", "fast"], name: "ours / best other" };

function row(metric: string, figures: Record<string, (number | null)[]>) {
  return { row: "send", metric, figures };
}

test("ratioToBest takes the best of the others in each round, by what the metric means", () => {
  const figures = { ours: [2, 3, null], slow: [8, 2, 1], fast: [4, 6, 1] };
  assert.equal(ratioToBest(row("CPU µs/record", figures), comparison)?.low, 0.5);
  assert.equal(ratioToBest(row("CPU µs/record", figures), comparison)?.high, 1.5);
  assert.equal(ratioToBest(row("records/s", figures), comparison)?.low, 0.25);
});

test("clientTables leaves a dash where a client has no such way to read", () => {
  const rows = [row("CPU µs/record", { ours: [2], fast: [4] })];
  const subjects = ["ours", "slow", "fast"];
  const results = { when: "", node: "", processors: 2, rounds: 1, subjects, rows };
  const [, , line = ""] = clientTables(results, [comparison]).split("\n");
  assert.equal(
    line.split("|").map((cell) => cell.trim()),
    ["", "send", "2.00", "-", "4.00", "0.50", ""],
  );
});

test.run();
