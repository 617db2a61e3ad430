// The rules for Prometheus, by its own tool where that is installed (Debian: prometheus).
// Runs in test:full.

import { spawnSync } from "node:child_process";
import { requiring } from "@odradek/base/testing/requirements";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { root, sources } from "../checks/sources.ts";
import { allRuleQueries, RULES } from "./queries.ts";

const test = suite("prometheus/rules");
const installed = spawnSync("promtool", ["--version"]).error === undefined;
const toolTest = requiring(test, installed, "promtool");

toolTest("promtool finds the rules right, and each alert where it should be", async () => {
  promtool(["check", "rules", ...RULES]);
  promtool(["test", "rules", ...(await ruleTests()).map(({ path }) => path)]);
});

test("each alert has a test in which it fires", async () => {
  const tests = (await ruleTests()).map(({ text }) => text).join("");
  for (const { by } of await allRuleQueries()) {
    const name = /^alert (\w+)/.exec(by)?.[1];
    if (name === undefined) continue;
    assert.match(tests, new RegExp(String.raw`alertname(="|: )${name}\b`), name);
  }
});

function ruleTests() {
  return sources("prometheus/tests", [".yml"]);
}

function promtool(args: readonly string[]): void {
  const { status, stdout, stderr } = spawnSync("promtool", args, { cwd: root, encoding: "utf8" });
  assert.is(status, 0, `${stdout}${stderr}`);
}

test.run();
