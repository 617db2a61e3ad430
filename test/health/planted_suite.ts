// Plants each unhealthy state on real nodes, and expects every tool to report it.
// ODRADEK_TEST_SCENARIO selects scenarios by a regular expression.

import { HEALTH_RULES } from "@odradek/operations/health/rules";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { eventually } from "../harness/wait.ts";
import type { HealthScenario } from "./scenario.ts";
import { Site } from "./site.ts";
import { type HealthTool, TOOLS } from "./tools.ts";

async function expectReported(site: Site, tool: HealthTool, { expected }: HealthScenario) {
  const planted = HEALTH_RULES.filter(({ code }) => code in expected);
  if (planted.length === 0) {
    const lines = await tool.read(site, true);
    return assert.equal(lines, [], lines.join("\n"));
  }
  const rules = planted.filter(({ scope }) => tool.scopes.includes(scope));
  if (rules.length === 0) return;
  const lines = await tool.read(
    site,
    rules.some(({ scope }) => scope === "deep"),
  );
  const missed = rules.filter((rule) => {
    const label = `${tool.labelOf?.(rule) ?? rule.code}: `;
    return !lines.some((line) => line.startsWith(label) && expected[rule.code]?.test(line));
  });
  assert.is(missed.length, 0, `missed ${missed.map(({ code }) => code)} in:\n${lines.join("\n")}`);
}

async function plantAndCheck(scenario: HealthScenario): Promise<void> {
  await using site = await Site.format(scenario.cluster);
  await scenario.plant(site);
  const names = scenario.tools ?? (Object.keys(TOOLS) as (keyof typeof TOOLS)[]);
  const failures = await Promise.all(
    names.map((name) =>
      eventually(() => expectReported(site, TOOLS[name], scenario), 120_000).then(
        () => [],
        (error: unknown) => [`${name}: ${error}`],
      ),
    ),
  );
  assert.is(failures.flat().length, 0, failures.flat().join("\n\n"));
  await scenario.verify?.(site);
}

export function testScenarios(scenarios: readonly HealthScenario[]): void {
  const test = suite("planted states");
  const selection = new RegExp(process.env["ODRADEK_TEST_SCENARIO"] ?? "");
  for (const scenario of scenarios.filter(({ name }) => selection.test(name))) {
    test(scenario.name, () => plantAndCheck(scenario));
  }
  test.run();
}
