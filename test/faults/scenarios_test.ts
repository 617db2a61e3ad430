// The scenario table, and the command lines that use it.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { FAULT_TASKS } from "../../scripts/tasks/faults.ts";
import { parseFlags } from "./flags.ts";
import { SCENARIOS, scenarioNamed } from "./scenarios.ts";

const test = suite("fault scenarios");

function optionsOf(line: string) {
  const [name = "", ...args] = line.split(" ");
  const { flags = {}, cases = [name], plan } = scenarioNamed(name);
  const { options, positionals } = parseFlags(flags, args);
  for (const one of positionals) assert.ok(cases.includes(one), `${name} has no case ${one}`);
  for (const one of positionals.length > 0 ? positionals : cases) plan(options, one);
  return options;
}

test("every scenario has a unique name, and a plan at its default and its short size", () => {
  assert.is(new Set(SCENARIOS.map(({ name }) => name)).size, SCENARIOS.length);
  for (const { name } of SCENARIOS) {
    assert.not(optionsOf(name).short);
    assert.ok(optionsOf(`${name} --short --plant-loss`)["plant-loss"]);
  }
});

test("the smoke runs and the scheduled jobs are valid, and get root if they need it", () => {
  const {
    smoke,
    scheduled = [],
    needsRootFor,
  } = FAULT_TASKS.find(({ name }) => name === "faults") ?? {};
  const lines = [...(smoke && "runs" in smoke ? smoke.runs : []), ...scheduled];
  assert.ok(lines.length > 0);
  for (const line of lines) optionsOf(line.replace("{seed}", "1"));
  const privileged = SCENARIOS.filter(({ needs }) => needs.includes("root"));
  assert.equal(
    needsRootFor,
    privileged.map(({ name }) => name),
  );
});

test("a flag overrides --short, and a later flag overrides an earlier one", () => {
  assert.is(optionsOf("kill-loop")["rounds"], 20);
  assert.is(optionsOf("kill-loop --short")["rounds"], 3);
  assert.is(optionsOf("kill-loop --rounds 5 --short")["rounds"], 5);
  assert.is(optionsOf("chaos-random --minutes 15 --minutes 0.5")["minutes"], 0.5);
  assert.is(optionsOf("chaos-random --no-transactions --transactions")["transactions"], true);
});

for (const [line, message] of Object.entries({
  "kill-lop": 'Unknown scenario "kill-lop"',
  "kill-loop --round 3": "Unknown option '--round'",
  "kill-loop --rounds 0": '--rounds takes a whole number from 1 on, not "0"',
  "soak --minutes soon": 'Invalid --minutes "soon": expected a number of at least 0.1',
  "chaos --on pods": 'Invalid --on "pods": expected processes or compose',
  "replicated-loop --faults kill,toString": 'Unknown fault "toString"',
  "soak-features --mb-per-second 3": "expected at most 2",
})) {
  test(`"${line}" is rejected`, () => {
    assert.throws(
      () => optionsOf(line),
      (error: Error) => error.message.includes(message),
    );
  });
}

test.run();
