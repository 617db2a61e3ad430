// The task table, and the list and help that it generates.

import { spawnSync } from "node:child_process";
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { root } from "../checks/sources.ts";
import { selectTask, TASKS, taskNamed } from "./table.ts";

const test = suite("tasks");

function script(file: string, ...args: string[]) {
  return spawnSync(process.execPath, [join(root, "scripts", file), ...args], { encoding: "utf8" });
}

test("every task has a unique name and an existing module, and is listed", () => {
  assert.is(new Set(TASKS.map(({ name }) => name)).size, TASKS.length);
  const list = script("run.ts").stdout.replaceAll(/ +/g, " ");
  const cases = script("run.ts", "bench", "--help").stdout.replaceAll(/ +/g, " ");
  for (const { name, module, purpose } of TASKS) {
    assert.ok(existsSync(join(root, module)), module);
    const [, caseName] = name.split(" ");
    assert.match(caseName ? cases : list, `\n ${caseName ?? name} ${purpose}\n`);
    if (caseName) assert.not.match(list, purpose);
  }
});

test("a case of bench is selected by its first argument", () => {
  for (const [line, expected] of Object.entries({
    "bench": "bench requests",
    "bench --quick": "bench requests|--quick",
    "bench --help": "bench|--help",
    "bench near-replica --clients ours": "bench near-replica|--clients|ours",
    "bench tierd": "bench|tierd",
    "clients kcat": "clients|kcat",
  })) {
    const [name = "", ...words] = line.split(" ");
    const [task, args] = selectTask(name, words);
    assert.is([task.name, ...args].join("|"), expected, line);
  }
});

test("every task without Docker or Kubernetes has a smoke run", () => {
  const missing = TASKS.filter(({ smoke, needs = [] }) => {
    if (smoke === undefined) return !needs.includes("Docker") && !needs.includes("Kubernetes");
    if ("coveredBy" in smoke) return !existsSync(join(root, smoke.coveredBy));
    return smoke.runs.length === 0;
  });
  assert.equal(
    missing.map(({ name }) => name),
    [],
  );
});

test("every simulation has fixed seeds in CI, and scheduled new seeds and planted bugs", () => {
  const help = script("run.ts", "simulate", "--help").stdout;
  const flags = /(?<=^ {2})--\w+( --\w+)?/gm;
  const simulations: string[] = help.split("\nMODE")[0]?.match(flags) ?? [];
  assert.ok(simulations.includes("--cluster --tiered"), help);
  const jobs = script("tasks/scheduled.ts").stdout;
  const smoke = JSON.stringify(taskNamed("simulate").smoke);
  for (const flag of simulations) {
    assert.match(smoke, `"${flag} --seeds `);
    assert.match(jobs, new RegExp(`"simulate ${flag} --seeds \\d+ --from \\d+"`));
    assert.match(jobs, `"simulate ${flag} --planted"`);
  }
});

test("--help comes from the table unless the module has its own", () => {
  assert.match(script("run.ts", "clients", "--help").stdout, /clients \[--only .*\[CLIENT …\]/);
  assert.match(script("run.ts", "bench", "requests", "--help").stdout, "--quick");
});

test("an unknown task is an error", () => {
  const { status, stderr } = script("run.ts", "sook");
  assert.is(status, 2);
  assert.match(stderr, 'Unknown task "sook"');
});

test("an unknown case is an error", () => {
  const { status, stderr } = script("../test/measure/main.ts", "tierd");
  assert.is(status, 2);
  assert.match(stderr, 'Unknown case "tierd"');
});

test("scripts/ has at most 25 entries", () => {
  assert.ok(readdirSync(join(root, "scripts")).length <= 25, "add a row to scripts/tasks/ instead");
});

test.run();
